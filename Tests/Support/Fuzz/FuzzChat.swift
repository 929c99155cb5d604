import Bytes
import ChatEngine
import ChatMedia
import ChatModel

/// What the chat stores: commands in the log, and entries in rows; and what nodes say about files.
enum FuzzChat {
    static let commandSeeds =
        (Samples.commands + [
            .cluster(.setMap(Samples.zonedMap)), .cluster(.setMap(Samples.spreadMap)),
        ]).map {
            CommandBatch(stampMs: 1, [$0]).encoded()
        }
        + [CommandBatch(stampMs: 1, level: .newest, Samples.commands).encoded()]

    static let entrySeeds = Samples.entries.map(encode)

    static let mediaFrameSeeds = Samples.mediaFrames.map { $0.encoded() }

    static func mediaFrame(_ input: [UInt8]) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let frame = try MediaFrame.decode(input)
            let again = try? MediaFrame.decode(frame.encoded())
            precondition(again == frame, "a frame is what it is written as")
        }
    }

    static func commands(_ input: [UInt8]) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let commands = try CommandBatch(decoding: input).commands.map(CommandCodec.decode)
            let again = commands.map { try? CommandCodec.decode(CommandCodec.encode($0)) }
            precondition(again == commands, "commands are what they are written as")
        }
    }

    static func entry(_ input: [UInt8]) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let stored = try decode(input)
            let again = try? decode(encode(stored))
            precondition(again == stored, "an entry is what it is written as")
        }
    }

    private static func encode(_ stored: StoredEntry) -> [UInt8] {
        EntryCodec.encode(stored.entry, previous: stored.previous, edits: stored.edits)
    }

    private static func decode(_ bytes: [UInt8]) throws -> StoredEntry {
        try EntryCodec.decode(bytes, conversation: Samples.id(5), seq: 1_000)
    }
}

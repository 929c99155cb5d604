import Bytes
import ChatEngine
import ChatModel
import Fuzz
import TestSupport
import Testing

@Suite struct CommandCodecTests {
    @Test("Every command comes back from its bytes")
    func roundTrip() throws {
        for command in Samples.commands {
            #expect(try CommandCodec.decode(CommandCodec.encode(command)) == command)
        }
    }

    @Test("The bytes are those of the golden file")
    func golden() throws {
        let lines = try Golden.samples("commands.hex")
        #expect(lines.count == Samples.commands.count)
        for (line, command) in zip(lines, Samples.commands) {
            #expect(CommandCodec.encode(command) == line.bytes, "\(line.name)")
            #expect(try CommandCodec.decode(line.bytes) == command, "\(line.name)")
        }
    }

    @Test("Kind 0, unknown kinds, higher versions, missing and left-over bytes are refused")
    func refusals() throws {
        for command in Samples.commands {
            let bytes = CommandCodec.encode(command)
            // A key without its session key is one of the levels before.
            for length in 0..<bytes.count where bytes[0] != 18 || length != 35 {
                #expect(throws: DecodeError.self) {
                    try CommandCodec.decode(Array(bytes[..<length]))
                }
            }
            #expect(throws: DecodeError.self) { try CommandCodec.decode(bytes + [0]) }
            for (place, value) in [(0, 0), (0, 99), (0, 255), (1, 0), (1, 2)] as [(Int, UInt8)] {
                var wrong = bytes
                wrong[place] = value
                #expect(throws: DecodeError.self) { try CommandCodec.decode(wrong) }
            }
        }
    }

    @Test(
        "Any changed bytes decode to a command that encodes to them, or throw", arguments: [1, 2])
    func mutations(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        for command in Samples.commands {
            for _ in 0..<200 {
                var bytes = CommandCodec.encode(command)
                for _ in 0...Int.random(in: 0...2, using: &random) {
                    bytes[Int.random(in: 0..<bytes.count, using: &random)] =
                        UInt8.random(in: 0...255, using: &random)
                }
                guard let decoded = try? CommandCodec.decode(bytes) else { continue }
                let again = try CommandCodec.decode(CommandCodec.encode(decoded))
                #expect(again == decoded, "seed \(seed): \(Hex.encode(bytes))")
            }
        }
    }

    @Test("An imported message cannot be encrypted")
    func importedMessage() {
        var message = Samples.importedMessage
        message.content.encrypted = [UInt8](repeating: 1, count: 189)
        let bytes = CommandCodec.encode(
            .imported(ConversationID(high: 5, low: 6), .messages([message])))
        #expect(throws: DecodeError.self) { try CommandCodec.decode(bytes) }
    }
}

@Suite struct CommandBatchTests {
    @Test("A batch comes back from its bytes, the golden ones too")
    func roundTrip() throws {
        let batch = CommandBatch(stampMs: 1_760_000_000_000, Samples.commands)
        #expect(try CommandBatch(decoding: batch.encoded()) == batch)
        let empty = CommandBatch(stampMs: 0, commands: [])
        #expect(try CommandBatch(decoding: empty.encoded()) == empty)
        let small = CommandBatch(stampMs: 0x0102, commands: [[1, 2], []])
        #expect(Hex.encode(small.encoded()) == "01" + "0201000000000000" + "02" + "020102" + "00")
    }

    @Test("Hostile bytes throw: any prefix, a huge count, left-over bytes")
    func hostile() throws {
        let bytes = CommandBatch(stampMs: 1, Samples.commands).encoded()
        for length in 0..<bytes.count {
            #expect(throws: DecodeError.self) {
                try CommandBatch(decoding: Array(bytes[..<length]))
            }
        }
        #expect(throws: DecodeError.self) { try CommandBatch(decoding: bytes + [1]) }
        let count: [UInt8] = [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0x01]
        let huge: [UInt8] = [1] + [UInt8](repeating: 0, count: 8) + count
        #expect(throws: DecodeError.self) { try CommandBatch(decoding: huge) }
    }
}

import Backup
import Bytes
import ChatEngine
import ChatModel

/// What backups and imports say to a node and hear from it, and what backups store.
enum FuzzTransfer {
    /// The first byte says which it is.
    static var seeds: [[UInt8]] {
        let origin = Origin(
            atMs: 300, epoch: 1, key: Array(1...32), names: Array(2...33), dataShards: 4)
        let record = BlobRecord(
            blob: Samples.id(4), contentHash: Array(1...32), uploader: Samples.id(1), type: "a/b",
            size: 9)
        let backupRequests: [BackupRequest] = [
            .begin, .records(pin: 7, first: 2), .rows(pin: 7, keyspace: 1, from: [1]),
            .piece(Samples.id(4), offset: 300), .end, .terms, .note([1]),
        ]
        let backupAnswers: [BackupAnswer] = [
            .begun(pin: 7, origin), .records([record]), .rows([1, 2], next: [3]), .piece([1]),
            .gone,
            .lost, .done, .terms(BackupTerms()), .salvaged([1, 2], next: nil),
        ]
        let importRequests: [ImportRequest] = [
            .person(key: "k", name: "Anna", wish: "anna", account: "an"),
            .person(key: "k", name: "Anna", wish: "anna", account: nil, isGuest: true),
            .conversation(key: "k", Samples.importedGroup),
            .lacking(Samples.id(5), [Samples.id(6)]),
            .messages(Samples.id(5), [Samples.importedMessage]),
            .markRead(Samples.id(5), [Samples.id(1)], from: Samples.id(6), upTo: Samples.id(6)),
            .usernames(["k", "l"]),
            .traces(
                ImportTraces.Question(
                    key: "k", peer: "l", members: [Samples.id(1)],
                    messages: [Samples.importedMessage.author])),
            .dismiss(Samples.id(5), [Samples.id(1)], heirs: [Samples.id(2)], sparesAdded: true),
            .readmit(Samples.id(5), [Samples.id(1)], by: Samples.id(2)),
        ]
        let importAnswers: [ImportAnswer] = [
            .done, .person(Samples.id(1), username: "anna", Samples.id(8)),
            .conversation(Samples.id(5)), .lacking([Samples.id(6)]), .usernames(["anna", nil]),
            .traces(nil), .traces(ImportTraces(conversation: Samples.id(5))),
            .dismissed([Samples.id(1)]),
        ]
        let manifest = BackupAnswer.begun(pin: 7, origin).packed.dropFirst(2) + [0, 0, 0, 0]
        let erasures: [UInt8] = [1, 1, 2, 3, 4, 5, 6, 7, 8, 0, 0]
        let kinds: [[[UInt8]]] = [
            backupRequests.map { $0.packed }, backupAnswers.map { $0.packed },
            importRequests.map { $0.packed }, importAnswers.map { $0.packed },
            [Array(manifest)], [erasures],
        ]
        return kinds.enumerated().flatMap { kind, all in all.map { [UInt8(kind)] + $0 } }
    }

    static func run(_ input: [UInt8]) -> FuzzTarget.Outcome {
        let bytes = Array(input.dropFirst())
        return switch (input.first ?? 0) % 6 {
        case 0: check(bytes, BackupRequest.init(unpacking:)) { $0.packed }
        case 1: check(bytes, BackupAnswer.init(unpacking:)) { $0.packed }
        case 2: check(bytes, ImportRequest.init(unpacking:)) { $0.packed }
        case 3: check(bytes, ImportAnswer.init(unpacking:)) { $0.packed }
        case 4: check(bytes, BackupManifest.init(unpacking:)) { $0.packed }
        default: check(bytes, decodeErasures, encode)
        }
    }

    private static func check<Value: Equatable>(
        _ bytes: [UInt8], _ decode: ([UInt8]) throws -> Value, _ encode: (Value) -> [UInt8]
    ) -> FuzzTarget.Outcome {
        FuzzFormats.outcome {
            let value = try decode(bytes)
            precondition((try? decode(encode(value))) == value, "it is what it is written as")
        }
    }

    private static func decodeErasures(_ bytes: [UInt8]) throws -> Erasures {
        var erasures = Erasures()
        try ByteReader.readAll(bytes) { try erasures.add(from: &$0) }
        return erasures
    }

    private static func encode(_ erasures: Erasures) -> [UInt8] {
        var writer = ByteWriter()
        erasures.write(to: &writer)
        return writer.bytes
    }
}

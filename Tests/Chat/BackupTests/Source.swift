import Backup
import Bytes
import ChatEngine
import ChatModel
import LSMTree
import Platform
import Secrets
import Simulation

/// Stands for a node: messages of one conversation, and files.
struct Source {
    static let conversation = ConversationID(high: 5, low: 5)

    var origin = Origin(
        atMs: 1_760_000_000_000, epoch: 1, key: Array(1...32), names: nil, dataShards: 4)
    /// By seq from 1; nil is erased.
    var texts: [String?]
    var files: [BlobID: [UInt8]] = [:]

    init(messages: Int, fileSizes: [Int] = []) {
        texts = (0..<messages).map { "canary \($0)" }
        for (number, size) in fileSizes.enumerated() {
            files[BlobID(high: UInt64(number) << 56, low: 1)] = (0..<size).map {
                UInt8(truncatingIfNeeded: $0 / 7 + number)
            }
        }
    }

    var records: [BlobRecord] {
        files.sorted { $0.key < $1.key }.map { blob, bytes in
            BlobRecord(
                blob: blob, contentHash: SHA256.hash(bytes), uploader: UserID(high: 1, low: 1),
                type: "a/b", size: UInt64(bytes.count))
        }
    }

    var rows: [[UInt8]] {
        texts.enumerated().flatMap { place, text in
            let seq = UInt64(place + 1)
            let message = Message(
                content: MessageContent(text: text ?? ""), isErased: text == nil, revision: seq)
            let entry = Entry(
                conversation: Self.conversation, seq: seq, m: seq, cid: nil,
                from: UserID(high: 1, low: 1), atMs: seq, body: .message(message))
            return [KeySchema.entry(Self.conversation, seq), EntryCodec.encode(entry)]
        }
    }

    func answer(_ request: BackupRequest) -> BackupAnswer {
        switch request {
        case .begin: return .begun(pin: 1, origin)
        case .records(_, let first): return .records(first == 0 ? records : [])
        case .rows(_, let keyspace, _):
            var writer = ByteWriter()
            if keyspace == Keyspace.entries.rawValue {
                for bytes in rows { writer.write(prefixed: bytes) }
            }
            return .rows(writer.bytes, next: nil)
        case .piece(let blob, let offset):
            return files[blob].map { .piece(Array($0.dropFirst(Int(offset)).prefix(1 << 20))) }
                ?? .gone
        case .terms: return .terms(BackupTerms())
        case .end, .note: return .done
        }
    }

    /// `meanwhile` may change the source before each request.
    @discardableResult
    mutating func backUp(
        to repository: Repository, after scrub: Scrub? = nil, isTakingOver: Bool = false,
        meanwhile: (BackupRequest, inout Source) -> Void = { _, _ in }
    ) throws -> BackupRun {
        let run = try BackupRun(repository, after: scrub, isTakingOver: isTakingOver)
        while let request = run.request {
            meanwhile(request, &self)
            try run.take(answer(request))
        }
        return run
    }

    /// Whether a backup has exactly these rows and files.
    func isRestored(from repository: Repository, _ name: BackupName) throws -> Bool {
        let manifest = try repository.manifest(name)
        var (found, contents) = ([[UInt8]](), [BlobID: [UInt8]]())
        for part in manifest.parts {
            try repository.visitRows(of: part) { found += [Array($1.key), Array($1.value)] }
        }
        for file in manifest.files {
            try repository.visitPieces(of: file) { contents[file.blob, default: []] += $0 }
        }
        return found == rows && contents == files
    }
}

extension Repository {
    static func on(
        _ disk: SimulatedFileSystem, passphrase: String? = nil, isWriting: Bool = true
    ) throws -> Repository {
        try Repository(
            DirectoryStore("/b", files: disk), passphrase: passphrase, isWriting: isWriting,
            random: SimulatedRandom(seed: 1))
    }

    func faults(isDiscarding: Bool = false) throws -> [String] {
        let verification = try Verification(of: self) { _ in }
        if isDiscarding { _ = try verification.discardDamaged(in: self) }
        return verification.verdicts.flatMap(\.faults)
    }
}

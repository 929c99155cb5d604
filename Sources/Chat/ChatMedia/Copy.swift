import BlobStore
import ChatModel
import Platform
import Replication
import Secrets
import ShardStore
import Synchronization

/// One file on its way from other nodes into the store. The next piece is fetched while the last is
/// written, and between zones up to eight are, so that the round trip does not set the pace.
// Confined to the media lane; `writer` and `digest` to one job of the writers at a time.
final class Copy: @unchecked Sendable {
    enum Outcome: Equatable {
        /// The file is durable here.
        case held
        /// No node can read this piece.
        case absent(Range<UInt64>)
        case unreachable
        case noRoom
        case failed
    }

    private let site: MediaSite
    private let reader: PeerReader
    private let record: BlobRecord
    /// How long to wait before so many bytes are fetched.
    private let delay: (UInt64) -> Duration
    private let done: (Outcome) -> Void
    private var source: NodeNumber?
    private var writer: BlobWriter?
    private var digest = SHA256Stream()
    private var askedBytes: UInt64 = 0
    /// So much was given to the writers.
    private var givenBytes: UInt64 = 0
    /// Fetched, and not yet given to the writers, by offset.
    private var pieces: [UInt64: [UInt8]] = [:]
    private var fetchCount = 0
    /// How many of the site's spare pieces this copy has.
    private var borrowed = 0
    /// On a slow link, more pieces would only wait until they are asked for a second time.
    private static let promptMs: Milliseconds = 1_000
    private var isWriting = false
    private var outcome: Outcome?

    init(
        _ record: BlobRecord, from source: NodeNumber?, _ site: MediaSite, _ reader: PeerReader,
        delay: @escaping (UInt64) -> Duration, done: @escaping (Outcome) -> Void
    ) {
        self.record = record
        self.source = source
        self.site = site
        self.reader = reader
        self.delay = delay
        self.done = done
        if record.size == 0 { pieces[0] = [] }
    }

    /// Starts what can be started.
    func advance() {
        if let outcome {
            if fetchCount == 0, !isWriting { end(outcome) }
            return
        }
        if !isWriting, let bytes = pieces.removeValue(forKey: givenBytes) {
            givenBytes += UInt64(bytes.count)
            write(bytes, isLast: givenBytes == record.size)
        }
        while askedBytes < record.size, fetchCount + pieces.count <= borrowed {
            let range = askedBytes..<min(record.size, askedBytes + site.options.pieceBytes)
            (askedBytes, fetchCount) = (range.upperBound, fetchCount + 1)
            site.lane.submit(after: delay(UInt64(range.count))) { [self] in fetch(range) }
        }
    }

    /// Takes one more of the spare pieces after a prompt answer, and returns all after a slow one.
    private func adjustWindow(tookMs: Milliseconds) {
        let isPrompt = tookMs < Self.promptMs
        site.sparePieces.withLock { spare in
            let change = isPrompt ? min(1, spare) : -borrowed
            (spare, borrowed) = (spare - change, borrowed + change)
        }
    }

    private func fetch(_ range: Range<UInt64>) {
        reader.read(record, range, preferring: source) { [self, askedMs = site.nowMs] found in
            adjustWindow(tookMs: site.nowMs - askedMs)
            switch found {
            case .piece(let bytes, let node):
                (pieces[range.lowerBound], source) = (bytes, node)
                site.report.withLock { $0.copiedBytes += UInt64(bytes.count) }
            case .absent: outcome = outcome ?? .absent(range)
            case .unreachable: outcome = outcome ?? .unreachable
            }
            fetchCount -= 1
            advance()
        }
    }

    private func write(_ bytes: [UInt8], isLast: Bool) {
        isWriting = true
        let isQueued = site.writers.run { [self] in wrote(store(bytes, isLast: isLast)) }
        if !isQueued { wrote(.failed) }
    }

    private func wrote(_ ending: Outcome?) {
        site.lane.submit { [self] in
            outcome = outcome ?? ending
            isWriting = false
            advance()
        }
    }

    /// Nil while the copy goes on.
    private func store(_ bytes: [UInt8], isLast: Bool) -> Outcome? {
        guard site.hooks.hasRoom(record.size - (writer?.length ?? 0)) else { return .noRoom }
        do throws(BlobError) {
            if writer == nil { writer = try site.blobs.begin() }
            try writer?.append(bytes)
            digest.update(bytes)
            guard isLast else { return nil }
            guard digest.finish() == record.contentHash else {
                site.hooks.notice("file \(record.blob) came from another node with other bytes")
                return .failed
            }
            _ = try writer?.finish(as: record.name)
            return .held
        } catch {
            if error.diskError?.shortage == .room { return .noRoom }
            site.note(error, in: "copying file \(record.blob)")
            return .failed
        }
    }

    private func end(_ outcome: Outcome) {
        // Giving up removes a file; when the lanes are full, the writer's own end does it.
        if outcome != .held, let writer { _ = site.writers.run { writer.abandon() } }
        site.sparePieces.withLock { $0 += borrowed }
        done(outcome)
    }
}

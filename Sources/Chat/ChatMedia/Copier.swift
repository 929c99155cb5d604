import BlobStore
import ChatEngine
import ChatModel
import Platform
import Replication
import ShardStore
import Synchronization

/// Fetches files from other nodes: at once those that they offer, since an upload waits for that,
/// and at the set rate those that the rows name and the store lacks.
///
/// The rows are the durable list of what to fetch. This is only what is left of it.
// Confined to the media lane.
final class Copier: @unchecked Sendable {
    private struct Lack {
        let size: UInt64
        /// No node could give it at the last try.
        var isLost = false
        /// The piece that none had. It is asked for first, lest all before it be copied in vain.
        var gap: Range<UInt64>?
    }

    private static let offersRunningMax = 8
    private static let offersWaitingMax = 1_024
    private static let lacksRunningMax = 4
    private static let pausesMs: ClosedRange<Milliseconds> = 1_000...30_000

    private let site: MediaSite
    private let reader: PeerReader
    /// Called when a copy is durable.
    private let copied: @Sendable (BlobRecord) -> Void
    private var pace: Pace
    private var lacks: [BlobID: Lack] = [:]
    /// Their sums by slot.
    private var slotLacks: [Slot: StockReport.Lack] = [:]
    private var queue: ArraySlice<BlobID> = []
    /// Tried in vain; they are queued again after a pause.
    private var resting: [BlobID] = []
    private var pauseMs = pausesMs.lowerBound
    private var offers: [(record: BlobRecord, node: NodeNumber)] = []
    /// Copies under way, each with the node that waits for it, if one does.
    private var running: [BlobID: NodeNumber?] = [:]

    init(_ site: MediaSite, _ reader: PeerReader, copied: @escaping @Sendable (BlobRecord) -> Void)
    {
        self.site = site
        self.reader = reader
        self.copied = copied
        pace = Pace(bytesPerSecond: site.options.bytesPerSecond)
    }

    /// The rows name a file that the store lacks.
    func want(_ blob: BlobID, size: UInt64) {
        guard lacks[blob] == nil else { return }
        set(Lack(size: size, isLost: site.peers.isEmpty), of: blob)
        if running[blob] == nil { queue.append(blob) }
        advance()
    }

    /// The file is here, or deleted.
    func forget(_ blob: BlobID) { set(nil, of: blob) }

    /// Forgets the files that this node no longer has to keep.
    func forgetOthers() {
        for blob in lacks.keys.filter({ !site.holds($0) }) { forget(blob) }
    }

    /// Forgets all other files. A node without peers makes no copy that would find them back.
    func keep(only missing: Set<BlobID>) {
        for blob in lacks.keys.filter({ !missing.contains($0) }) { forget(blob) }
    }

    /// What this node lacks of each replica set.
    func lacks(in sets: [ReplicaSet]) -> [StockReport.Lack] {
        var sums = sets.map { _ in StockReport.Lack() }
        for (slot, lack) in slotLacks {
            guard let place = sets.place(of: slot) else { continue }
            sums[place].files += lack.files
            sums[place].bytes += lack.bytes
        }
        return sums
    }

    /// Another node waits for this one to copy an upload.
    func take(offer record: BlobRecord, from node: NodeNumber) {
        if running[record.blob] != nil {
            running[record.blob] = node
        } else if !offers.contains(where: { $0.record.blob == record.blob }) {
            guard offers.count < Self.offersWaitingMax else { return }
            offers.append((record, node))
        }
        site.send(.reply(record.blob, .copying), to: node)
        advance()
    }

    private func advance() {
        while !offers.isEmpty, running.count(where: { $0.value != nil }) < Self.offersRunningMax {
            let (record, node) = offers.removeFirst()
            if running.updateValue(node, forKey: record.blob) == nil { copy(record, from: node) }
        }
        while running.count(where: { $0.value == nil }) < Self.lacksRunningMax,
            let blob = queue.popFirst()
        {
            guard lacks[blob] != nil, running[blob] == nil, !site.peers.isEmpty else { continue }
            running[blob] = .some(nil)
            lookUp(blob)
        }
        if queue.isEmpty { queue = [] }
    }

    /// The file may have come, or been deleted, while it waited.
    private func lookUp(_ blob: BlobID) {
        let isQueued = site.writers.run { [self] in
            let found = Result { try site.queries.blobs.blob(blob) }
            site.lane.submit { [self] in
                switch found {
                case .success(let record?): probe(record)
                case .success(nil):
                    forget(blob)
                    ended(blob, .failed)
                case .failure: ended(blob, .failed)
                }
            }
        }
        if !isQueued { site.lane.submit { [self] in ended(blob, .failed) } }
    }

    private func probe(_ record: BlobRecord) {
        guard let gap = lacks[record.blob]?.gap, !site.blobs.contains(record.name) else {
            return copy(record, from: nil)
        }
        reader.read(record, gap) { [self] found in
            switch found {
            case .piece: copy(record, from: nil)
            case .absent: ended(record.blob, .absent(gap))
            case .unreachable: ended(record.blob, .unreachable)
            }
        }
    }

    private func copy(_ record: BlobRecord, from source: NodeNumber?) {
        let blob = record.blob
        if site.blobs.contains(record.name) { return ended(blob, .held) }
        guard site.hooks.hasRoom(record.size) else { return ended(blob, .noRoom) }
        Copy(record, from: source, site, reader) { [self] bytes in
            pace.bytesPerSecond = site.cluster.layout.policy.moveRate(
                or: site.options.bytesPerSecond)
            return running[blob] == .some(nil) ? pace.wait(for: bytes, nowNs: site.nowNs) : .zero
        } done: { [self] outcome in
            if outcome == .held { copied(record) }
            ended(blob, outcome)
        }.advance()
    }

    private func ended(_ blob: BlobID, _ outcome: Copy.Outcome) {
        if case .some(let node?) = running.removeValue(forKey: blob) {
            let reply: MediaFrame.Reply =
                outcome == .held ? .held : outcome == .noRoom ? .noRoom : .failed
            site.send(.reply(blob, reply), to: node)
        }
        if outcome == .held {
            forget(blob)
            pauseMs = Self.pausesMs.lowerBound
        } else if var lack = lacks[blob] {
            lack.isLost = false
            if case .absent(let gap) = outcome {
                (lack.isLost, lack.gap) = (true, gap)
            }
            set(lack, of: blob)
            rest(blob)
        }
        site.lane.submit { [self] in advance() }
    }

    private func rest(_ blob: BlobID) {
        resting.append(blob)
        guard resting.count == 1 else { return }
        site.lane.submit(after: .milliseconds(pauseMs)) { [weak self] in self?.wake() }
        pauseMs = min(2 * pauseMs, Self.pausesMs.upperBound)
    }

    private func wake() {
        queue += resting
        resting = []
        advance()
    }

    private func set(_ lack: Lack?, of blob: BlobID) {
        let before = lacks[blob]
        lacks[blob] = lack
        var sum = slotLacks[blob.slot] ?? StockReport.Lack()
        sum.files = sum.files + (lack == nil ? 0 : 1) - (before == nil ? 0 : 1)
        sum.bytes = sum.bytes + (lack?.size ?? 0) - (before?.size ?? 0)
        slotLacks[blob.slot] = sum.files > 0 ? sum : nil
        if lack?.isLost == true, before?.isLost != true {
            site.hooks.notice("no node can read file \(blob): restore it from a backup")
        }
        site.report.withLock { report in
            report.missingFiles = UInt64(lacks.count)
            report.missingBytes = report.missingBytes + (lack?.size ?? 0) - (before?.size ?? 0)
            if lack?.isLost == true { report.lostFiles += 1 }
            if before?.isLost == true { report.lostFiles -= 1 }
        }
    }
}

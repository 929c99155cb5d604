import ChatEngine
import ChatModel
import ShardStore

/// Turns a node's counters into averages over the last 30 seconds.
///
/// The time before the first sample counts as idle, so that a start does not look like overload.
struct LoadWindow {
    private static let nanoseconds: UInt64 = NodeWork.windowMs * 1_000_000
    private static let conversationsMax = 10

    /// The counters at one moment.
    struct Sample {
        var nowNs: UInt64
        var busyNs: UInt64 = 0
        var processorNs: UInt64 = 0
        var shards: [ShardID: ShardWork] = [:]
        /// Unlike the other counters, these cover only the time since the previous sample.
        var conversations: [BusyConversations.Count] = []
        /// So do the changes in each slot.
        var slots: [UInt16: Int] = [:]
    }

    private var first: Sample
    private var later: [Sample] = []
    /// The sums over the later samples.
    private var slots: [UInt16: Int] = [:]
    private var saturatedSinceNs: UInt64?

    init(from first: Sample) { self.first = first }

    private var last: Sample { later.last ?? first }
    private var seconds: Double { Double(max(Self.nanoseconds, last.nowNs - first.nowNs)) / 1e9 }

    /// The share of the time in which the apply lane worked.
    var busyRatio: Double { min(1, rate { $0.busyNs } / 1e9) }

    /// How many cores the process kept busy.
    var busyCores: Double { rate { $0.processorNs } / 1e9 }

    func commandsPerSecond(of shard: ShardID) -> Double { rate { $0.shards[shard]?.commands } }

    mutating func add(_ sample: Sample) {
        guard sample.nowNs >= last.nowNs else { return }
        // A sample that spans more than a window stands for all the windows within it.
        let sinceNs = min(sample.nowNs, last.nowNs + Self.nanoseconds)
        later.append(sample)
        slots.merge(sample.slots, uniquingKeysWith: +)
        while later[0].nowNs + Self.nanoseconds <= sample.nowNs {
            first = later.removeFirst()
            slots.merge(first.slots, uniquingKeysWith: -)
        }
        let isSaturated = busyRatio >= LoadReport.saturatedRatio
        saturatedSinceNs = isSaturated ? saturatedSinceNs ?? sinceNs : nil
    }

    /// Returns the window as it stands at a later time, if the lane has been stuck in its work
    /// since the last sample.
    func extended(to nowNs: UInt64) -> LoadWindow {
        guard nowNs > last.nowNs else { return self }
        var (window, sample) = (self, last)
        sample.busyNs += nowNs - last.nowNs
        sample.nowNs = nowNs
        (sample.conversations, sample.slots) = ([], [:])
        window.add(sample)
        return window
    }

    func report(tableBytes: [(shard: ShardID, bytes: UInt64)], map: ShardMap) -> LoadReport {
        var report = LoadReport()
        report.busyRatio = busyRatio
        report.saturatedSeconds = Int(
            (last.nowNs - (saturatedSinceNs ?? last.nowNs)) / 1_000_000_000)
        report.shards = tableBytes.map { shard, bytes in
            let busyNs = rate { $0.shards[shard]?.nanoseconds }
            return LoadReport.Shard(
                shard: shard, tableBytes: bytes,
                commandsPerSecond: commandsPerSecond(of: shard),
                bytesPerSecond: rate { $0.shards[shard]?.bytes }, busyRatio: min(1, busyNs / 1e9))
        }
        report.conversations = rankedConversations.prefix(Self.conversationsMax).map {
            LoadReport.Conversation(
                conversation: $0.conversation, shard: map.shard(of: $0.conversation.slot),
                changesPerSecond: Double($0.changes) / seconds,
                deliveriesPerSecond: Double($0.deliveries) / seconds)
        }
        return report
    }

    /// The report as other nodes get it, with the place at which each shard's work is halved.
    func work(tableBytes: [(shard: ShardID, bytes: UInt64)], map: ShardMap) -> NodeWork {
        let report = report(tableBytes: tableBytes, map: map)
        let byShard = Dictionary(grouping: slots) { map.shard(of: Slot(rawValue: $0.key)) }
        var work = NodeWork()
        work.busyRatio = report.busyRatio
        work.shards = report.shards.map { own in
            let (range, counts) = (map.slots(of: own.shard), byShard[own.shard] ?? [])
            func changes(in part: ClosedRange<Slot>) -> UInt64 {
                counts.reduce(0) {
                    part.contains(Slot(rawValue: $1.key)) ? $0 + UInt64($1.value) : $0
                }
            }
            var shard = NodeWork.Shard(shard: own.shard, slotCount: range?.width ?? 0)
            (shard.tableBytes, shard.busyRatio) = (own.tableBytes, own.busyRatio)
            shard.commandsPerSecond = own.commandsPerSecond
            shard.bytesPerSecond = own.bytesPerSecond
            guard let range, case let total = Double(changes(in: range)), total > 0 else {
                return shard
            }
            if let middle = range.median(by: changes) {
                shard.loadMedian = middle
                shard.upperShare = Double(changes(in: middle...range.upperBound)) / total
            }
            if let top = report.conversations.first(where: { $0.shard == own.shard }) {
                shard.top = top.conversation
                shard.topShare = min(1, top.changesPerSecond * seconds / total)
            }
            return shard
        }
        return work
    }

    private var rankedConversations: [BusyConversations.Count] {
        var sums: [ConversationID: BusyConversations.Count] = [:]
        for count in later.flatMap(\.conversations) {
            sums[count.conversation, default: .init(conversation: count.conversation)].add(count)
        }
        return sums.values.sorted { ($0.weight, $0.conversation) > ($1.weight, $1.conversation) }
    }

    /// Returns how much a counter grew in a second.
    private func rate(of counter: (Sample) -> UInt64?) -> Double {
        let (old, new) = (counter(first) ?? 0, counter(last) ?? 0)
        return Double(new - min(old, new)) / seconds
    }
}

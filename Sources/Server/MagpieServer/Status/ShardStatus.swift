import ChatModel
import ShardStore

/// `GET /admin/shards`.
package struct ShardList: Codable, Sendable {
    /// All shards, as the node that answers has them.
    package let shards: [ShardStatus]

    init(_ reports: [ShardReport]) { shards = reports.map { ShardStatus($0, among: reports) } }
}

/// One node's replica of a shard.
package struct ShardStatus: Codable, Sendable {
    /// The shard's number.
    package let shard: UInt32
    /// The replica's role in Raft, such as `leader`; `remote` if the node has none.
    package let role: String
    /// The term that the replica is in.
    package let term: QuotedInteger
    /// The node that leads the shard, if the replica knows one.
    package let leader: UInt16?
    /// The index of the last entry that is decided.
    package let commit: QuotedInteger
    /// The index of the last entry that the rows hold.
    package let applied: QuotedInteger
    let durable: QuotedInteger
    let last: QuotedInteger
    let base: QuotedInteger
    /// The nodes that vote.
    package let voters: [UInt16]
    /// The nodes that get the log and do not vote.
    package let learners: [UInt16]
    /// How many entries the slowest voter lacks. Only the leader knows.
    package let lag: UInt64?
    let verified: QuotedInteger?
    /// The first and the last of its slots. The meta shard has none.
    package let slots: [UInt16]?
    /// `accounts` or `conversations`, if the shard has only those.
    package let kind: String?
    /// True while the voters are being exchanged, and the former ones are needed still.
    package let changingVoters: Bool?

    init(_ report: ShardReport, among all: [ShardReport]) {
        kind = report.slots.flatMap { slots in
            let accounts = Slot(rawValue: slots.lowerBound.rawValue, of: .accounts)
            return all.contains { $0.slots?.contains(accounts) == true }
                ? "\(slots.lowerBound.kind)" : nil
        }
        shard = report.shard
        slots = report.slots.map { [$0.lowerBound.rawValue, $0.upperBound.rawValue] }
        role = report.role
        term = QuotedInteger(report.term)
        leader = report.leader
        commit = QuotedInteger(report.commitIndex)
        applied = QuotedInteger(report.appliedIndex)
        durable = QuotedInteger(report.durableIndex)
        last = QuotedInteger(report.lastIndex)
        base = QuotedInteger(report.baseIndex)
        voters = report.voters
        learners = report.learners
        changingVoters = report.isChangingVoters ? true : nil
        lag = report.lag
        verified = report.verifiedIndex.map { QuotedInteger($0) }
    }

    /// Writes a missing leader as `null`, where the synthesized method would omit the field.
    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(shard, forKey: .shard)
        try fields.encode(role, forKey: .role)
        try fields.encode(term, forKey: .term)
        try fields.encode(leader, forKey: .leader)
        try fields.encode(commit, forKey: .commit)
        try fields.encode(applied, forKey: .applied)
        try fields.encode(durable, forKey: .durable)
        try fields.encode(last, forKey: .last)
        try fields.encode(base, forKey: .base)
        try fields.encode(voters, forKey: .voters)
        try fields.encode(learners, forKey: .learners)
        try fields.encodeIfPresent(lag, forKey: .lag)
        try fields.encodeIfPresent(verified, forKey: .verified)
        try fields.encodeIfPresent(slots, forKey: .slots)
        try fields.encodeIfPresent(kind, forKey: .kind)
        try fields.encodeIfPresent(changingVoters, forKey: .changingVoters)
    }

    /// Lines of the Prometheus format.
    static func metrics(_ shards: [ShardReport]) -> String {
        var lines = MetricLines()
        func add(_ name: String, _ help: String, _ value: (ShardReport) -> UInt64?) {
            lines.start("shard_\(name)", help)
            for shard in shards where shard.role != "remote" {
                guard let value = value(shard) else { continue }
                lines.add(value, #"shard="\#(shard.shard)""#)
            }
        }
        add("leader", "1 on the node that leads the shard.") { $0.role == "leader" ? 1 : 0 }
        add("term", "The term the shard is in.") { $0.term }
        add("commit_index", "Decided up to this entry.") { $0.commitIndex }
        add("applied_index", "Rows hold everything up to this entry.") { $0.appliedIndex }
        add("durable_index", "On this node's disk up to this entry.") { $0.durableIndex }
        add("verified_index", "Equal to another node's replica up to this entry.") {
            $0.verifiedIndex
        }
        add("lag_entries", "On the leader: entries that the slowest voter lacks.") { $0.lag }
        lines.start(
            "shard_learner_lag_entries",
            "On the leader: decided entries that a standby or learner lacks.")
        for shard in shards {
            for (node, lag) in shard.learnerLags.sorted(by: <) {
                lines.add(lag, #"shard="\#(shard.shard)",node="\#(node)""#)
            }
        }
        return lines.text
    }
}

/// `POST /admin/split`: the shard that is being made.
package struct NewShard: Codable, Sendable {
    /// Its number.
    package let shard: UInt32
    /// The first of its slots.
    package let firstSlot: UInt16

    init(_ split: Split) { (shard, firstSlot) = (split.child, split.slot.rawValue) }
}

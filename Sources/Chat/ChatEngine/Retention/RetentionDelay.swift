import Bytes
import ChatModel
import LSMTree

/// The time after a change of the operator's policy in which it can be taken back without loss.
struct RetentionDelay: StoredRow, PortableRecord {
    /// What is enforced until then. It keeps whatever the old or the new policy keeps.
    var meanwhile: RetentionPolicy
    /// In the inner time of the meta shard.
    var untilMs: Milliseconds

    static var blank: Self { Self(meanwhile: .blank, untilMs: 0) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("meanwhile", &meanwhile)
        try coder.field("untilMs", &untilMs, shown: \.asTime)
    }
}

extension RetentionRules {
    static func policy(_ view: some RowView) throws -> RetentionPolicy {
        try view.row(.meta, ShardTable.retentionPolicy.key()) ?? RetentionPolicy()
    }

    /// That of the last change, also after it has passed.
    static func delay(_ view: some RowView) throws -> RetentionDelay? {
        try view.row(.meta, ShardTable.retentionDelay.key())
    }
}

extension RetentionRules {
    /// Replaces the operator's policy. A change within the delay of another starts from what is
    /// enforced, so that correcting a slip does not carry the slip out.
    ///
    /// - Parameter delayMs: 0 ends a delay that is running. Nil begins none, and lets that go on.
    func setRetention(_ policy: RetentionPolicy, delayMs: Milliseconds?) throws {
        let last = try RetentionRules.delay(rows)
        let running = last.flatMap { innerMs < $0.untilMs ? $0.meanwhile : nil }
        let meanwhile = policy.keeping(whatIsKeptBy: try running ?? RetentionRules.policy(rows))
        // A change of another limit must not cut a longer delay short.
        let untilMs = delayMs == 0 ? 0 : max(innerMs &+ (delayMs ?? 0), last?.untilMs ?? 0)
        rows.put(.meta, ShardTable.retentionPolicy.key(), policy)
        if untilMs > innerMs, meanwhile != policy {
            let delay = RetentionDelay(meanwhile: meanwhile, untilMs: untilMs)
            rows.put(.meta, ShardTable.retentionDelay.key(), delay)
        } else if last != nil {
            rows.delete(.meta, ShardTable.retentionDelay.key())
        }
    }
}

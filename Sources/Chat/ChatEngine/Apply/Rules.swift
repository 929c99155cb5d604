import ChatModel

/// The rules of one feature, at work on one batch.
///
/// A rule checks everything before it writes anything, so that a refusal leaves no trace. It may
/// use only its command, the batch's time and the rows of its own shard.
protocol Rules {
    var applier: Applier { get }
    init(applier: Applier)
}

extension Rules {
    init(_ applier: Applier) { self.init(applier: applier) }

    var rows: RowTransaction { applier.rows }
    var shard: UInt16 { applier.shard }
    var limits: Limits { applier.limits }
    var level: ShardLevel { applier.level }
    var old: OldRules { applier.old }
    var innerMs: Milliseconds { applier.innerMs }
    var stampMs: Milliseconds {
        get { applier.stampMs }
        nonmutating set { applier.stampMs = newValue }
    }
}

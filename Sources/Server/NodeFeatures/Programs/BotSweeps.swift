import ChatModel

/// Where the sweeps of the ``BotWorker`` stand: that of one bot, or of all (nil).
///
/// A sweep reads one page at a time. If it has passed over a shard that is down, it rests at its
/// end and then begins again.
struct BotSweeps {
    private struct Sweep {
        var place: [UInt8]?
        var isPartial = false
    }

    private var waiting: [UserID?: Sweep] = [:]
    private var reading: [UserID?: Sweep] = [:]
    private var resting: Set<UserID?> = []

    /// Begins at the first row, even if a sweep is under way.
    mutating func begin(_ bot: UserID?) { waiting[bot] = Sweep() }

    /// The pages to read now. Answer each with ``finish(_:at:isPartial:)``.
    mutating func take() -> [(bot: UserID?, place: [UInt8]?)] {
        let ready = waiting.keys.filter { reading[$0] == nil }
        for bot in ready { reading[bot] = waiting.removeValue(forKey: bot) }
        return ready.sorted { $0 ?? .server < $1 ?? .server }.map { ($0, reading[$0]?.place) }
    }

    /// Ends a page; `place` is nil behind the last. True if the caller is to ``resume(_:)`` later.
    mutating func finish(_ bot: UserID?, at place: [UInt8]?, isPartial: Bool) -> Bool {
        let lacksShard = reading.removeValue(forKey: bot)?.isPartial == true || isPartial
        guard waiting[bot] == nil else { return false }
        guard let place else { return lacksShard && resting.insert(bot).inserted }
        waiting[bot] = Sweep(place: place, isPartial: lacksShard)
        return false
    }

    /// Ends a rest.
    mutating func resume(_ bot: UserID?) {
        resting.remove(bot)
        begin(bot)
    }
}

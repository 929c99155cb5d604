import Platform
import Synchronization

/// Decides how far the indexer's two lanes give way to clients.
final class SearchPace: Sendable {
    private let indexing: any Pacer
    private let merging: any Pacer
    private let touches: SearchTouches
    private let waitingSearches: Atomic<Int> = Atomic(0)
    private let mergeDebt: Atomic<Double> = Atomic(0)

    init(scheduler: any Scheduler, touches: SearchTouches) {
        indexing = scheduler.pacer()
        merging = scheduler.pacer()
        self.touches = touches
    }

    /// Notes that more searches wait for the indexer, or with a negative number fewer.
    func noteWaiting(searches: Int) { waitingSearches.add(searches, ordering: .relaxed) }

    /// Notes how far the merges of the shard that is worst off are behind, from 0 to 1.
    func note(mergeDebt debt: Double) { mergeDebt.store(debt, ordering: .relaxed) }

    /// Lets the indexer rest, with `inHand` touches that it has taken and not worked off. It never
    /// rests while a search waits, nor once a search would have to catch up on half as many rows as
    /// it may.
    func pauseIndexing(inHand: Int) {
        indexing.giveWay {
            if waitingSearches.load(ordering: .relaxed) > 0 { return 1 }
            return min(1, 2 * Double(inHand + touches.waiting) / Double(SearchLimits.catchUpRows))
        }
    }

    /// Lets a merge rest.
    func pauseMerging() { merging.giveWay { mergeDebt.load(ordering: .relaxed) } }
}

import Platform
import SortedTable
import Synchronization

/// The keyspaces of one flush, which several lanes may write side by side.
///
/// Each lane takes the next keyspace that nobody has begun. So the flush waits only for work that
/// is under way, and never for a lane that is busy with something else.
final class SharedFlush: Sendable {
    /// Writes the tables of the keyspace at a place. It returns nil if the tree has closed.
    typealias Write = @Sendable (_ place: Int, any Pacer) throws(TableError) -> [TableHandle]?

    struct Outcome {
        /// What was written, also if another keyspace has failed.
        var tables: [TableHandle] = []
        var isWhole: Bool = true
        var failure: TableError?
    }

    private let write: Write
    private let unfinished: Latch
    private let state: Mutex<(places: Range<Int>, outcome: Outcome)>

    init(keyspaces: Int, write: @escaping Write) {
        self.write = write
        unfinished = Latch(keyspaces)
        state = Mutex((0..<keyspaces, Outcome()))
    }

    /// Writes keyspaces until all are taken.
    func work(pacedBy pacer: any Pacer) {
        while let place = state.withLock({ $0.places.popFirst() }) {
            defer { unfinished.countDown() }
            guard state.withLock({ $0.outcome.isWhole }) else { continue }
            do throws(TableError) {
                let tables = try write(place, pacer)
                state.withLock { state in
                    state.outcome.tables += tables ?? []
                    if tables == nil { state.outcome.isWhole = false }
                }
            } catch {
                state.withLock { state in
                    state.outcome.isWhole = false
                    // A full disk is waited out, so it must not hide another lane's failed sync.
                    if state.outcome.failure == nil || TreeError(error).shortage == nil {
                        state.outcome.failure = error
                    }
                }
            }
        }
    }

    /// Works too, and then waits for the keyspaces that other lanes have begun.
    func finish(pacedBy pacer: any Pacer) -> Outcome {
        work(pacedBy: pacer)
        unfinished.wait()
        return state.withLock { exchange(&$0.outcome, with: Outcome()) }
    }
}

package import ChatModel
import ShardStore
import Synchronization

/// Places for uploads under way, since each may hold a file open: so many in all, and an eighth of
/// them for one user.
package final class UploadSeats: Sendable {
    /// One place. It is given back at its end, if not before.
    package final class Seat: Sendable {
        private let seats: UploadSeats
        private let user: UserID
        private let isTaken = Atomic(true)

        fileprivate init(_ seats: UploadSeats, _ user: UserID) {
            self.seats = seats
            self.user = user
        }

        deinit { giveBack() }

        /// Frees the seat. Further calls do nothing.
        package func giveBack() {
            guard isTaken.exchange(false, ordering: .relaxed) else { return }
            seats.taken.withLock { taken in
                let left = (taken[user] ?? 1) - 1
                taken[user] = left == 0 ? nil : left
            }
        }
    }

    private let taken = Mutex<[UserID: Int]>([:])
    private let refusalCount = Atomic<UInt64>(0)
    private let count: Int
    private let countOfUser: Int

    init(count: Int) {
        self.count = count
        countOfUser = max(2, count / 8)
    }

    /// How often there was none since the start.
    var refusals: UInt64 { refusalCount.load(ordering: .relaxed) }

    /// Takes a place, or throws why there is none.
    package func take(by user: UserID) throws(ServiceError) -> Seat {
        let refusal = taken.withLock { taken -> ServiceError? in
            let own = taken[user] ?? 0
            guard own < countOfUser else {
                return ServiceError(
                    .rateLimited, "\(own) uploads of yours are under way; wait for one to end",
                    retryAfterMs: StoreLimits.retryMs)
            }
            guard taken.values.reduce(0, +) < count else { return .overloaded }
            taken[user] = own + 1
            return nil
        }
        guard let refusal else { return Seat(self, user) }
        refusalCount.add(1, ordering: .relaxed)
        throw refusal
    }
}

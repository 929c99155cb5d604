import ChatModel
import ShardStore
import Synchronization

/// Places for uploads under way, since each may hold a file open: so many in all, and an eighth of
/// them for one user.
final class UploadSeats: Sendable {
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

    /// Takes a place; otherwise says why there is none.
    func take(by user: UserID) -> ServiceError? {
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
        if refusal != nil { refusalCount.add(1, ordering: .relaxed) }
        return refusal
    }

    func giveBack(by user: UserID) {
        taken.withLock { taken in
            let left = (taken[user] ?? 1) - 1
            taken[user] = left == 0 ? nil : left
        }
    }
}

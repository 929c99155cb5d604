import Bytes
import ChatEngine
import ChatModel
package import ChatSearch
package import NodeCore
import Platform
import Replication
import ShardStore

/// Changes accounts, and does the *chores* that follow in other partitions: groups to join and to
/// leave, messages to erase, secrets to end.
///
/// The call that made a change does its chores before it answers. The account's row also keeps a
/// due time, at which the leader of its shard looks again, so a crash in between loses nothing.
package final class AccountChanges: Sendable {
    private let shards: Shards
    private let touches: SearchTouches
    private let work: WorkShares

    package init(shards: Shards, touches: SearchTouches, work: WorkShares) {
        self.shards = shards
        self.touches = touches
        self.work = work
    }

    /// Makes a change that is a ``Dismissal``. It holds whatever becomes of its chores, which stay
    /// due, so the answer tells whether they are done.
    func dismiss(
        _ user: UserID, by dismissal: AccountChange, wasOperator: Bool = false,
        answer: @escaping Answer<Completion>
    ) {
        let dismissed: Answer<Void> = unlessRefused(answer) { [self] in
            doChores(of: user, wasOperator: wasOperator) {
                answer(.success((try? $0.get()) == nil ? .underWay : .done))
            }
        }
        change(user, dismissal, answer: dismissed)
    }

    /// Changes an account; answers once the change holds on every node. The chores of a dismissal
    /// are left to ``dismiss(_:by:wasOperator:answer:)``.
    func change(_ user: UserID, _ change: AccountChange, answer: @escaping Answer<Void>) {
        var commands = [Command.people(.account(user, change))]
        let signsOut: Bool =
            switch change {
            case .setPassword, .signOut: true
            default: change.dismissal ?? .demote != .demote
            }
        if signsOut { commands = shards.signingOut(user, by: commands) }
        shards.propose(inTurn: commands, orRefuse: answer) { [self] in
            switch change {
            // The account is gone whatever becomes of its chores, which stay due.
            case .endGuest: doChores(of: user) { _ in answer(.success(())) }
            case .setWriters: doChores(of: user, answer: afterChange(answer))
            default: answer(.success(()))
            }
        }
    }

    /// Proposes what the rows ask for, round after round, until nothing is left but what is refused
    /// for good, such as joining a group that has been closed. While a shard is down, it does the
    /// chores in all others and then fails.
    func doChores(of user: UserID, wasOperator: Bool = false, answer: @escaping Answer<Void>) {
        let look = touches.unlisted.look()
        shards.read(.all, for: .node, orRefuse: answer) { [shards] queries -> ([Command], Bool) in
            guard try queries.account(user).isDeleted else {
                let chores = try queries.chores.chores(of: user, wasOperator: wasOperator)
                return (chores, queries.hasMetSilence)
            }
            let unlisted = try look.all(queries, nowNs: shards.clock.monotonicNanoseconds())
            let chores = try queries.chores.chores(
                of: user, besides: unlisted.conversations, wasOperator: wasOperator)
            if chores.isEmpty, !unlisted.isComplete { throw ServiceError.overloaded }
            return (chores, queries.hasMetSilence)
        } then: { [self] chores, isPartial in
            work.charge(.user(user), (WorkShares.question + WorkShares.change) * chores.count)
            shards.propose(together: chores, orRefuse: answer) { [self] hasChanged in
                if hasChanged {
                    return doChores(of: user, wasOperator: wasOperator, answer: answer)
                }
                answer(isPartial ? .failure(.shardIsDown) : .success(()))
            }
        }
    }

    // MARK: Chores that are due

    /// Begins to look for due chores, in each data shard while this node leads it.
    package func start() {
        shards.forEachDataShard { [self] in lookAfterAccounts(of: $0) }
    }

    /// Does the due chores every few seconds.
    private func lookAfterAccounts(of shard: GroupID, after last: [UInt8]? = nil) {
        shards.onTick(after: .seconds(5)) { [self] in
            if shards.isStopping { return }
            guard shards.leads(shard) else { return lookAfterAccounts(of: shard) }
            doDueChores(in: shard, after: last) { self.lookAfterAccounts(of: shard, after: $0) }
        }
    }

    /// A chore that fails stays due, as all do while a shard is down. So that they do not hold up
    /// those behind them, `done` gets the place after which the next round goes on.
    private func doDueChores(
        in shard: GroupID, after last: [UInt8]?, done: @escaping @Sendable ([UInt8]?) -> Void
    ) {
        let nowMs = shards.wallMs
        shards.read(.any, for: .node, orRefuse: { (_: Result<Void, _>) in done(nil) }) {
            queries -> ([(UserID, Account, Bool)], [UInt8]?) in
            let found = try queries.chores.usersWithChores(
                in: UInt16(shard), nowMs: nowMs, after: last)
            let due = try found.users.map {
                ($0, try queries.account($0), try queries.chores.isOver($0, nowMs: nowMs))
            }
            return (due, found.last)
        } then: { [self] due, next in
            if due.isEmpty { return done(next) }
            let tally = Tally(due.count) { _ in done(next) }
            for (user, account, isOver) in due {
                finishChores(of: user, account, endsGuest: isOver) { _ in tally.count(if: true) }
            }
        }
    }

    private func finishChores(
        of user: UserID, _ account: Account, endsGuest: Bool, answer: @escaping Answer<Void>
    ) {
        if endsGuest { return change(user, .endGuest, answer: answer) }
        let finish: Answer<Void> = unlessRefused(answer) { [self] in
            change(user, .finishChores(dueMs: account.choreDueMs ?? 0), answer: answer)
        }
        doChores(of: user, answer: finish)
    }
}

import Bytes
import ChatEngine
import ChatModel
import ChatSearch
import Platform
import Replication
import ShardStore
import Synchronization

/// What a change of an account means for other partitions: groups to join and to leave, messages to
/// erase. The call that made the change does it before it answers. The account's row keeps a due
/// time, at which the leader of its shard looks again, so a crash in between loses nothing.
extension ChatNode {
    /// Changes an account; answers once the change holds on every node and in every conversation.
    func change(_ user: UserID, _ change: AccountChange, answer: @escaping Answer<Void>) {
        var commands = [PeopleCommand.account(user, change)]
        switch change {
        // A thief may have made invitations.
        case .setDisabled(true), .delete, .setPassword(_, keeping: nil):
            commands.append(.server(.revokeInvitations(of: user)))
        default: break
        }
        propose(inTurn: commands.map(Command.people), orRefuse: answer) { [self] in
            switch change {
            case .setDisabled(true): afterLeases { answer(.success(())) }
            case .delete, .endGuest: afterLeases { [self] in doChores(of: user, answer: answer) }
            case .setWriters: doChores(of: user, answer: answer)
            default: answer(.success(()))
            }
        }
    }

    private func afterLeases(_ job: @escaping @Sendable () -> Void) {
        #if PlantedBugs
            if PlantedBug.skipLeaseWait.isOn { return job() }
        #endif
        if cluster.isAlone { job() } else { later(after: AccountLeases.wait, job) }
    }

    /// Proposes what the rows ask for, round after round, until nothing is left but what is refused
    /// for good, such as joining a group that has been closed.
    func doChores(of user: UserID, answer: @escaping Answer<Void>) {
        let look = touches.unlisted.look()
        read(.all, for: .node, orRefuse: answer) { [seams] queries -> [Command] in
            guard try queries.account(user).isDeleted else { return try queries.chores(of: user) }
            let unlisted = try look.all(queries, nowNs: seams.clock.monotonicNanoseconds())
            let chores = try queries.chores(of: user, besides: unlisted.conversations)
            if chores.isEmpty, !unlisted.isComplete { throw ServiceError.overloaded }
            return chores
        } then: { [self] chores in
            quotas.work.charge(
                .user(user), (WorkShares.question + WorkShares.change) * chores.count)
            propose(together: chores, orRefuse: answer) { [self] hasChanged in
                if hasChanged { doChores(of: user, answer: answer) } else { answer(.success(())) }
            }
        }
    }

    /// Proposes commands side by side; `next` learns whether any was applied.
    func propose(
        together commands: [Command], orRefuse answer: @escaping Answer<Void>,
        _ next: @escaping @Sendable (_ hasChanged: Bool) -> Void
    ) {
        if commands.isEmpty { return next(false) }
        let round = Mutex((left: commands.count, hasChanged: false, failure: ServiceError?.none))
        for command in commands {
            propose(command) { result in
                let now = round.withLock { round in
                    round.left -= 1
                    switch result {
                    case .failure(let error): round.failure = error
                    case .success(.refused(.olderNodes)): round.failure = .olderNodes
                    case .success(.refused): break
                    case .success: round.hasChanged = true
                    }
                    return round
                }
                guard now.left == 0 else { return }
                if let failure = now.failure {
                    answer(.failure(failure))
                } else {
                    next(now.hasChanged)
                }
            }
        }
    }

    /// Every few seconds while this node leads a shard: the chores that are due. Once in the life
    /// of the process, it also enters accounts of the first release in the directory.
    func lookAfterAccounts(of shard: GroupID, isListed: Bool = false) {
        later(after: .seconds(isListed ? 5 : 1)) { [weak self] in
            guard let self, !meters.isStopping.load(ordering: .relaxed) else { return }
            guard store.leadership.leads(shard), cluster.level >= .discreet else {
                return lookAfterAccounts(of: shard, isListed: isListed)
            }
            if isListed {
                return doDueChores(in: shard) { self.lookAfterAccounts(of: shard, isListed: true) }
            }
            listAccounts(of: shard, from: nil) { result in
                self.lookAfterAccounts(of: shard, isListed: (try? result.get()) != nil)
            }
        }
    }

    /// Once all nodes write level 2, only accounts from before the read barrier can be missing.
    private func listAccounts(of shard: GroupID, from key: [UInt8]?, answer: @escaping Answer<Void>)
    {
        guard let slots = shards.slots(of: shard) else { return answer(.success(())) }
        read(.of([shard]), for: .node, orRefuse: answer) {
            try $0.unlistedUsers(slots: slots, from: key)
        } then: { [self] found in
            let commands = found.users.map { Command.people(.account($0, .list)) }
            propose(together: commands, orRefuse: answer) { [self] _ in
                guard let next = found.next else { return answer(.success(())) }
                listAccounts(of: shard, from: next, answer: answer)
            }
        }
    }

    /// What fails stays due.
    private func doDueChores(in shard: GroupID, done: @escaping @Sendable () -> Void) {
        let nowMs = seams.clock.wallMilliseconds()
        read(.any, for: .node, orRefuse: { (_: Result<Void, _>) in done() }) { queries in
            try queries.usersWithChores(in: UInt16(shard), nowMs: nowMs)
                .map { ($0, try queries.account($0)) }
        } then: { [self] due in
            if due.isEmpty { return done() }
            let tally = Tally(due.count) { _ in done() }
            for (user, account) in due {
                finishChores(of: user, account, nowMs: nowMs) { _ in tally.count(if: true) }
            }
        }
    }

    private func finishChores(
        of user: UserID, _ account: Account, nowMs: Milliseconds, answer: @escaping Answer<Void>
    ) {
        if let untilMs = account.guestUntilMs, untilMs <= nowMs, !account.isDeleted {
            return change(user, .endGuest, answer: answer)
        }
        let finish: Answer<Void> = unlessRefused(answer) { [self] in
            change(user, .finishChores(dueMs: account.choreDueMs ?? 0), answer: answer)
        }
        doChores(of: user, answer: finish)
    }
}

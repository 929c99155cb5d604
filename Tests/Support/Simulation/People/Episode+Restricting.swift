import ChatModel
import Session

// The change itself. Random faults seldom hit these few seconds, so an episode aims its own, of the
// kinds that its seed has.
extension Episode {
    func setRestriction(_ isOn: Bool, on member: SimulatedMember, done: @escaping Script.Done) {
        let user = subject.user
        let change: AccountChange =
            restriction.isDeletion
            ? .delete(erasesMessages: restriction == .erased) : .setDisabled(isOn)
        world.call(member, timeoutMs: 10_000) {
            [self] (node, answer: @escaping Answer<PeopleAnswer>) in
            if restriction == .blocked {
                node.people.people(
                    .relate(user, .block(isOn)), by: peer.identity, answer: answer)
            } else if restriction.isDeletion, world.isDrawn(3) {
                let request = PeopleRequest.deleteAccount(
                    password: Town.password, erasesMessages: restriction == .erased)
                node.people.people(request, by: subject.identity, answer: answer)
            } else {
                node.operators.operate(.change("\(user)", change), by: nil, answer: answer)
            }
        } done: { [world] outcome in
            if case .answer(.failure(.olderNodes)) = outcome {
                world.marks.reach(.restrictionEarly)
            }
            done(outcome.value != nil && outcome.value != .underWay)
        }
    }

    /// The subject writes on every node just before, so that each holds a lease on the account.
    func restrict(on member: SimulatedMember, done: @escaping Script.Done) {
        connect(subject)
        world.later(ms: 700) { [self] in
            for socket in subject.sockets { socket.transmit(.message(message(.writeToGroup))) }
        }
        world.later(ms: 1_000) { [self] in
            if world.isDrawn(2) { delayNode(otherThan: member) }
            setRestriction(true, on: member, done: done)
        }
    }

    /// A node hears nothing for longer than a lease lasts, but can still forward commands.
    private func delayNode(otherThan asked: SimulatedMember) {
        guard world.isStormy, world.options.faults.contains(.clog),
            world.members.allSatisfy({ $0.program == .newest }),
            let late = world.pick(world.serving.filter { $0 !== asked })
        else { return }
        for other in world.members where other !== late {
            world.network.clog(from: other.number, to: late.number, nanoseconds: 4_000_000_000)
        }
    }

    // MARK: A deletion without an answer

    /// Nobody asks again once the account is gone: the leader must do the rest by itself.
    func planInterruptedDeletion() {
        step("delete, and kill the node") { [self] member, done in
            // Only a cluster waits for leases between the change and its chores.
            world.later(ms: UInt64(world.draw(world.options.nodes == 1 ? 20 : 2_500))) { [world] in
                if world.isStormy, member.isRunning { world.killAndRestart(member) }
            }
            setRestriction(true, on: member) { [self] _ in askWhetherDeleted(done: done) }
        }
        let chores = [Attempt.beMember, .beWrittenTo, .beReadInDirect, .beReadInGroup]
        for attempt in chores.filter(restriction.forbids) {
            step("wait for the end of \(attempt)") { [self] member, done in
                make(attempt, on: member) { [world] result in
                    if result == .passed { world.marks.reach(.deletionInterrupted) }
                    done(result == .stopped)
                }
            }
        }
    }

    private func askWhetherDeleted(done: @escaping Script.Done) {
        guard let member = world.pick(world.serving) else { return done(false) }
        world.call(member) { [self] node, answer in
            node.profiles.users([subject.user], for: peer.identity, answer: answer)
        } done: { outcome in
            done(outcome.value?.first?.isDeleted == true)
        }
    }
}

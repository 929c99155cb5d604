import ChatModel
import ChatNode
import NodeFeatures
import Routing
import Session
import WireProtocol

// The change itself. Random faults seldom hit these few seconds, so an episode aims its own, of the
// kinds that its seed has.
extension Episode {
    func setRestriction(_ isOn: Bool, on member: SimulatedMember, done: @escaping Script.Done) {
        world.call(member, timeoutMs: 10_000) { [self] node, answer in
            ask(node, toRestrict: isOn, answer: answer)
        } done: { (outcome: SimulatedWorld.Outcome<Completion>) in
            done(outcome.value == .done)
        }
    }

    private func ask(
        _ node: ChatNode, toRestrict isOn: Bool, answer: @escaping Answer<Completion>
    ) {
        let (own, name) = (subject.identity, "\(subject.user)")
        let asker = otherDevice ?? own
        func call<Input, Output>(
            _ endpoint: Endpoint<Input, Output>, _ input: Input, by asker: Identity? = nil
        ) {
            node.routes.call(endpoint, input, by: asker) {
                answer($0.map { $0 as? Completion ?? .done })
            }
        }
        switch restriction {
        case .blocked:
            call(isOn ? PeopleCalls.addBlock : PeopleCalls.removeBlock, own.user, by: peer.identity)
        case .disabled where isOn: call(AccountAdminCalls.disableAccount, (name, false))
        case .disabled: call(AccountAdminCalls.enableAccount, name)
        case .deleted, .erased:
            let erases = restriction == .erased
            guard world.isDrawn(3) else {
                return call(AccountAdminCalls.deleteAccount, (name, erases, false))
            }
            call(ProfileCalls.deleteMe, (Town.password, erases), by: own)
        case .signedOutByItself, .signedOutByOtherDevice:
            call(SignInCalls.deleteDevice, own.device, by: asker)
        case .signedOutByOperator: call(AccountAdminCalls.signOutAccount, name)
        case .signedOutByNewPassword:
            // The same text, so that the password is known after a try without an answer.
            let request = ProfileRequest(password: Town.password, currentPassword: Town.password)
            call(ProfileCalls.updateMe, request, by: asker)
        case .signedOutByPasswordReset: call(AccountAdminCalls.resetPassword, name)
        }
    }

    /// A sign-out without an answer proves nothing, and its repeat may find no device. So each try
    /// signs new devices in.
    func restrictNewDevice(on member: SimulatedMember, done: @escaping Script.Done) {
        let signInAndOut: @Sendable () -> Void = { [self] in
            subject.hangUp()
            signIn(subject, on: member) { [self] isIn in
                if isIn { restrict(on: member, done: done) } else { done(false) }
            }
        }
        if restriction == .signedOutByItself { return signInAndOut() }
        world.call(member) { [self] node, answer in
            node.signIns.signIn(subject.signIn, answer: answer)
        } done: { [self] outcome in
            guard let signedIn = outcome.value else { return done(false) }
            otherDevice = Town.Device(signedIn).identity
            signInAndOut()
        }
    }

    /// The subject writes on every node just before, so that each holds a lease on the account.
    func restrict(on member: SimulatedMember, done: @escaping Script.Done) {
        connect(subject)
        world.later(ms: 700) { [self] in
            for socket in subject.sockets { socket.transmit(.message(message(.writeToGroup))) }
        }
        world.later(ms: 1_000) { [self] in
            if !world.isDrawn(3) { delayNode(otherThan: member) }
            if world.isStormy, world.isDrawn(2) { world.pick(world.relays)?.stall(forMs: 4_000) }
            setRestriction(true, on: member, done: done)
        }
    }

    /// For longer than a lease lasts, a node is paused, or hears nothing but can still forward
    /// commands.
    private func delayNode(otherThan asked: SimulatedMember) {
        guard world.isStormy, world.members.allSatisfy({ $0.program == .newest }),
            let fault = world.pick(world.options.faults.filter { $0 == .clog || $0 == .pause }),
            let late = world.pick(world.serving.filter { $0 !== asked })
        else { return }
        world.trace.note("node \(late.number) is to lag: \(fault)")
        if fault == .pause, let machine = late.machine {
            machine.pause()
            return world.later(ms: 4_000) { machine.resume() }
        }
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
            node.routes.call(ProfileCalls.getUser, subject.user, by: peer.identity, answer: answer)
        } done: { outcome in
            done(outcome.value?.isDeleted == true)
        }
    }
}

import ChatModel
import ChatNode
import NodeFeatures
import Routing
import Session
import WireProtocol

/// Two new users, the subject and the peer, talk directly and in a group. Then the subject is
/// restricted or signed out, and both try on every node what must not work any more. A block or a
/// disabling is lifted afterwards, and everything must work again.
///
/// A command with an unknown outcome can be applied much later. Each episode therefore has its own
/// users: no earlier request can lift its restriction.
// Confined to the thread that steps the scheduler.
final class Episode: @unchecked Sendable {
    // Confined to the thread that steps the scheduler.
    final class Person: @unchecked Sendable {
        let name: String
        /// From the latest sign-in.
        var device: Town.Device?
        var sockets: [PlainSocket] = []

        init(name: String) { self.name = name }

        var identity: Identity {
            guard let device else { preconditionFailure("an episode begins with registering") }
            return device.identity
        }

        var user: UserID { identity.user }

        var signIn: SignInRequest {
            SignInRequest(username: name, password: Town.password, deviceName: "phone", network: "")
        }

        func hangUp() {
            for socket in sockets { socket.close() }
            sockets = []
        }
    }

    let world: SimulatedWorld
    let restriction: Restriction
    let subject: Person
    let peer: Person
    var checker: RestrictionChecker
    /// A second device of the subject, which signs the first out.
    var otherDevice: Identity?
    private(set) var direct = ConversationID(high: 0, low: 0)
    private(set) var group = ConversationID(high: 0, low: 0)
    /// A message of the peer in the direct conversation. The subject's own messages move its mark
    /// to other seqs, so only a `mark` frame moves it here.
    private(set) var seqToMark: EntrySequence = 0
    private let script: Script

    init(number: Int, _ restriction: Restriction, world: SimulatedWorld, script: Script) {
        self.world = world
        self.restriction = restriction
        self.script = script
        subject = Person(name: "subject\(number)")
        peer = Person(name: "peer\(number)")
        checker = RestrictionChecker(restriction, of: subject.name, verdict: world.verdict)
    }

    /// Adds the whole episode to the script.
    func plan() {
        planMeeting()
        if restriction.isDeletion, world.options.faults.contains(.kill), world.isDrawn(2) {
            planInterruptedDeletion()
        } else if restriction.isSignOutByUser {
            step("sign in and out") { [self] in restrictNewDevice(on: $0, done: $1) }
        } else {
            step("restrict") { [self] in restrict(on: $0, done: $1) }
        }
        planForbiddenAttempts()
        for attempt in Attempt.allCases where restriction.spares(attempt) {
            require(attempt) { [self] in reconnect(on: $0, done: $1) }
        }
        if restriction.endsDevice {
            step("lose all sockets") { [self] in $1(!subject.sockets.contains(where: \.isOpen)) }
        }
        planReadingLogs()
        if restriction.canBeLifted { planLifting() }
        step("leave") { [self] _, done in
            subject.hangUp()
            peer.hangUp()
            world.marks.reach(mark)
            done(true)
        }
    }

    private var mark: ReachMark {
        switch restriction {
        case .blocked: .unblocked
        case .disabled: .accountEnabled
        case .deleted: .accountDeleted
        case .erased: .accountErased
        case .signedOutByItself, .signedOutByOtherDevice, .signedOutByOperator: .signedOut
        case .signedOutByNewPassword, .signedOutByPasswordReset: .passwordReplaced
        }
    }

    func step(_ name: String, _ step: @escaping Script.Step) {
        script.add("\(subject.name), to be \(restriction): \(name)", step)
    }

    /// Repeats an attempt until it passes, with `remedy` after each refusal.
    private func require(_ attempt: Attempt, remedy: @escaping Script.Step) {
        step("\(attempt)") { [self] member, done in
            make(attempt, on: member) { result in
                guard result == .stopped else { return done(result == .passed) }
                remedy(member) { _ in self.make(attempt, on: member) { done($0 == .passed) } }
            }
        }
    }

    // MARK: Before

    private func planMeeting() {
        for person in [subject, peer] {
            step("register \(person.name)") { [self] in register(person, on: $0, done: $1) }
        }
        step("open a conversation") { [self] member, done in
            create(.createDirect(peer: peer.user), on: member, done: done) { self.direct = $0 }
        }
        step("found a group") { [self] member, done in
            create(newGroup, on: member, done: done) { self.group = $0 }
        }
        for attempt in [Attempt.writeToPeer, .writeToGroup] {
            require(attempt) { [self] in reconnect(on: $0, done: $1) }
        }
        step("get an answer") { [self] member, done in
            world.call(member) { [self] node, answer in
                node.changes.submit(
                    .message(message(.beWrittenTo)), by: peer.identity, answer: answer)
            } done: { [self] outcome in
                guard case .sent(let sent)? = outcome.value else { return done(false) }
                seqToMark = sent.seq
                done(true)
            }
        }
    }

    private func register(_ person: Person, on member: SimulatedMember, done: @escaping Script.Done)
    {
        let request = Registration(
            username: person.name, password: Town.password, displayName: nil, deviceName: "first")
        // Only a sign-in tells whether a try without an answer made the account.
        world.call(member) { node, answer in
            node.registrations.register(request, answer: answer)
        } done: { [self] _ in
            signIn(person, on: member, done: done)
        }
    }

    private func create(
        _ request: ChangeRequest, on member: SimulatedMember, done: @escaping Script.Done,
        keep: @escaping @Sendable (ConversationID) -> Void
    ) {
        world.call(member) { [self] node, answer in
            node.changes.submit(request, by: subject.identity, answer: answer)
        } done: { outcome in
            guard case .conversation(let id, _)? = outcome.value else { return done(false) }
            keep(id)
            done(true)
        }
    }

    // MARK: While the restriction holds

    func planForbiddenAttempts() {
        step("try what is forbidden") { [self] _, done in
            checker.isInForce = true
            for afterMs in [0, 1_000] as [UInt64] {
                world.later(ms: afterMs) { [self] in tryOverSockets() }
            }
            for member in world.members {
                for attempt in Attempt.allCases.filter(restriction.forbids) {
                    make(attempt, on: member) { _ in }
                }
            }
            world.later(ms: SimulatedWorld.callTimeoutMs) { done(true) }
        }
    }

    /// Shows the checker all that was stored, before a late message may rightly get in.
    private func planReadingLogs() {
        for attempt in [Attempt.beReadInDirect, .beReadInGroup] {
            step("read a log") { [self] member, done in
                make(attempt, on: member) { done($0 != .unknown) }
            }
        }
        // A deletion takes the subject's marks away.
        guard restriction.endsDevice, !restriction.isDeletion else { return }
        step("read the marks") { [self] member, done in
            world.call(member) { [self] node, answer in
                node.routes.call(
                    ConversationCalls.listMarks, (direct, nil, 5), by: peer.identity, answer: answer
                )
            } done: { [self] outcome in
                guard let marks = outcome.value?.items else { return done(false) }
                if marks.contains(where: { $0.user == subject.user && $0.read == seqToMark }) {
                    checker.sawLateMark(on: member.number)
                }
                done(true)
            }
        }
    }

    // MARK: After

    private func planLifting() {
        let lift: Script.Step = { [self] member, done in
            checker.isInForce = false
            setRestriction(false, on: member) { [self] isLifted in
                if isLifted { reconnect(on: member, done: done) } else { done(false) }
            }
        }
        step("lift", lift)
        // A late or repeated frame may have brought the restriction back.
        for attempt in Attempt.allCases.filter(restriction.forbids) {
            require(attempt, remedy: lift)
        }
    }
}

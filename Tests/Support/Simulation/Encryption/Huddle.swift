import ChatModel
import ChatNode
import NodeFeatures
import Routing
import Session
import WireProtocol

/// Two people write in an encrypted group for as long as faults strike, while one of them adds and
/// removes a third. Each begins a key epoch when they are refused, so they race with each other and
/// with the changes of members.
// Confined to the thread that steps the scheduler.
final class Huddle: @unchecked Sendable {
    private static let messagesMax = 60

    private unowned let world: SimulatedWorld
    /// The owner, the other writer, and the one who comes and goes.
    private(set) var people: [Identity] = []
    private(set) var group = ConversationID(high: 0, low: 0)
    /// The seq of each message whose sender got an answer.
    private(set) var acknowledged: [ClientMessageID: EntrySequence] = [:]
    /// One for each person. The owner plays that of the third.
    private let scripts: [Script]
    /// The newest key epoch that each writer has seen.
    private var known: [UserID: KeyEpochRecord] = [:]
    private var messageCount = 0

    init(world: SimulatedWorld) {
        self.world = world
        scripts = (0..<3).map { _ in Script(world: world) }
    }

    /// Nil when all that was begun has ended.
    var currentStep: String? { scripts.lazy.compactMap(\.currentStep).first }

    func start() {
        let script = scripts[0]
        for (place, name) in ["host", "friend", "visitor"].enumerated() {
            script.register(name) { [self] in people.append($0) }
            // This waits while older programs run.
            script.add("set up encryption") { [self] member, done in
                world.call(member) { [self] in
                    $0.routes.call(
                        EncryptionCalls.addIdentity, KnownKeys.identity(version: 1),
                        by: people[place], answer: $1)
                } done: {
                    done($0.value != nil)
                }
            }
        }
        script.foundGroup("huddle") { [self] in
            people
        } keep: { [self] in
            group = $0
        }
        write(as: 0)
        script.add("begin a huddle") { [self] _, done in
            next()
            done(true)
        }
    }

    func abandon() { for script in scripts { script.abandon() } }

    private func next() {
        world.later(ms: world.around(ms: 12_000)) { [self] in
            guard world.isStormy, messageCount < Self.messagesMax else { return }
            for place in [0, 1] where scripts[place].currentStep == nil && !world.isDrawn(3) {
                write(as: place)
            }
            if scripts[2].currentStep == nil, world.isDrawn(2) { moveVisitor() }
            next()
        }
    }

    private func moveVisitor() {
        let request = ChangeRequest.changeMember(
            group, user: people[2].user, role: world.isDrawn(2) ? .member : nil)
        scripts[2].add("add or remove a visitor") { [self] member, done in
            world.call(member) { [self] in
                $0.changes.submit(request, by: people[0], answer: $1)
            } done: {
                done($0.value != nil)
            }
        }
    }

    // MARK: Writing

    private func write(as place: Int) {
        messageCount += 1
        let cid = world.messageID(ofRequest: world.nextRequestNumber())
        scripts[place].add("send an encrypted message") { [self] member, done in
            let writer = people[place]
            send(cid, by: writer, on: member) { [self] isSent in
                if isSent { return done(true) }
                renew(by: writer, on: member) { [self] in
                    send(cid, by: writer, on: member, done: done)
                }
            }
        }
    }

    private func send(
        _ cid: ClientMessageID, by writer: Identity, on member: SimulatedMember,
        done: @escaping Script.Done
    ) {
        guard let record = known[writer.user] else { return done(false) }
        let content = KnownKeys.content(under: KnownKeys.hash(record), cid: cid)
        world.call(member) { [self] in
            let request = MessageRequest.send(.conversation(group), cid: cid, content: content)
            $0.changes.submit(.message(request), by: writer, answer: $1)
        } done: { [self] outcome in
            if case .refused(let error)? = outcome.value, error.code == .staleKeyEpoch {
                world.marks.reach(.staleKeyEpoch)
            }
            guard case .sent(let sent)? = outcome.value else { return done(false) }
            acknowledged[cid] = sent.seq
            done(true)
        }
    }

    /// Loads the next key epochs. If there are none, it begins one.
    private func renew(
        by writer: Identity, on member: SimulatedMember, then next: @escaping @Sendable () -> Void
    ) {
        let after = known[writer.user]?.number ?? 0
        world.call(member) { [self] in
            $0.routes.call(
                EncryptionCalls.listKeyEpochs, (group, UInt64(after)), by: writer, answer: $1)
        } done: { [self] outcome in
            guard let page = outcome.value else { return next() }
            guard let newest = page.keyEpochs.last else {
                return begin(by: writer, on: member, then: next)
            }
            known[writer.user] = KeyEpochRecord(newest.record)
            next()
        }
    }

    private func begin(
        by writer: Identity, on member: SimulatedMember, then next: @escaping @Sendable () -> Void
    ) {
        world.call(member) { [self] in
            $0.conversations.conversation(group, for: writer, answer: $1)
        } done: { [self] outcome in
            guard let members = outcome.value?.members else { return next() }
            let identity = KnownKeys.identity(version: 1).identity
            let new = KnownKeys.keyEpoch(
                after: known[writer.user], in: group, by: writer.user,
                for: members.map { UserIdentity(user: $0.user, identity: identity) })
            world.call(member) { [self] in
                $0.routes.call(EncryptionCalls.beginKeyEpoch, (group, new), by: writer, answer: $1)
            } done: { [self] outcome in
                if case .answer(.success) = outcome {
                    known[writer.user] = KeyEpochRecord(new.record)
                }
                next()
            }
        }
    }
}

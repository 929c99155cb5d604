import ChatModel
import Session

// Sessions, and what the subject tries over those that were open before the restriction.
extension Episode {
    func signIn(_ person: Person, on member: SimulatedMember, done: @escaping Script.Done) {
        world.call(member) { node, answer in
            node.signIns.signIn(person.signIn, answer: answer)
        } done: { [self] outcome in
            guard let signedIn = outcome.value else { return done(false) }
            person.device = Town.Device(signedIn)
            connect(person)
            done(true)
        }
    }

    /// Clock jumps end tokens, and crashes end presence.
    func reconnect(on member: SimulatedMember, done: @escaping Script.Done) {
        peer.hangUp()
        signIn(peer, on: member) { [self] isIn in
            guard isIn, !checker.forbids(.signIn) else { return done(isIn) }
            subject.hangUp()
            signIn(subject, on: member, done: done)
        }
    }

    /// Opens a socket to each node that has none of this person.
    func connect(_ person: Person) {
        guard let token = person.device?.token else { return }
        person.sockets.removeAll { !$0.isOpen }
        let others = world.serving.filter { member in
            !person.sockets.contains { $0.member === member }
        }
        let isSubject = person === subject
        person.sockets += others.compactMap { member in
            PlainSocket(to: member, token: token) { [weak self, node = member.number] frame in
                if isSubject { self?.received(frame, from: node) }
            }
        }
    }

    func tryOverSockets() {
        for socket in subject.sockets where socket.isOpen {
            socket.transmit(.message(message(.writeToPeer)))
            socket.transmit(.watch(conversations: [], users: [peer.user]))
            guard restriction.closesAccount else { continue }
            world.marks.reach(.socketOutlivedAccount)
            socket.transmit(.message(message(.writeToGroup)))
            socket.transmit(.pull(group, .newest, limit: nil))
            socket.transmit(.search(Self.query))
        }
    }

    /// Only ``tryOverSockets()`` asks for pages, hits and presence.
    private func received(_ frame: ServerFrame, from node: UInt16) {
        switch frame {
        case .sent(let sent): checker.saw(sent.cid, on: node)
        case .page: checker.passed(.read, on: node)
        case .results: checker.passed(.search, on: node)
        case .presence(let view) where view.isRevealing: checker.passed(.seePeer, on: node)
        default: break
        }
    }
}

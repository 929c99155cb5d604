import ChatModel
import ChatNode
import NodeFeatures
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
            guard isIn, !checker.forbids(.useToken) else { return done(isIn) }
            subject.hangUp()
            signIn(subject, on: member, done: done)
        }
    }

    /// Opens a socket to each node and each relay that has none of this person.
    func connect(_ person: Person) {
        guard let token = person.device?.token else { return }
        person.sockets.removeAll { !$0.isOpen }
        let isSubject = person === subject
        func open(to member: SimulatedMember, through relay: SimulatedRelay?) {
            if person.sockets.contains(where: { $0.member === member && $0.relay === relay }) {
                return
            }
            let socket = PlainSocket(to: member, through: relay, token: token) {
                [weak self, node = member.number] frame in
                if isSubject { self?.received(frame, from: node) }
            }
            if let socket { person.sockets.append(socket) }
        }
        for member in world.serving { open(to: member, through: nil) }
        for relay in world.relays {
            if let member = relay.upstream { open(to: member, through: relay) }
        }
    }

    func tryOverSockets() {
        for socket in subject.sockets where socket.isOpen {
            socket.transmit(.message(message(.writeToPeer)))
            socket.transmit(.watch(conversations: [], users: [peer.user]))
            guard restriction.endsDevice else { continue }
            if restriction.closesAccount {
                world.marks.reach(.socketOutlivedAccount)
            } else {
                world.marks.reach(
                    socket.relay == nil ? .socketOutlivedDevice : .relaySocketOutlivedDevice)
            }
            socket.transmit(
                .mark([MarkRequest(conversation: direct, delivered: nil, read: seqToMark)]))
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

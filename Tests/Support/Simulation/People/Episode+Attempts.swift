import ChatModel
import ChatNode
import NodeFeatures
import Routing
import Session
import WireProtocol

// Each attempt as a call. Reads carry the identity of a socket, which was let in earlier.
extension Episode {
    enum AttemptResult {
        case passed
        /// Refused, or answered without what was looked for.
        case stopped
        case unknown
    }

    /// Finds every message of an episode.
    static let query = SearchQuery(text: "willow", limit: SearchQuery.limitMax)

    var newGroup: ChangeRequest { .createGroup(members: [peer.user], title: "two", cid: nil) }

    /// A new message, of which the checker is told.
    func message(_ attempt: Attempt) -> MessageRequest {
        let cid = world.messageID(ofRequest: world.nextRequestNumber())
        checker.sends(cid, as: attempt)
        let target = SendTarget.conversation(attempt == .writeToGroup ? group : direct)
        return .send(target, cid: cid, content: MessageContent(text: Self.query.text))
    }

    func make(
        _ attempt: Attempt, on member: SimulatedMember,
        done: @escaping @Sendable (AttemptResult) -> Void
    ) {
        world.call(member) { [self] node, answer in
            ask(node, member.number, attempt, answer: answer)
        } done: { [self] (outcome: SimulatedWorld.Outcome<Bool>) in
            switch outcome {
            case .answer(.success(true)):
                checker.passed(attempt, on: member.number)
                done(.passed)
            case .answer(.success(false)): done(.stopped)
            case .answer(.failure(let error)):
                done(
                    [.unauthenticated, .permissionDenied].contains(error.code) ? .stopped : .unknown
                )
            case .unreachable, .silence: done(.unknown)
            }
        }
    }

    /// Answers whether the attempt passed.
    private func ask(
        _ node: ChatNode, _ number: UInt16, _ attempt: Attempt, answer: @escaping Answer<Bool>
    ) {
        func passes<Value>(if test: @escaping @Sendable (Value) -> Bool = { (_: Value) in true })
            -> Answer<Value>
        {
            { answer($0.map(test)) }
        }
        let (own, other) = (subject.identity, peer.identity)
        let token = AuthProof.token(subject.device?.token ?? "")
        let stored: Answer<CommandResult> = { result in
            if case .success(.refused(let error)) = result { return answer(.failure(error)) }
            answer(result.map { _ in true })
        }
        let seen: Answer<[PresenceView]> = passes { $0.contains(where: \.isRevealing) }
        switch attempt {
        case .signIn: node.signIns.signIn(subject.signIn, answer: passes())
        case .useToken: node.signIns.authenticate(token, reading: nil, answer: passes())
        case .writeToPeer, .writeToGroup:
            let request = ChangeRequest.message(message(attempt))
            node.signIns.authenticate(token, reading: .slots([])) { result in
                guard case .success(let identity) = result else {
                    return answer(result.map { _ in false })
                }
                node.changes.submit(request, by: identity, answer: stored)
            }
        case .read:
            node.conversations.page(direct, .newest, limit: 5, for: own, answer: passes())
        case .search:
            node.searches.search(Self.query, for: own, answer: passes { !$0.hits.isEmpty })
        case .seePeer:
            node.routes.call(ProfileCalls.getPresence, [other.user], by: own, answer: seen)
        case .findPeer:
            node.routes.call(
                ProfileCalls.findUsers, .matching(Listing(query: peer.name)), by: own,
                answer: passes { $0.items.contains { $0.id == other.user } })
        case .addPeer: node.changes.submit(newGroup, by: own, answer: stored)
        case .beSeen:
            node.routes.call(ProfileCalls.getPresence, [own.user], by: other, answer: seen)
        case .beWrittenTo:
            node.changes.submit(.message(message(attempt)), by: other, answer: stored)
        case .beMember:
            node.routes.call(
                ConversationCalls.listMembers, (group, nil, 5), by: other,
                answer: passes { $0.items.contains { $0.user == own.user } })
        case .beReadInDirect, .beReadInGroup:
            node.conversations.page(
                attempt == .beReadInGroup ? group : direct, .newest, limit: 200, for: other,
                answer: passes { [self] in showsSubject($0, on: number) })
        case .beSearched:
            node.searches.search(
                Self.query, for: other,
                answer: passes { $0.hits.contains { $0.entry.from == own.user } })
        }
    }

    /// Whether a page has any of the subject's words. The checker sees all of its messages.
    private func showsSubject(_ page: PageView, on node: UInt16) -> Bool {
        for cid in page.entries.compactMap(\.cid) { checker.saw(cid, on: node) }
        return page.entries.contains { entry in
            guard case .message(let message) = entry.body else { return false }
            return entry.from == subject.user && !message.content.text.isEmpty
        }
    }
}

extension PresenceView {
    /// Whether it says more than a stranger is told.
    var isRevealing: Bool { state != .offline || lastSeenMs != nil }
}

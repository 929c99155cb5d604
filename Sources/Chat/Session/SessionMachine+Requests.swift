import ChatModel
import FanOut

/// What a client asks for, and what becomes of it. Resume, pings and marks have their own files.
extension SessionMachine {
    mutating func handle(_ body: ClientFrameBody, id: String?) {
        if case .auth(let proof, let resume) = body {
            handleAuth(proof, resume, id: id)
            return
        }
        guard let identity else {
            waitForSignIn(body, id: id)
            return
        }
        showPresence()
        switch body {
        case .auth: break
        case .message(let request): submit(request, id: id, identity)
        case .mark(let marks): handleMarks(marks, id: id)
        case .typing(let conversation, let thread):
            tell(.typing(conversation, identity, thread: thread))
            if id != nil { send(.done, id: id) }
        case .pull(let conversation, let anchor, let limit):
            handlePull(conversation, anchor, limit, id: id, identity)
        case .search(let query): handleSearch(query, id: id, identity)
        case .watch(let conversations, let users):
            handleWatch(conversations, users, id: id, identity)
        case .unwatch(let conversations, let users):
            guard fitsWatch(conversations, users, id: id) else { return }
            tell(.unwatch(conversations: conversations, users: users))
            // Nobody waits for it without an id, and the answer to a watch usually follows.
            if id != nil { return send(.done, id: id) }
            sendLater(SharedEvent(.frame(.done)), within: bounds.deferredTypingMs)
        case .activity(let isActive):
            self.isActive = isActive
            presenceMs = moment.nowMs
            tell(.refreshPresence(isActive: isActive))
            if id != nil { send(.done, id: id) }
        case .ping: handlePing(id: id)
        }
    }

    /// A sign of life goes to the presence store, not with every frame.
    private mutating func showPresence() {
        guard moment.nowMs >= presenceMs &+ bounds.presenceMs else { return }
        presenceMs = moment.nowMs
        tell(.refreshPresence(isActive: isActive))
    }

    /// True when one more request may wait for the node; refuses it otherwise.
    mutating func admitsRequest(id: String?, isRead: Bool = false) -> Bool {
        let waiting = asked.count + heldAnswers.count + waitingReads.count + waitingPings.count
        let hasRoom = !isRead || waitingReads.count < bounds.waitingReads
        if waiting < bounds.outstanding, hasRoom { return true }
        refuse(id, .rateLimited, "\(waiting) requests wait already", retryAfterMs: 1_000)
        return false
    }

    // MARK: Sends, edits, erasures

    private mutating func submit(_ request: MessageRequest, id: String?, _ identity: Identity) {
        let conversation = request.conversation
        if case .send = request.change, let conversation { flushMarks(of: conversation) }
        guard admitsRequest(id: id) else { return }
        ask(
            .submit(.message(request), identity),
            .submit(Submission(id: id, cid: request.cid, conversation: conversation)))
    }

    mutating func handleSubmitResult(
        _ answer: SessionAnswer, _ submission: Submission, _ token: QuestionToken
    ) {
        if submissions[submission.cid] == token { submissions[submission.cid] = nil }
        switch answer {
        case .result(.sent(let sent)): answerInOrder(sent, id: submission.id)
        case .result(.done), .result(.conversation): send(.done, id: submission.id)
        case .result(.refused(let error)), .failure(let error):
            send(.error(error), id: submission.id)
        default: refuse(submission.id, .internal, "the node's answer does not fit the request")
        }
    }

    // MARK: Pulls and searches

    private mutating func handlePull(
        _ conversation: ConversationID, _ anchor: PageAnchor, _ limit: Int?, id: String?,
        _ identity: Identity
    ) {
        let limit = limit ?? facts.limits.pageDefault
        guard admitsRequest(id: id, isRead: true) else { return }
        waitingReads.append(
            WaitingRead(
                question: .page(conversation, anchor, limit: limit, identity),
                purpose: .pull(id: id, anchor)))
    }

    private mutating func handleSearch(_ query: SearchQuery, id: String?, _ identity: Identity) {
        guard admitsRequest(id: id, isRead: true) else { return }
        waitingReads.append(
            WaitingRead(
                question: .search(query, identity), purpose: .search(id: id, query)))
    }

    /// Pages and results are the large answers: a few are made at a time, and only while the
    /// socket drains.
    mutating func pumpReads() {
        while readsInFlight < bounds.readsInFlight, !dropsEphemeral, let read = waitingReads.first {
            waitingReads.removeFirst()
            readsInFlight += 1
            ask(read.question, read.purpose)
        }
    }

    mutating func handlePage(_ answer: SessionAnswer, id: String?, _ anchor: PageAnchor) {
        readsInFlight -= 1
        switch answer {
        case .page(let page):
            let page = page.cut(toBytes: bounds.pageBytes, anchor: anchor)
            send(.page(page), id: id, bytes: page.entries.reduce(0) { $0 + WireSize.of($1) })
        case .failure(let error): send(.error(error), id: id)
        default: refuse(id, .internal, "the node's answer does not fit the request")
        }
    }

    mutating func handleSearchResults(_ answer: SessionAnswer, id: String?, _ query: SearchQuery) {
        readsInFlight -= 1
        switch answer {
        case .results(let results):
            let fitting = results.hitsFitting(bytes: bounds.pageBytes)
            // Only the node can say where the rest of a shorter answer begins: it is asked again.
            if let identity, fitting < min(results.hits.count, query.limit ?? .max) {
                var shorter = query
                shorter.limit = fitting
                let again = WaitingRead(
                    question: .search(shorter, identity), purpose: .search(id: id, shorter))
                waitingReads.insert(again, at: 0)
                return
            }
            send(.results(results), id: id, bytes: results.estimatedBytes)
        case .failure(let error): send(.error(error), id: id)
        default: refuse(id, .internal, "the node's answer does not fit the request")
        }
    }

    // MARK: Watching

    private mutating func fitsWatch(
        _ conversations: [ConversationID], _ users: [UserID], id: String?
    ) -> Bool {
        if conversations.count <= bounds.watchedConversations, users.count <= bounds.watchedUsers {
            return true
        }
        refuse(
            id, .invalidArgument,
            "a watch names at most \(bounds.watchedConversations) conversations and "
                + "\(bounds.watchedUsers) users")
        return false
    }

    private mutating func handleWatch(
        _ conversations: [ConversationID], _ users: [UserID], id: String?, _ identity: Identity
    ) {
        guard fitsWatch(conversations, users, id: id), admitsRequest(id: id) else { return }
        watchesInFlight += 1
        ask(.watch(conversations: conversations, users: users, identity), .watch(id: id))
    }

    /// `done`, one presence of each, then the changes that overtook the answer.
    mutating func handlePresence(_ answer: SessionAnswer, id: String?) {
        watchesInFlight -= 1
        switch answer {
        case .presence(let views):
            send(.done, id: id)
            for view in views { send(.presence(view)) }
        case .failure(let error): send(.error(error), id: id)
        default: refuse(id, .internal, "the node's answer does not fit the request")
        }
        guard watchesInFlight == 0 else { return }
        let held = heldPresence
        heldPresence = []
        for event in held { sendShared(event) }
    }
}

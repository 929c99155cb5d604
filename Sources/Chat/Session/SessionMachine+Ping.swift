import ChatModel

/// The promise of `pong`: every change up to its feed position was said on this socket before.
extension SessionMachine {
    mutating func handlePing(id: String?) {
        guard let identity else { return }
        presenceMs = moment.nowMs
        tell(.refreshPresence(isActive: isActive))
        // Until the resume is done, the promise holds for what the client came with.
        guard stage == .live else {
            send(.pong(serverTimeMs: moment.wallMs, position: reconciled), id: id)
            return
        }
        guard admitsRequest(id: id) else { return }
        repeatMissedProfiles()
        waitingPings.append(id)
        guard !isReconciling else { return }
        isReconciling = true
        if hasMissed { reconcile(identity) } else { ask(.feedPosition, .position) }
    }

    /// The node's position has come behind the events up to it.
    mutating func handlePosition(_ answer: SessionAnswer) {
        if hasMissed, let identity { return reconcile(identity) }
        if case .feedPosition(let position) = answer { reconciled = position }
        answerPings()
    }

    /// What is missed from now on may be newer than the answer.
    private mutating func reconcile(_ identity: Identity) {
        hasMissed = false
        ask(.changes(since: reconciled, after: nil, identity), .reconcile(nil))
    }

    /// Says what this socket was not told of the changes, then goes on or answers.
    mutating func handleReconciliation(_ answer: SessionAnswer, _ first: FeedPosition?) {
        guard let identity, case .changes(let changes) = answer else {
            if case .failure(let error) = answer, error.code == .unauthenticated {
                // Fan-out may have lost the news that this device was signed out.
                return close(.deviceRevoked)
            }
            if case .failure(.accountClosed) = answer { return close(.accountDisabled) }
            // The client hears the position that holds, and the next ping tries again.
            hasMissed = true
            return answerPings()
        }
        for view in changes.changed {
            if !view.hasLeft { streams[view.conversation].hasLeft = false }
            announce(view.conversation, view.head)
            learnMarks(of: view, isSending: true)
            if view.hasLeft { streams[view.conversation].hasLeft = true }
        }
        // The next ping asks again for what a shard that is down could not say.
        if changes.isPartial { hasMissed = true }
        let position = changes.isPartial ? reconciled : first ?? changes.position
        guard changes.isComplete else {
            return ask(
                .changes(since: reconciled, after: changes.last, identity), .reconcile(position))
        }
        reconciled = position
        answerPings()
    }

    /// Collapsed entries are behind the position too: they are said before it is.
    private mutating func answerPings() {
        isReconciling = false
        announceAllGaps()
        let ids = waitingPings
        waitingPings = []
        for id in ids { send(.pong(serverTimeMs: moment.wallMs, position: reconciled), id: id) }
    }

    /// Remembers marks and own settings of a listed conversation; when sending, says what is news.
    mutating func learnMarks(of view: ChangedView, isSending: Bool) {
        guard let identity else { return }
        let own = MarkView(user: identity.user, delivered: view.delivered, read: view.read)
        for mark in [own] + view.marks where knownMarks.learn(view.conversation, mark) {
            if isSending { send(.mark(view.conversation, mark)) }
        }
        if let settings = view.own, learn(settings, in: view.conversation), isSending {
            send(.mine(view.conversation, settings))
        }
    }

    /// Whether own settings are news to the client.
    mutating func learn(_ own: OwnSettings, in conversation: ConversationID) -> Bool {
        guard own.revision > streams[conversation].ownRevision else { return false }
        streams[conversation].ownRevision = own.revision
        return true
    }
}

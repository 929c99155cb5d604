import ChatModel
import FanOut

/// What leaves the session, and how much of it the socket bears.
extension SessionMachine {
    /// True above the mark where frames without lasting worth are dropped.
    var dropsEphemeral: Bool {
        unsentEstimate > facts.limits.ephemeralBacklogBytes || moment.isSqueezed
    }

    /// True above the mark where a conversation's entries become one gap.
    var isCollapsing: Bool {
        unsentEstimate > facts.limits.collapseBacklogBytes || moment.isSqueezed
    }

    /// True when the reader is too slow to be kept.
    var isStalled: Bool {
        moment.unsentBytes >= facts.limits.closeBacklogBytes
            || moment.unsentBytes > 0
                && moment.nowMs >= moment.progressMs &+ facts.limits.stalledMs
    }

    /// True when something waits for the backlog to fall.
    var waitsForRoom: Bool {
        gaps.hasCollapsed || !waitingReads.isEmpty || (resume?.waitsForRoom ?? false)
    }

    mutating func send(_ frame: ServerFrame, id: String? = nil, bytes: Int = WireSize.small) {
        guard stage != .closed else { return }
        sendDeferred()
        unsentEstimate += bytes
        actions.append(.send(frame, id: id))
    }

    mutating func sendShared(_ event: SharedEvent) {
        guard stage != .closed else { return }
        sendDeferred()
        unsentEstimate += WireSize.of(event.body)
        actions.append(.sendShared(event))
    }

    mutating func refuse(
        _ id: String?, _ code: ErrorCode, _ detail: String, retryAfterMs: Milliseconds? = nil
    ) {
        send(.error(ServiceError(code, detail, retryAfterMs: retryAfterMs)), id: id)
    }

    mutating func ask(_ question: SessionQuestion, _ purpose: Asked) {
        let token = QuestionToken(rawValue: nextToken)
        nextToken &+= 1
        asked[token] = purpose
        actions.append(.ask(question, token))
        if case .submit(let submission) = purpose, submissions[submission.cid] == nil {
            submissions[submission.cid] = token
        }
    }

    mutating func tell(_ notice: SessionNotice) {
        actions.append(.tell(notice))
    }

    /// Says `closing`, leaves the node, closes.
    mutating func close(_ code: CloseCode, waitMs: Milliseconds = 0) {
        guard stage != .closed else { return }
        if code.isResumable { flushMarks() }
        send(.closing(code, waitMs: waitMs))
        if identity != nil { tell(.detach(isClean: !code.isResumable)) }
        actions.append(.close(code, waitMs: waitMs))
        end()
    }

    /// Forgets everything; only the actions already collected remain.
    mutating func end() {
        (stage, heldBytes) = (.closed, 0)
        asked = [:]
        submissions = [:]
        streams.removeAll()
        knownMarks.removeAll()
        gaps = PendingGaps()
        heldAnswers = []
        deferred = Deferred()
        resume = nil
        markRequests = []
        markIDs = []
        markBatches = [:]
        waitingReads = []
        heldPresence = []
        waitingPings = []
    }

    /// One frame out of the client's allowance; refuses the frame when it is used up.
    mutating func admitsFrame(id: String?) -> Bool {
        guard facts.limits.isRateLimited else { return true }
        bucket = bucket.refilled(at: moment.nowMs)
        guard let waitMs = bucket.waitMs else {
            bucket.spend(1)
            if bucket.isOverHalfFull { refusedFrames = 0 }
            return true
        }
        refusedFrames += 1
        if refusedFrames > bounds.refusedFrames {
            close(.rateLimited, waitMs: 10_000)
        } else {
            refuse(id, .rateLimited, "too many frames", retryAfterMs: waitMs)
        }
        return false
    }
}

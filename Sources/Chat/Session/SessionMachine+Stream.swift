import ChatModel
import FanOut

/// What fan-out delivers, put into each conversation's stream.
extension SessionMachine {
    mutating func deliver(_ event: SharedEvent) {
        // Nearly all events are entries, and each look into the body copies it.
        if stage == .live, let user = identity?.user, case .frame(.entry(let entry)) = event.body {
            return deliver(entry, event, to: user)
        }
        switch event.body {
        case .deviceRevoked(let device):
            if identity?.device == device { close(.deviceRevoked) }
            return
        case .accountDisabled(let user):
            if identity?.user == user { close(.accountDisabled) }
            return
        case .closed(let code):
            if code == .rateLimited {
                let most = HubLimits().endpointsPerUser
                let detail = "an account may have \(most) sockets at one node: close another first"
                let error = ServiceError(.rateLimited, detail, retryAfterMs: bounds.crowdedMs)
                send(.error(error), id: resume?.isReadySent == true ? nil : resume?.authID)
            }
            close(code, waitMs: code.isResumable ? bounds.crowdedMs : 0)
            return
        case .missed:
            hasMissed = true
            return
        case .listed(let conversation, let head): return deliverListing(conversation, head)
        case .frame(.user) where stage == .resuming || dropsEphemeral:
            missedProfilesMs = missedProfilesMs ?? moment.wallMs
            return
        default: break
        }
        if case .none = identity { return }
        if stage == .resuming {
            hold(event)
            return
        }
        guard stage == .live else { return }
        switch event.body {
        case .frame(.gap(let conversation, let head)): deliver(head, of: conversation, event)
        case .frame(.mark(let conversation, let mark)): deliver(mark, in: conversation, event)
        case .marks(let conversation, let marks): deliver(marks, in: conversation, event)
        case .typingInGroup:
            if !dropsEphemeral { sendLater(event, within: bounds.deferredTypingMs) }
        case .frame(.mine(let conversation, let own)):
            if isCollapsing {
                hasMissed = true
            } else if learn(own, in: conversation) {
                sendShared(event)
            }
        case .frame(.typing), .frame(.user), .frame(.relation):
            if !dropsEphemeral { sendShared(event) }
        case .frame(.signal(let signal)):
            let isMeant = signal.toDevice == nil || signal.toDevice == identity?.device
            if isMeant, !dropsEphemeral { sendShared(event) }
        case .frame(.presence):
            if watchesInFlight > 0, heldPresence.count < bounds.heldPresence {
                heldPresence.append(event)
            } else if !dropsEphemeral {
                sendShared(event)
            }
        case .frame, .deviceRevoked, .accountDisabled, .closed, .listed, .missed: break
        }
    }

    /// During a resume durable events wait; what finds no room becomes a gap.
    private mutating func hold(_ event: SharedEvent) {
        switch event.body {
        case .frame(.entry(let entry)):
            let isOverflowing = gaps[entry.conversation].map { $0.dueMs == nil } ?? false
            if !isOverflowing, resume?.hold(event, max: bounds.heldEvents) == true { return }
            collapse(entry.conversation, entry.seq)
        case .frame(.gap(let conversation, let head)): collapse(conversation, head)
        case .frame(.mark), .marks, .frame(.mine):
            if resume?.hold(event, max: bounds.heldEvents) != true { hasMissed = true }
        case .frame, .typingInGroup, .deviceRevoked, .accountDisabled, .closed, .listed, .missed:
            break
        }
    }

    private mutating func deliver(_ entry: Entry, _ event: SharedEvent, to user: UserID) {
        let conversation = entry.conversation
        var stream = streams[conversation]
        guard entry.seq > stream.streamed else { return }
        let ownChange = Self.ownMembership(entry, user)
        if stream.hasLeft {
            guard ownChange == .joined else {
                // Former members hear no entries: the one of their return became a gap.
                hasMissed = true
                return
            }
            stream.hasLeft = false
            stream.announced = max(stream.announced, entry.seq &- 1)
            streams[conversation] = stream
        }
        if isCollapsing {
            collapse(conversation, entry.seq)
        } else {
            // A newcomer reads from the entry that made them a member: nothing is missing before.
            if ownChange != .joined || stream.announced != 0 {
                closeHole(conversation, below: entry.seq)
            }
            if let index = heldAnswers.firstIndex(where: {
                $0.sent.conversation == conversation && $0.sent.seq == entry.seq
            }) {
                let held = heldAnswers.remove(at: index)
                send(.sent(held.sent), id: held.id)
            } else if let submission = takeSubmission(of: entry, by: user) {
                send(.sent(Self.sent(for: entry, submission.cid)), id: submission.id)
            } else {
                sendShared(event)
            }
            advance(conversation, to: entry.seq)
        }
        if ownChange == .left || ownChange == .removed { leave(conversation) }
        releaseAnswers(in: conversation)
    }

    /// Whoever hears of a head alone is a member, also after having left.
    private mutating func deliver(
        _ head: EntrySequence, of conversation: ConversationID, _ event: SharedEvent
    ) {
        streams[conversation].hasLeft = false
        guard head > streams[conversation].announced else { return }
        guard !isCollapsing else { return collapse(conversation, head) }
        streams[conversation].announced = head
        sendShared(event)
        releaseAnswers(in: conversation)
    }

    /// What came is not streamed: its conversation's news wait as one gap.
    private mutating func collapse(_ conversation: ConversationID, _ head: EntrySequence) {
        guard hasRoomForGap() else { return }
        gaps.raise(conversation, to: head, dueMs: nil)
    }

    /// Makes room by saying what waits. Before `ready` nothing can be said: then the news are
    /// dropped, and the next ping's reconciliation finds them.
    private mutating func hasRoomForGap() -> Bool {
        if gaps.count < bounds.gaps { return true }
        guard stage == .live else {
            hasMissed = true
            return false
        }
        announceAllGaps()
        return true
    }

    /// A list hears of a conversation later than its members' sockets, so a socket that opened in
    /// between knows nothing of it. If the entries do not come soon, they are announced.
    private mutating func deliverListing(_ conversation: ConversationID, _ head: EntrySequence) {
        hasMissed = true
        let stream = streams[conversation]
        guard head > stream.announced, !stream.hasLeft else { return }
        if let waiting = gaps[conversation], waiting.head >= head { return }
        guard hasRoomForGap() else { return }
        gaps.raise(conversation, to: head, dueMs: moment.nowMs &+ bounds.reorderMs)
    }

    private static func ownMembership(_ entry: Entry, _ user: UserID) -> MembershipChange? {
        guard case .membership(let member, let change, _) = entry.body, member == user else {
            return nil
        }
        return change
    }

    private mutating func leave(_ conversation: ConversationID) {
        streams[conversation].hasLeft = true
        guard let gap = gaps[conversation], gap.head <= streams[conversation].announced else {
            return
        }
        gaps.remove(conversation)
    }

    // MARK: Gaps

    /// Rule 2: what lies between the announced and the next entry is said to be missing.
    private mutating func closeHole(_ conversation: ConversationID, below seq: EntrySequence) {
        guard seq > 1, seq - 1 > streams[conversation].announced else { return }
        announce(conversation, seq - 1)
    }

    /// Says a gap, unless the client knows of the head already.
    mutating func announce(_ conversation: ConversationID, _ head: EntrySequence) {
        var stream = streams[conversation]
        guard head > stream.announced else { return }
        stream.announced = head
        streams[conversation] = stream
        send(.gap(conversation, head: head))
    }

    mutating func advance(_ conversation: ConversationID, to seq: EntrySequence) {
        var stream = streams[conversation]
        stream.streamed = max(stream.streamed, seq)
        stream.announced = max(stream.announced, seq)
        streams[conversation] = stream
    }

    mutating func flushDueGaps() {
        guard stage == .live, let due = gaps.earliestDueMs, moment.nowMs >= due else { return }
        let now = moment.nowMs
        for gap in gaps.take(where: { $0.dueMs.map { now >= $0 } ?? false }) {
            announce(gap.conversation, gap.head)
        }
    }

    /// Before a pong, and when the table is full, whatever the backlog: gaps are small.
    mutating func announceAllGaps() {
        for gap in gaps.take(where: { _ in true }) { announce(gap.conversation, gap.head) }
    }

    // MARK: Answers in the stream

    /// Finds the waiting request that this entry fulfils, and closes it.
    private mutating func takeSubmission(of entry: Entry, by user: UserID) -> Submission? {
        guard entry.from == user, let cid = entry.cid, let token = submissions[cid],
            case .submit(let submission) = asked[token],
            submission.conversation == nil || submission.conversation == entry.conversation
        else { return nil }
        submissions[cid] = nil
        asked[token] = .answeredSubmit
        return submission
    }

    private static func sent(for entry: Entry, _ cid: ClientMessageID) -> Sent {
        Sent(
            conversation: entry.conversation, seq: entry.seq, m: entry.m, atMs: entry.atMs,
            cid: cid, isDuplicate: false)
    }

    /// Sends an answer at its place in the stream: at once when it is next, in the place of its
    /// own entry when that has still to come, after `reorderMs` behind a gap when it never comes.
    mutating func answerInOrder(_ sent: Sent, id: String?) {
        guard !sent.isDuplicate else {
            send(.sent(sent), id: id)
            return
        }
        let stream = streams[sent.conversation]
        if stage == .live, sent.seq <= stream.streamed {
            // Its entry was lost by fan-out and the stream has passed it behind a gap: the client
            // must not count it for contiguity, and that is what `duplicate` says.
            var late = sent
            late.isDuplicate = true
            send(.sent(late), id: id)
            return
        }
        let collapsed = gaps[sent.conversation].map { $0.dueMs == nil } ?? false
        if stage == .live, sent.seq <= stream.announced &+ 1 || collapsed {
            sendAnswer(sent, id: id)
            releaseAnswers(in: sent.conversation)
            return
        }
        let due = moment.nowMs &+ bounds.reorderMs
        heldAnswers.append(HeldAnswer(sent: sent, id: id, dueMs: due))
    }

    private mutating func sendAnswer(_ sent: Sent, id: String?) {
        closeHole(sent.conversation, below: sent.seq)
        send(.sent(sent), id: id)
        advance(sent.conversation, to: sent.seq)
    }

    /// Answers that have become next in their conversation go out.
    private mutating func releaseAnswers(in conversation: ConversationID) {
        while let index = heldAnswers.firstIndex(where: {
            $0.sent.conversation == conversation
                && $0.sent.seq <= streams[conversation].announced &+ 1
        }) {
            let held = heldAnswers.remove(at: index)
            answerInOrder(held.sent, id: held.id)
        }
    }

    /// After a resume: each held answer takes its place.
    mutating func releaseAllAnswers() {
        let held = heldAnswers
        heldAnswers = []
        for answer in held.sorted(by: { $0.sent.seq < $1.sent.seq }) {
            answerInOrder(answer.sent, id: answer.id)
        }
    }

    mutating func flushDueAnswers() {
        guard stage == .live, !heldAnswers.isEmpty else { return }
        let now = moment.nowMs
        let due = heldAnswers.filter { now >= $0.dueMs }
        guard !due.isEmpty else { return }
        heldAnswers.removeAll { now >= $0.dueMs }
        for answer in due.sorted(by: { $0.sent.seq < $1.sent.seq }) {
            let stream = streams[answer.sent.conversation]
            if answer.sent.seq <= stream.streamed {
                answerInOrder(answer.sent, id: answer.id)
            } else {
                sendAnswer(answer.sent, id: answer.id)
            }
        }
    }
}

internal import ChatModel
internal import Platform

extension ClientCore {
    /// A frame from the server. `id` is that of the frame it answers.
    mutating func received(_ frame: ServerFrame, id: String?) -> [Action] {
        heardSinceHeartbeat = true
        watchdog?.heard(isAnswer: phase == .live && id != nil)
        switch (phase, frame) {
        case (.opening, .hello(let hello)): return greet(hello)
        case (.proving, .ready(let ready)): return letIn(ready)
        case (.proving, .error(let error)): return refused(error)
        case (_, .closing(_, let waitMs)):
            announcedWait = .milliseconds(Int64(clamping: min(waitMs, 600_000)))
            return []
        case (.live, _): return live(frame, id: id)
        default: return []
        }
    }

    private mutating func greet(_ hello: Hello) -> [Action] {
        guard hello.version == 1 else {
            return stop(ServiceError(.invalidArgument, "the server speaks another version"))
                + [.close(isClean: true)]
        }
        phase = .proving
        serverTimeMs = hello.serverTimeMs
        heartbeat = .seconds(Int64(clamping: max(1, min(hello.heartbeatSeconds, 3_600))))
        var resume: Resume?
        if let serverEpoch {
            let recent = followed.sorted {
                ($1.value.touched, $1.key) < ($0.value.touched, $0.key)
            }
            for (index, item) in recent.enumerated() {
                followed[item.key]?.isResumed = index < options.haveMax
            }
            let have = recent.prefix(options.haveMax).map {
                HaveMark(conversation: $0.key, seq: $0.value.seq)
            }
            resume = Resume(epoch: serverEpoch, position: position, have: have)
        }
        return [ask(.auth(.token(token), resume: resume), .auth)]
    }

    private mutating func refused(_ error: ServiceError) -> [Action] {
        switch error.code {
        case .unavailable, .internal, .noQuorum, .rateLimited:
            announcedWait = .milliseconds(Int64(clamping: min(error.retryAfterMs ?? 0, 600_000)))
            return [.close(isClean: true)]
                + socketLost(reason: error.detail, closeCode: nil)
        default:
            return stop(error) + [.close(isClean: true)]
        }
    }

    private mutating func letIn(_ ready: Ready) -> [Action] {
        phase = .live
        // `ready` has answered the only question of this socket.
        questions = [:]
        backoff.reset()
        failedOpens = 0
        heardSinceHeartbeat = true
        silentHeartbeats = 0
        var actions: [Action] = [.emit(.connected(user: ready.user, epoch: ready.epoch))]
        if let known = serverEpoch, known != ready.epoch {
            followed = [:]
            baseline = Baseline()
            position = .start
            actions.append(.emit(.epochChanged(ready.epoch)))
        }
        serverEpoch = ready.epoch
        pendingPosition = ready.changes.position
        isCaughtUp = false
        actions += changed(ready.changes.changed, isComplete: ready.changes.isComplete)
        actions.append(.schedule(.heartbeat(epoch: socketEpoch), after: heartbeat * 3 / 4))
        // The resume is silent about a hole that the client had heard of before its position.
        if followed.values.contains(where: { $0.head > $0.seq }) { actions += pullHolesLater() }
        return actions + pumpAll()
    }

    private mutating func changed(_ views: [ChangedView], isComplete: Bool) -> [Action] {
        var actions: [Action] = []
        if options.followsAll { baseline.note(views, isLastPart: isComplete, atMs: serverTimeMs) }
        for view in views {
            actions.append(.emit(.changed(view)))
            if view.hasLeft {
                if let known = followed.removeValue(forKey: view.conversation) {
                    baseline.keep(view.conversation, at: known.seq)
                }
            } else if var known = followed[view.conversation] {
                known.seq = max(known.seq, view.floor > 0 ? view.floor - 1 : 0)
                known.head = max(known.head, view.head)
                followed[view.conversation] = known
                // What the resume named is streamed or said to be a gap; the rest is pulled.
                if !known.isResumed, view.head > known.seq {
                    actions += pullHole(view.conversation, head: view.head)
                }
            } else if options.followsAll, let seq = baseline.head(of: view.conversation),
                seq < view.head
            {
                // The socket may end before the gap is told, and no later resume tells it.
                followed[view.conversation] = Followed(
                    seq: seq, head: view.head, touched: touches, adoptedAt: seq)
            }
        }
        if isComplete {
            position = pendingPosition
            isCaughtUp = true
        }
        return actions
    }

    private mutating func live(_ frame: ServerFrame, id: String?) -> [Action] {
        if let id, let number = UInt64(id) {
            if outbox[number] != nil { return changeAnswered(number, frame) }
            guard let question = questions.removeValue(forKey: number) else { return [] }
            return answered(number, question, frame)
        }
        switch frame {
        case .changed(let views, let isComplete): return changed(views, isComplete: isComplete)
        case .entry(let entry):
            return advance(entry.conversation, to: entry.seq, entry: entry)
        case .gap(let conversation, let head):
            if options.followsAll, followed[conversation] == nil,
                let seq = baseline.head(of: conversation)
            {
                followed[conversation] = Followed(seq: seq, touched: touches, adoptedAt: seq)
            }
            return pullHole(conversation, head: head)
        case .mark(let conversation, let mark): return [.emit(.mark(conversation, mark))]
        case .typing(let conversation, let user, let thread):
            return [.emit(.typing(conversation, user, thread: thread))]
        case .presence(let presence): return [.emit(.presence(presence))]
        default: return []
        }
    }

    private mutating func answered(
        _ number: UInt64, _ question: Question, _ frame: ServerFrame
    ) -> [Action] {
        switch question {
        case .auth: return []
        case .ping:
            guard case .pong(let timeMs, let told) = frame else { return [] }
            serverTimeMs = timeMs
            if isCaughtUp, told != .start { position = told }
            return []
        case .owner:
            if case .error(let error) = frame { return [.answer(number, .failure(error))] }
            return [.answer(number, .success(frame))]
        case .hole(let conversation):
            guard case .page(let page) = frame else { return pullRefused(conversation, frame) }
            holeBackoff.reset()
            return filled(conversation, page)
        }
    }

    // MARK: Contiguity

    /// Follow a conversation from `seq` on: what comes after it is delivered without holes.
    @discardableResult
    mutating func follow(_ conversation: ConversationID, from seq: EntrySequence) -> [Action] {
        // An owner who asks for what the core has delivered unasked must not get it twice.
        if let known = followed[conversation], let start = known.adoptedAt, start <= seq,
            seq <= known.seq
        {
            return []
        }
        touches += 1
        let head = followed[conversation]?.head ?? baseline.head(of: conversation) ?? 0
        followed[conversation] = Followed(seq: seq, head: head, touched: touches)
        return phase == .live ? pullHole(conversation, head: head) : []
    }

    /// An entry or an own send stands at `seq`. A conversation that is new to the client is
    /// followed from here.
    mutating func advance(
        _ conversation: ConversationID, to seq: EntrySequence, entry: Entry?
    ) -> [Action] {
        touches += 1
        let deliver: [Action] = entry.map { [.emit(.entry($0))] } ?? []
        guard var known = followed[conversation] else {
            followed[conversation] = Followed(seq: seq, head: seq, touched: touches)
            return deliver
        }
        known.touched = touches
        known.head = max(known.head, seq)
        let isNext = seq > known.seq && seq == known.seq + 1
        if isNext { known.seq = seq }
        followed[conversation] = known
        if isNext { return deliver }
        return seq > known.seq ? pullHole(conversation, head: seq) : []
    }

    /// Asks for what follows the contiguous part, unless that is under way.
    private mutating func pullHole(
        _ conversation: ConversationID, head: EntrySequence
    ) -> [Action] {
        guard var known = followed[conversation] else { return [] }
        known.head = max(known.head, head)
        followed[conversation] = known
        guard !known.isPulling, known.head > known.seq else { return [] }
        followed[conversation]?.isPulling = true
        return [ask(.pull(conversation, .after(known.seq), limit: 200), .hole(conversation))]
            + watch()
    }

    private mutating func pullRefused(
        _ conversation: ConversationID, _ frame: ServerFrame
    ) -> [Action] {
        guard let known = followed[conversation] else { return [] }
        followed[conversation]?.isPulling = false
        guard case .error(let error) = frame,
            [.unavailable, .noQuorum, .rateLimited, .internal].contains(error.code)
        else {
            // Waiting does not cure this refusal, so only news of the conversation ask again.
            followed[conversation]?.head = known.seq
            return []
        }
        return pullHolesLater(floor: .milliseconds(min(error.retryAfterMs ?? 0, 600_000)))
    }

    /// One timer serves all holes.
    private mutating func pullHolesLater(floor: Duration = .zero) -> [Action] {
        guard !isHoleTimerSet else { return [] }
        isHoleTimerSet = true
        return [.schedule(.holes(epoch: socketEpoch), after: holeBackoff.next(floor: floor))]
    }

    mutating func pullOpenHoles() -> [Action] {
        isHoleTimerSet = false
        let open = followed.filter { $0.value.head > $0.value.seq }.keys.sorted()
        return open.flatMap { pullHole($0, head: 0) }
    }

    private mutating func filled(
        _ conversation: ConversationID, _ page: PageView
    ) -> [Action] {
        guard var known = followed[conversation] else { return [] }
        known.isPulling = false
        let before = known.seq
        if page.floor > known.seq + 1 { known.seq = page.floor - 1 }
        var actions: [Action] = []
        for entry in page.entries where entry.seq == known.seq + 1 {
            known.seq = entry.seq
            if known.adoptedAt != nil, baseline.isHistory(entry) {
                known.adoptedAt = entry.seq
            } else {
                actions.append(.emit(.entry(entry)))
            }
        }
        known.head = max(known.head, known.seq)
        followed[conversation] = known
        // A page that brings nothing would be asked for again without end.
        let hasMoved = known.seq > before
        guard hasMoved, known.seq < known.head || page.hasMoreAfter else { return actions }
        return actions + pullHole(conversation, head: max(known.head, known.seq + 1))
    }
}

import ChatModel
import FanOut

/// A conversation whose missing entries are streamed on resume.
struct Tail {
    var conversation: ConversationID
    var after: EntrySequence
    var head: EntrySequence
    var hasLeft: Bool
}

/// How far a resume has come.
///
/// `ready` and `changed` list what changed, as far as the socket takes it; then the tails follow,
/// one conversation at a time; then the live events that waited behind them.
struct ResumeState {
    let authID: String?
    /// The client said where it left off, in this epoch.
    let isResuming: Bool
    let since: FeedPosition
    /// Up to when the client knows names and pictures.
    let usersMs: Milliseconds?
    private var have: [ConversationID: EntrySequence] = [:]
    /// The client's conversations, in its order.
    let haveOrder: [ConversationID]
    var early = EarlyRequests()

    /// Listed by the node, not sent yet.
    var views: [ChangedView] = []
    var viewBytes: Int = 0
    var nextView = 0
    /// A part of the list is still to be sent. An empty one may have to say that it is the last.
    var hasPart = false
    /// The next part of the list begins after it.
    var last: ConversationID?
    var isLastList = false
    /// That of the first part, which `ready` names; nil until it is known.
    var position: FeedPosition?
    /// The first part lacked a shard, so `ready` names no new position.
    var isPartial = false
    var isReadySent = false
    var isAsking = false
    var tails: [Tail] = []
    var nextTail = 0
    private(set) var held: [SharedEvent] = []
    var waitsForRoom = false

    init(_ resume: Resume?, epoch: UInt64, authID: String?) {
        self.authID = authID
        if let resume, resume.epoch == epoch {
            isResuming = true
            since = resume.position
            usersMs = resume.usersMs
            for mark in resume.have {
                have[mark.conversation] = max(have[mark.conversation] ?? 0, mark.seq)
            }
            haveOrder = resume.have.map(\.conversation)
        } else {
            isResuming = false
            since = .start
            usersMs = nil
            haveOrder = []
        }
    }

    var heldBytes: Int { early.bytes + (views.isEmpty ? 0 : viewBytes) }

    func have(_ conversation: ConversationID) -> EntrySequence? { have[conversation] }

    mutating func hold(_ event: SharedEvent, max: Int) -> Bool {
        guard held.count < max else { return false }
        held.append(event)
        return true
    }
}

extension SessionMachine {
    mutating func beginResume(_ identity: Identity) {
        guard let state = resume else { return }
        for conversation in state.haveOrder {
            guard let seq = state.have(conversation) else { continue }
            streams[conversation].announced = seq
            streams[conversation].streamed = seq
        }
        reconciled = state.since
        resume?.isAsking = true
        ask(.changes(since: state.since, after: nil, identity), .resumeChanges)
    }

    mutating func handleResumeChanges(_ answer: SessionAnswer) {
        guard var state = resume else { return }
        guard case .changes(let changes) = answer else {
            failResume(answer)
            return
        }
        if state.position == nil { state.isPartial = changes.isPartial }
        if changes.isPartial {
            // Clients store the position of `ready` once the list is complete, and no frame takes
            // it back. So if a shard fails in between, they must come again with their own.
            guard state.isPartial else { return failResume(.failure(.shardIsDown)) }
            hasMissed = true
        }
        state.isAsking = false
        (state.views, state.viewBytes) = (changes.changed, WireSize.of(answer))
        (state.nextView, state.hasPart) = (0, true)
        (state.last, state.isLastList) = (changes.last, changes.isComplete)
        state.position = state.position ?? changes.position
        resume = state
    }

    private mutating func failResume(_ answer: SessionAnswer) {
        var waitMs = bounds.comeBackMs
        if case .failure(let error) = answer {
            send(.error(error), id: resume?.isReadySent == true ? nil : resume?.authID)
            waitMs = error.retryAfterMs ?? waitMs
            if error.code == .unauthenticated {
                // Signed out between the proof and the ear.
                close(.deviceRevoked)
                return
            }
        }
        close(.internal, waitMs: waitMs)
    }

    /// Goes on with the resume as far as answers and backlog allow.
    mutating func pumpResume() {
        while stage == .resuming, let state = resume, let identity, !state.isAsking {
            guard let position = state.position else { return }
            if dropsEphemeral {
                resume?.waitsForRoom = true
                return
            }
            resume?.waitsForRoom = false
            if state.hasPart {
                sendViews(upTo: position, identity)
            } else if !state.isLastList {
                resume?.isAsking = true
                ask(.changes(since: state.since, after: state.last, identity), .resumeChanges)
            } else if state.nextTail < state.tails.count {
                let tail = state.tails[state.nextTail]
                resume?.nextTail += 1
                resume?.isAsking = true
                ask(
                    .page(
                        tail.conversation, .after(tail.after), limit: facts.limits.resumeTailMax,
                        identity), .tail(tail))
            } else {
                finishResume()
            }
        }
    }

    /// One `ready` or `changed`: at most 200 conversations and ``SessionLimits/changedBytes``.
    private mutating func sendViews(upTo position: FeedPosition, _ identity: Identity) {
        guard var state = resume else { return }
        var chunk: [ChangedView] = []
        var bytes = WireSize.small
        while state.nextView < state.views.count, chunk.count < facts.limits.changedMax {
            let view = state.views[state.nextView]
            let size = WireSize.of(view)
            if !chunk.isEmpty, bytes + size > bounds.changedBytes { break }
            chunk.append(view)
            bytes += size
            state.nextView += 1
        }
        let isComplete = state.isLastList && state.nextView == state.views.count
        if state.isReadySent {
            if !chunk.isEmpty || isComplete {
                send(.changed(chunk, isComplete: isComplete), bytes: bytes)
            }
        } else {
            state.isReadySent = true
            let changes = FeedChanges(
                changed: chunk, position: position, isComplete: isComplete,
                isPartial: state.isPartial)
            send(
                .ready(
                    Ready(
                        user: identity.user, device: identity.device, epoch: facts.epoch,
                        changes: changes)), id: state.authID, bytes: bytes)
        }
        if state.nextView == state.views.count {
            (state.views, state.nextView, state.hasPart) = ([], 0, false)
        }
        resume = state
        for view in chunk { place(view) }
    }

    /// Decides how the client gets what it misses of a listed conversation.
    private mutating func place(_ view: ChangedView) {
        guard let state = resume else { return }
        learnMarks(of: view, isSending: false)
        let conversation = view.conversation
        if let have = state.have(conversation) {
            let after = max(have, view.floor > 0 ? view.floor - 1 : 0)
            if view.head <= after {
                streams[conversation].hasLeft = view.hasLeft
            } else if view.head - after <= UInt64(facts.limits.resumeTailMax) {
                resume?.tails.append(
                    Tail(
                        conversation: conversation, after: after, head: view.head,
                        hasLeft: view.hasLeft))
            } else {
                announce(conversation, view.head)
                streams[conversation].hasLeft = view.hasLeft
            }
            return
        }
        if state.isResuming {
            announce(conversation, view.head)
        } else {
            streams[conversation].announced = max(streams[conversation].announced, view.head)
        }
        streams[conversation].hasLeft = view.hasLeft
    }

    mutating func handleTail(_ answer: SessionAnswer, _ tail: Tail) {
        resume?.isAsking = false
        if case .page(let page) = answer {
            var bytes = 0
            for entry in page.entries where entry.seq > streams[tail.conversation].streamed {
                let size = WireSize.of(entry)
                guard bytes + size <= bounds.tailBytes, !isCollapsing else { break }
                let stream = streams[tail.conversation]
                if entry.seq > tail.after + 1, entry.seq - 1 > stream.announced {
                    announce(tail.conversation, entry.seq - 1)
                }
                bytes += size
                send(.entry(entry), bytes: size)
                advance(tail.conversation, to: entry.seq)
            }
        }
        // What was not streamed, for its length or because the node could not read it.
        announce(tail.conversation, tail.head)
        streams[tail.conversation].hasLeft = tail.hasLeft
    }

    private mutating func finishResume() {
        guard let state = resume else { return }
        reconciled = state.position ?? reconciled
        resume = nil
        stage = .live
        for event in state.held { deliver(event) }
        if !isCollapsing {
            for gap in gaps.take(where: { $0.dueMs == nil }) {
                announce(gap.conversation, gap.head)
            }
        }
        releaseAllAnswers()
        missedProfilesMs = state.usersMs ?? missedProfilesMs
        repeatMissedProfiles()
    }

    mutating func repeatMissedProfiles() {
        guard let identity, let sinceMs = missedProfilesMs, !dropsEphemeral else { return }
        missedProfilesMs = nil
        actions.append(.tell(.missesProfiles(since: sinceMs, identity)))
    }
}

import ChatModel
import FanOut

/// Marks and typing, and which of them wait for the socket's next frame.
///
/// A write to a socket costs more than all else that is done for an event, and little more for
/// being longer. So what nobody waits for is *deferred*: it leaves in front of the next other
/// frame, or alone when its time is up. That changes when frames leave, but never their order, so a
/// `pong` keeps its promise, and the entry of a removal stays the last of its conversation.
extension SessionMachine {
    /// References to what all receivers share.
    struct Deferred {
        var events: [SharedEvent] = []
        var frameCount: Int = 0
        var dueMs: Milliseconds = .max
    }

    /// A mark in a direct conversation, or one that only its user hears.
    mutating func deliver(_ mark: MarkView, in conversation: ConversationID, _ event: SharedEvent) {
        guard takesMarks(in: conversation), knownMarks.learn(conversation, mark) else { return }
        if mark.user != identity?.user || learnOwn(mark, in: conversation) {
            sendShared(event)
        } else {
            sendLater(event, within: bounds.deferredMarkMs)
        }
    }

    /// A group's run, which is urgent only if another device of the user has a mark in it.
    ///
    /// It passes ``KnownMarks`` by, which would cost a look-up for each mark and socket. So it may
    /// repeat what a list of changes has just said.
    mutating func deliver(
        _ marks: [MarkView], in conversation: ConversationID, _ event: SharedEvent
    ) {
        guard takesMarks(in: conversation), let user = identity?.user else { return }
        if let own = marks.first(where: { $0.user == user }), learnOwn(own, in: conversation) {
            sendShared(event)
        } else {
            sendLater(event, within: bounds.deferredMarkMs)
        }
    }

    private mutating func takesMarks(in conversation: ConversationID) -> Bool {
        if streams[conversation].hasLeft { return false }
        if isCollapsing { hasMissed = true }
        return !isCollapsing
    }

    /// Whether the user's own mark goes beyond all that the client has said or was told.
    @discardableResult
    mutating func learnOwn(_ mark: MarkView, in conversation: ConversationID) -> Bool {
        var stream = streams[conversation]
        guard mark.delivered > stream.ownDelivered || mark.read > stream.ownRead else {
            return false
        }
        stream.ownDelivered = max(stream.ownDelivered, mark.delivered, mark.read)
        stream.ownRead = max(stream.ownRead, mark.read)
        streams[conversation] = stream
        return true
    }

    mutating func sendLater(_ event: SharedEvent, within waitMs: Milliseconds) {
        deferred.events.append(event)
        deferred.frameCount += event.frameCount
        deferred.dueMs = min(deferred.dueMs, moment.nowMs &+ waitMs)
        if deferred.frameCount >= bounds.deferredFrames { sendDeferred() }
    }

    mutating func sendDeferred() {
        if deferred.frameCount == 0 { return }
        unsentEstimate += deferred.frameCount * WireSize.small
        for event in exchange(&deferred, with: Deferred()).events {
            actions.append(.sendShared(event))
        }
    }
}

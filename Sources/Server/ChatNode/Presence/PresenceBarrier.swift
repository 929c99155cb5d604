import ChatModel
import NodeCore

/// Holds changes of presence back until this node's rows are as new as they are.
///
/// Presence travels beside the log, so it can overtake a block or a wish to be hidden that was
/// acknowledged before it. One read barrier is under way at a time, and only the last change of
/// each user waits for the next.
// Confined to the live lane.
final class PresenceBarrier: @unchecked Sendable {
    /// Gets the changes that may be told.
    var release: ([PresenceView]) -> Void = { _ in }

    /// Whether watches are being reviewed, because events were lost.
    var hasDoubts: () -> Bool = { false }
    private let shards: Shards
    private var waiting: [UserID: PresenceView] = [:]
    private var isAsking = false

    init(shards: Shards) { self.shards = shards }

    /// Keeps the changes that must wait, and returns the others. That somebody has gone offline
    /// must be told without a quorum, too.
    func hold(_ changes: [PresenceView]) -> [PresenceView] {
        if shards.isAlone { return changes }
        for change in changes { waiting[change.user] = change.state == .offline ? nil : change }
        ask()
        return changes.filter { $0.state == .offline }
    }

    /// Tries again after a barrier has failed. The switchboard calls this each second.
    func tick() { ask() }

    private func ask() {
        if isAsking || waiting.isEmpty { return }
        isAsking = true
        let asked = exchange(&waiting, with: [:])
        // A block lies in the shard of its pair, which differs from watcher to watcher.
        shards.confirmEvents { [self] error in
            shards.live.runCompletion { self.finish(asked, isConfirmed: error == nil) }
        }
    }

    private func finish(_ asked: [UserID: PresenceView], isConfirmed: Bool) {
        isAsking = false
        guard isConfirmed, !hasDoubts() else { return waiting.merge(asked) { newer, _ in newer } }
        release(asked.values.filter { waiting[$0.user] == nil }.sorted { $0.user < $1.user })
        ask()
    }
}

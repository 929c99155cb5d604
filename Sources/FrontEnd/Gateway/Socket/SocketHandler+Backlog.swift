import ChatModel
import NIOCore
import Session
import WebSocketCodec

/// What waits in a socket, as the ``BacklogBudget`` sees it.
extension SocketHandler: ConnectionBacklogs.Holder {
    /// Bytes of its changes that may wait for the node before no more frames are looked at.
    var changeBytesMax: Int {
        let (usual, tight) = loop.configuration.socketChangeBytes
        return loop.budget.changes.isTight ? tight : usual
    }

    /// Bytes of frames that may wait for their turn before no more are read.
    var unreadBytesMax: Int {
        loop.budget.connections.isTight ? 0 : loop.configuration.socketBacklogBytes
    }

    /// See ``SessionMoment/isSqueezed``. A burst of long messages to a large group must become gaps
    /// within its turn: afterwards it would fill the share, and cost its readers their connections.
    func isSqueezed(unsentBytes: Int) -> Bool {
        let share = loop.budget.connections
        return output.isBehind && share.isTight
            || unsentBytes > facts.limits.ephemeralBacklogBytes / 2
                && loop.longFrameBytes > share.bytesMax / 2
    }

    /// Tells the list of backlogs what is known to wait.
    func noteBacklog() {
        let known = knownBacklog
        if known.bytes == 0, entry == nil { return }
        loop.backlogs.note(known, of: self, on: loop.eventLoop)
    }

    func measureBacklog() -> ConnectionBacklogs.Backlog {
        loop.beginTurn()
        _ = output.backlog()
        return knownBacklog
    }

    /// The frames that wait are dropped, and the client sends them again.
    func abort() {
        backlog = ByteBuffer()
        channel.abort()
    }

    /// What waits in both directions. A few short frames that have come are not worth a lock.
    private var knownBacklog: ConnectionBacklogs.Backlog {
        if isGone { return (0, 0) }
        // A paused socket keeps its whole buffer, however little of it is unread.
        let unread = backlog.readableBytes
        let held =
            (isPaused && unread > 0 ? backlog.capacity : unread) + decoder.heldBytes
            + machine.heldBytes
        return (
            output.knownBacklogBytes + (held > BacklogBudget.shortBytesMax ? held : 0),
            output.isBehind ? output.takenBytes : frameCount
        )
    }
}

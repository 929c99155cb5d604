import NIOCore
import Session
import Synchronization

/// Keeps what waits in all connections, HTTP and WebSockets, within its share of the budget.
///
/// When too much waits, the connections that have gone longest without progress are closed, so
/// clients that don't read cannot crowd out those that do. A connection in which nothing waits is
/// not listed, and takes no lock.
final class ConnectionBacklogs: Sendable {
    /// The bytes that wait in a connection, and a number that changes whenever its client moves on.
    typealias Backlog = (bytes: Int, progress: Int)

    /// A connection that can be listed. It lives on its event loop.
    protocol Holder: AnyObject {
        /// Belongs to the list.
        var entry: Entry? { get set }
        func measureBacklog() -> Backlog
        /// Closes it at once, whatever it has not sent.
        func abort()
    }

    /// A connection's place in the list.
    // `holder` and `progress` are confined to the event loop, and the rest is behind the lock.
    final class Entry: @unchecked Sendable {
        fileprivate let eventLoop: any EventLoop
        fileprivate weak var holder: (any Holder)?
        fileprivate var progress: Int = 0
        fileprivate var countedBytes: Int = 0
        fileprivate var older: Entry?
        fileprivate var newer: Entry?

        fileprivate init(of holder: any Holder, on eventLoop: any EventLoop) {
            (self.holder, self.eventLoop) = (holder, eventLoop)
        }
    }

    private struct Ends {
        var oldest: Entry?
        var newest: Entry?

        mutating func append(_ entry: Entry) {
            entry.older = newest
            if let newest { newest.newer = entry } else { oldest = entry }
            newest = entry
        }

        mutating func remove(_ entry: Entry) {
            if let older = entry.older { older.newer = entry.newer } else { oldest = entry.newer }
            if let newer = entry.newer { newer.older = entry.older } else { newest = entry.older }
            (entry.older, entry.newer) = (nil, nil)
        }
    }

    let budget: BacklogBudget
    private let shortage: Shortage
    private let ends: Mutex<Ends> = Mutex(Ends())

    init(_ budget: BacklogBudget, shortage: Shortage) {
        (self.budget, self.shortage) = (budget, shortage)
    }

    /// Notes how much waits in a connection; nothing takes it off the list.
    func note(_ backlog: Backlog, of holder: any Holder, on eventLoop: any EventLoop) {
        if backlog.bytes == 0, holder.entry == nil { return }
        let entry = holder.entry ?? Entry(of: holder, on: eventLoop)
        holder.entry = backlog.bytes == 0 ? nil : entry
        let hasMoved = exchange(&entry.progress, with: backlog.progress) != backlog.progress
        for evicted in update(entry, bytes: backlog.bytes, hasMoved: hasMoved) {
            evicted.eventLoop.execute { self.close(evicted) }
        }
    }

    /// The list can be out of date, so a client that has moved on meanwhile is listed anew.
    private func close(_ entry: Entry) {
        guard let holder = entry.holder, holder.entry === entry,
            ends.withLock({ _ in entry.countedBytes == 0 })
        else { return }
        let backlog = holder.measureBacklog()
        guard backlog.bytes > 0, backlog.progress == entry.progress else {
            return note(backlog, of: holder, on: entry.eventLoop)
        }
        shortage.note()
        holder.abort()
    }

    /// Returns the entries that had to leave the list to make room.
    private func update(_ entry: Entry, bytes: Int, hasMoved: Bool) -> [Entry] {
        let share = budget.connections
        return ends.withLock { ends in
            let keepsPlace = entry.countedBytes > 0 && bytes > 0 && !hasMoved
            if entry.countedBytes > 0, !keepsPlace { ends.remove(entry) }
            if bytes > 0, !keepsPlace { ends.append(entry) }
            share.add(bytes - exchange(&entry.countedBytes, with: bytes))
            var evicted: [Entry] = []
            // One answer may be larger than the whole share.
            while share.bytes > share.bytesMax, let oldest = ends.oldest, oldest !== ends.newest {
                ends.remove(oldest)
                share.remove(exchange(&oldest.countedBytes, with: 0))
                evicted.append(oldest)
            }
            return evicted
        }
    }
}

import Synchronization

/// The memory for everything that waits on its way between clients and the rows.
///
///     sockets ──▶ changes ──▶ commands in the log ──▶ events ──▶ sockets
///        └──────▶ read lanes ──────▶ answers ─────────────────────┘
///
/// Each stage has a fixed share, so that readers who stall cannot hold up writers. A full share
/// slows down the stage before it. Only connections are ever dropped, since nothing can make a
/// client read.
package final class BacklogBudget: Sendable {
    /// The bytes that wait in one stage. Any thread may count.
    package final class Share: Sendable {
        package let bytesMax: Int
        private let counted: Atomic<Int> = Atomic(0)

        init(bytesMax: Int) { self.bytesMax = bytesMax }

        package var bytes: Int { counted.load(ordering: .relaxed) }
        package var isFull: Bool { bytes >= bytesMax }
        /// True once a quarter is taken. Those who fill it are slowed down from then on, which
        /// leaves the rest for what they have under way.
        package var isTight: Bool { bytes >= bytesMax / 4 }

        /// Counts bytes that begin to wait, whether or not they fit.
        package func add(_ bytes: Int) { counted.add(bytes, ordering: .relaxed) }

        /// Counts bytes that wait no longer.
        package func remove(_ bytes: Int) { counted.subtract(bytes, ordering: .relaxed) }
    }

    /// A change or an event of at most this size is short. Nearly all messages are.
    package static let shortBytesMax: Int = 2 << 10

    /// What clients have not taken yet, and what they have sent that was not looked at.
    package let connections: Share
    /// Answers that are built and wait for their event loop.
    package let answers: Share
    /// Changes that wait to be proposed.
    package let changes: Share
    /// Commands that are proposed and not yet applied. The log holds two more copies of each.
    package let commandBytesMax: Int
    /// Long events that may wait for an event loop. They are the changes and commands a step
    /// later, so they have no share of their own.
    package var eventBytesMax: Int { changes.bytesMax + 4 * commandBytesMax }

    /// The budget of a process with this much memory: a quarter of it less 32 MiB, and at least
    /// 32 MiB.
    package convenience init(memoryBytes: Int) {
        self.init(bytes: max(32 << 20, memoryBytes / 4 - (32 << 20)))
    }

    package init(bytes: Int) {
        // These two only have to keep the next lane busy, which takes no more on a large machine.
        commandBytesMax = min(bytes / 16, 2 << 20)
        answers = Share(bytesMax: commandBytesMax)
        changes = Share(bytesMax: bytes / 4)
        connections = Share(
            bytesMax: bytes - changes.bytesMax - answers.bytesMax - 3 * commandBytesMax)
    }
}

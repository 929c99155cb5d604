internal import ChatModel
internal import MagpieClient
internal import Synchronization

/// The first unread message of each conversation that was handed out locked. A read mark stops
/// before it, since retention could otherwise erase a message that its reader has never seen.
final class LockedMessages: Sendable {
    private let server: any KeyServer
    private let firsts: Mutex<[ConversationID: EntrySequence]> = Mutex([:])

    init(_ server: any KeyServer) { self.server = server }

    func lastReadable(in id: ConversationID) -> EntrySequence {
        firsts.withLock { $0[id].map { $0 - 1 } ?? .max }
    }

    /// Notes which of these entries of one conversation are locked now.
    func note(_ readings: [Reading], in id: ConversationID) async throws {
        let locked = readings.filter { $0.warnings == .locked && $0.entry.body.target == nil }
        let read = locked.isEmpty ? 0 : try await server.conversation(id).state.read
        firsts.withLock { firsts in
            let before = firsts[id].flatMap { seq in
                readings.contains { $0.entry.seq == seq } ? nil : [seq]
            }
            firsts[id] = (locked.map(\.entry.seq) + (before ?? [])).filter { $0 > read }.min()
        }
    }

    /// Notes the user's read mark, which another device or the user's choice may have moved.
    func note(read: EntrySequence, in id: ConversationID) {
        firsts.withLock { if $0[id] ?? .max <= read { $0[id] = nil } }
    }

    /// After a restore, positions mean other messages.
    func forgetAll() { firsts.withLock { $0.removeAll() } }
}

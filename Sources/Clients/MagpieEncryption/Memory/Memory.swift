internal import ChatModel
internal import EncryptionCore
internal import Synchronization

/// A device's ``Memories`` and their store. A change holds at once, and is durable after the next
/// ``save()`` that returns. Nothing is written to a conversation before that.
final class Memory: Sendable {
    private struct State {
        var memories: Memories
        var unsaved: Set<Memories.Part> = []
        var isClosed = false
    }

    let user: UserID
    private let store: any EncryptionStore
    private let state: Mutex<State>
    private let saving = Turns<UserID>()

    /// `store` is open.
    init(_ memories: Memories, of user: UserID, in store: any EncryptionStore) {
        self.user = user
        self.store = store
        state = Mutex(State(memories: memories))
    }

    func read<Value: Sendable>(_ body: (Memories) -> Value) -> Value {
        state.withLock { body($0.memories) }
    }

    /// `body` may change only this part.
    func change(_ part: Memories.Part, _ body: (inout Memories) -> Void) {
        state.withLock { state in
            body(&state.memories)
            state.unsaved.insert(part)
        }
    }

    /// Lets `body` change the trust of a conversation and add pins, as one step.
    func changeTrust<Value: Sendable>(
        in id: ConversationID, _ body: (inout Trust, inout [UserID: PublicIdentity]) -> Value
    ) -> Value {
        state.withLock { state in
            let (before, pinCount) = (state.memories.conversations[id], state.memories.pins.count)
            var conversation = before ?? Memories.Conversation()
            let value = body(&conversation.trust, &state.memories.pins)
            state.memories.conversations[id] = conversation
            if conversation != before { state.unsaved.insert(.conversation(id)) }
            if state.memories.pins.count != pinCount { state.unsaved.insert(.pins) }
            return value
        }
    }

    /// Lets `body` change what was seen of a person.
    func changeSeen(of person: UserID, _ body: (inout SeenIdentities) -> Void) {
        state.withLock { state in
            var seen = state.memories.seen[person] ?? SeenIdentities()
            body(&seen)
            if state.memories.seen.updateValue(seen, forKey: person) != seen {
                state.unsaved.insert(.seen)
            }
        }
    }

    /// Whether this device has seen another identity of the person follow this one.
    func isReplaced(_ identity: [UInt8], of person: UserID) -> Bool {
        read { $0.seen[person]?.isReplaced(identity) == true }
    }

    /// Accepts an identity. One that differs from the pin is not verified.
    func pin(_ identity: PublicIdentity, for person: UserID) {
        guard read({ $0.pins[person] }) != identity else { return }
        change(.pins) {
            $0.pins[person] = identity
            $0.verified.remove(person)
        }
    }

    /// Whether plain text is forbidden in a conversation.
    func hasSeenEncryption(in id: ConversationID) -> Bool {
        read { $0.conversations[id]?.isPlainAgain == false }
    }

    func noteEncryption(in id: ConversationID) {
        guard !hasSeenEncryption(in: id) else { return }
        change(.conversation(id)) { $0.conversations[id, default: .init()].isPlainAgain = false }
    }

    func save() async throws {
        try await saving.take(user) {
            for part in state.withLock({ $0.unsaved }).sorted() {
                let record = try state.withLock { state in
                    if state.isClosed { throw ServiceError(.unavailable, "the client was closed") }
                    state.unsaved.remove(part)
                    return state.memories.record(of: part, user: user)
                }
                do {
                    try await store.save(record, key: Memories.key(of: part, user: user))
                } catch {
                    state.withLock { _ = $0.unsaved.insert(part) }
                    throw ServiceError(
                        .readOnly, field: "encryption", "the store cannot save: \(error)")
                }
            }
        }
    }

    /// Saves what it can, and closes the store once.
    func close() async {
        try? await save()
        await saving.take(user) {
            guard !state.withLock({ exchange(&$0.isClosed, with: true) }) else { return }
            await store.close()
        }
    }
}

package import ChatModel
import LSMTree

/// What several queries do about conversations that other nodes keep.
extension ChatQueries {
    /// A part of a walk takes at most so many steps that each need round trips of their own.
    package static var remoteStepsMax: Int { 25 }

    /// Whether this read has asked for a shard that is down.
    package var hasMetSilence: Bool { view.remote?.silent.isEmpty == false }

    /// Prefetches for a loop that reads only one conversation, unless that is local.
    package func prefetch<Item>(
        in conversation: ConversationID, _ items: @autoclosure () throws -> some Sequence<Item>,
        _ read: (Item) throws -> some Any
    ) throws {
        if !isLocal(conversation.slot) { try prefetch(items(), read) }
    }

    /// Goes before a loop over the marks of all members, which lie side by side.
    func prefetchMarks(in conversation: ConversationID) throws {
        if isLocal(conversation.slot) { return }
        let marks = Array(KeySchema.marks(conversation, .server).dropLast(16))
        try prefetch([KeySchema.members(conversation), marks]) {
            try view.scan(.conversations, prefix: $0) { _, _ in true }
        }
    }

    /// The same rows, with lists narrowed to the shards that are not down.
    func narrowedToAnswering() throws -> Self {
        guard view.remote != nil else { return self }
        let all = shards.owners(of: .conversations)
        try prefetch(all) { try turn(of: UInt16($0)) }
        return narrowed(to: Set(all).subtracting(view.remote?.silent ?? []))
    }

    /// A user's usage without the shards that are down. It is for showing, and admits no upload.
    package func knownUsage(of user: UserID) throws -> (bytes: UInt64, isPartial: Bool) {
        let parts = try collect(ShardTable.usage.prefixes(in: shards)) {
            try view.row(.meta, ShardTable.usage.key(user.bytes, in: $0), UInt64.self)
        }
        // The part of a split's child may be below zero.
        let sum = Int64(truncatingIfNeeded: parts.values.reduce(0, &+))
        return (UInt64(clamping: sum), parts.isPartial)
    }
}

import Bytes
import ChatModel

/// Which of a user's next conversations have changed?
struct ChangesQuestion: RowQuestion, PortableRecord {
    static let kind = QuestionKind.changes

    struct ShardTurn: PortableRecord {
        var shard: UInt32
        var turn: Turn

        static var blank: Self { Self(shard: 0, turn: 0) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field(&shard, as: .shard)
            try coder.field(&turn)
        }
    }

    struct Part: PortableRecord {
        /// Where the shards in scope stand.
        var turns: [ShardTurn]
        var changed: [ConversationID] = []
        /// The last conversation that was looked at, unless all were.
        var last: ConversationID?

        static var blank: Self { Self(turns: []) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&turns, &changed, &last)
        }
    }

    var user: UserID
    var last: ConversationID?
    /// What the client knows of the user's shard.
    var ownTurn: Turn
    var known: [ShardTurn]

    func answer(in queries: ChatQueries<some RowView>) throws -> Part {
        try queries.feeds.answer(self)
    }

    static var blank: Self { Self(user: .zero, last: nil, ownTurn: 0, known: []) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &last)
        try coder.fields(&ownTurn, &known)
    }
}

/// Which are the best places of a user's list below a cursor?
struct ListQuestion: RowQuestion, PortableRecord {
    typealias Part = [ListPlace]
    static let kind = QuestionKind.list

    var user: UserID
    var cursor: ListPlace?
    var count: Int
    /// It asks for the conversations that the user has left.
    var haveLeft: Bool

    func answer(in queries: ChatQueries<some RowView>) throws -> [ListPlace] {
        try queries.list.answer(self)
    }

    static var blank: Self { Self(user: .zero, cursor: nil, count: 0, haveLeft: false) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &cursor)
        try coder.field(&count, as: .number(max: 1 << 20))
        try coder.field(&haveLeft)
    }
}

/// Which of some people share a conversation with a user?
struct CompanyQuestion: RowQuestion, PortableRecord {
    typealias Part = [UserID]
    static let kind = QuestionKind.company

    var user: UserID
    var others: Set<UserID>
    /// Only those count who have taken part in a direct conversation or a small group.
    var areContacts: Bool
    var unlisted: [ConversationID] = []
    /// Where most of the others are expected. This and the next save reads, and are not sent.
    var likely: ConversationID?
    /// The asker has found none of the others in a direct conversation.
    var maySkipDirects: Bool = false

    func answer(in queries: ChatQueries<some RowView>) throws -> [UserID] {
        try queries.relations.answer(self).sorted()
    }

    static var blank: Self { Self(user: .zero, others: [], areContacts: false) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var ascending = others.sorted()
        // The unlisted conversations are the asker's own, so they stay behind.
        try coder.fields(&user, &ascending, &areContacts)
        others = Set(ascending)
    }
}

/// In which conversation may a user see a file? One is enough.
struct ShownQuestion: RowQuestion, PortableRecord {
    typealias Part = [ConversationID]
    static let kind = QuestionKind.shown

    var user: UserID
    var blob: BlobID

    func answer(in queries: ChatQueries<some RowView>) throws -> [ConversationID] {
        try queries.blobs.answer(self)
    }

    static var blank: Self { Self(user: .zero, blob: .zero) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &blob)
    }
}

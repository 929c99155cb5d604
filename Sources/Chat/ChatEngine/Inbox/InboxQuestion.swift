import Bytes
import ChatModel

/// Which are the best places of a user's inbox below a cursor?
struct InboxQuestion: RowQuestion, PortableRecord {
    typealias Part = [ListPlace]
    static let kind: QuestionKind = .inbox

    var user: UserID
    var cursor: ListPlace?
    var count: Int

    func answer(in queries: ChatQueries<some RowView>) throws -> [ListPlace] {
        try queries.inbox.answer(self)
    }

    static var blank: Self { Self(user: .zero, cursor: nil, count: 0) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &cursor)
        try coder.field(&count, as: .number(max: 1 << 20))
    }
}

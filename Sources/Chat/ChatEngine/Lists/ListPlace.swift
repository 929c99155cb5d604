import Bytes
import ChatModel

/// A place in the order of a list. Greater places come first.
struct ListPlace: Comparable, PortableRecord {
    var atMs: Milliseconds
    var conversation: ConversationID

    init(atMs: Milliseconds, conversation: ConversationID) {
        (self.atMs, self.conversation) = (atMs, conversation)
    }

    init(_ item: KeptList.Item) { (atMs, conversation) = (item.atMs, item.conversation) }

    /// The place that a client's cursor names, if it has given one.
    static func named(by cursor: String?) throws -> ListPlace? {
        guard let parts = cursor?.split(separator: "_") else { return nil }
        guard parts.count == 2, let atMs = Milliseconds(parts[0], radix: 36),
            let conversation = ConversationID(String(parts[1]))
        else { throw ServiceError.invalid("cursor", "is not one of ours") }
        return ListPlace(atMs: atMs, conversation: conversation)
    }

    var cursor: String { String(atMs, radix: 36) + "_\(conversation)" }

    static func < (one: Self, other: Self) -> Bool {
        one.atMs != other.atMs ? one.atMs < other.atMs : one.conversation < other.conversation
    }

    static var blank: Self { Self(atMs: 0, conversation: .zero) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&atMs, &conversation)
    }
}

/// Keeps the greatest places below a cursor, so that a page need not sort the whole list.
struct BestPlaces {
    /// The greatest comes first.
    private(set) var places: [ListPlace] = []
    private let countMax: Int
    private let cursor: ListPlace?

    init(countMax: Int, below cursor: ListPlace?) {
        (self.countMax, self.cursor) = (countMax, cursor)
    }

    /// False if neither this place nor a lower one can get in.
    func hasRoom(for place: ListPlace) -> Bool {
        places.count < countMax || place > places[countMax - 1]
    }

    mutating func offer(_ place: ListPlace) {
        guard hasRoom(for: place), cursor.map({ place < $0 }) ?? true else { return }
        if places.count == countMax { places.removeLast() }
        places.insert(place, at: places.firstIndex { $0 < place } ?? places.count)
    }
}

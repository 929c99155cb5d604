import Bytes
import ChatEngine
import ChatModel
import LSMTree
import MagpieStore
import SortedTable

/// Turns the KEY of any command or option into the bytes that the wanted keys start with.
struct KeyLookup {
    static let help: String = """
        KEY is an identifier or its first four or more digits (all rows of that user, conversation \
        or file), @NAME of a user, the title of a group, CONVERSATION/SEQ for one entry, or \
        hexadecimal bytes. In a store of the library it is the start of a key as text. A KEY that \
        begins with 0x is always bytes.
        """
    private static let candidatesMax: Int = 10

    private let rows: PresentRows

    /// Names are looked up in the data directory that `path` lies in.
    static func prefix(_ text: String, around path: String, places: Places) throws -> [UInt8] {
        let literal = try? KeyText.parse(text)
        if let literal, text.hasPrefix("0x") { return literal }
        if isOfLibrary(path, places) {
            guard !text.isEmpty, !text.hasPrefix("0x") else {
                throw UsageMistake("\(FieldText.quoted(text)) is no key. \(help)")
            }
            return Array(text.utf8)
        }
        // Bytes and whole identifiers also work for a lone table and in a damaged directory.
        var isOpen = false
        var found: [UInt8]?
        do {
            let lookup = KeyLookup(rows: try PresentRows(around: path, places: places))
            isOpen = true
            found = try lookup.prefix(text)
        } catch {
            if literal == nil || (isOpen && error is UsageMistake) { throw error }
        }
        guard !text.isEmpty, let found = found ?? literal else {
            throw UsageMistake("no title or identifier fits \(FieldText.quoted(text)). \(help)")
        }
        return found
    }

    /// The conversation with a title, an identifier or the start of one.
    static func conversation(_ text: String, in rows: PresentRows) throws -> ConversationID {
        guard let id = try ConversationID(text) ?? KeyLookup(rows: rows).owner(text) else {
            throw UsageMistake("no title or identifier fits \(FieldText.quoted(text))")
        }
        return id
    }

    /// Whether the keys under a path are the library's. A table tells, wherever it was copied to.
    static func isOfLibrary(_ path: String, _ places: Places) -> Bool {
        if places.dataDirectory(around: path).map(places.isLibrary) == true { return true }
        let inspector = TableInspector(places: places, report: .silent)
        let table = try? places.tables(path).lazy.compactMap { try? inspector.open($0) }.first
        return table?.properties.keyspace == Keyspace.store.rawValue
    }

    private func prefix(_ text: String) throws -> [UInt8]? {
        if text.hasPrefix("@") {
            return try KeyText.parse(rows.user(named: String(text.dropFirst())).description)
        }
        if let literal = try? KeyText.parse(text) {
            if try text.contains("-") || startsAnyKey(literal) { return literal }
        }
        if let id = try owner(text) { return try KeyText.parse(id.description) }
        guard let (name, seq) = KeyText.splitEntry(text), let id = try owner(name) else {
            return nil
        }
        return KeySchema.entry(id, seq)
    }

    private func startsAnyKey(_ bytes: [UInt8]) throws -> Bool {
        try KeySchema.all.contains {
            try firstKey($0.keyspace, from: bytes)?.starts(with: bytes) == true
        }
    }

    private func owner(_ text: String) throws -> ConversationID? {
        var found = try ids(startingWith: text)
        if found.isEmpty { found = try conversations(titled: text) }
        guard found.count > 1 else { return found.first }
        let ids = found.sorted().map(\.description).joined(separator: ", ")
        throw UsageMistake("\(FieldText.quoted(text)) is ambiguous: it fits \(ids)")
    }

    /// An identifier begins with its slot, so those with the same start are neighbours.
    private func ids(startingWith text: String) throws -> Set<ConversationID> {
        let digits = text.lowercased().filter { $0 != "-" }
        guard (4...32).contains(digits.count),
            let bytes = Hex.decode(digits + String(repeating: "0", count: 32 - digits.count)),
            let lowest = ConversationID(bytes: bytes)
        else { return [] }
        var found: Set<ConversationID> = []
        for keyspace in [Keyspace.entries, .conversations, .accounts, .media] {
            var lower = try KeyText.parse(lowest.description)
            while found.count < Self.candidatesMax, let key = try firstKey(keyspace, from: lower),
                let id = ConversationID(bytes: key.dropFirst(2).prefix(16)),
                Hex.encode(id.bytes).hasPrefix(digits)
            {
                found.insert(id)
                let partition = Array(key.prefix(KeySchema.partitionBytes))
                guard let next = OrderedKey.successor(ofPrefix: partition) else { break }
                lower = next
            }
        }
        return found
    }

    /// Only open groups are indexed by title, so this reads the head of each conversation.
    private func conversations(titled title: String) throws -> Set<ConversationID> {
        let (queries, slots) = (rows.queries, Slot(rawValue: 0)...Slot(rawValue: .max))
        var found: Set<ConversationID> = []
        var last: ConversationID?
        while found.count < Self.candidatesMax,
            let id = try queries.list.conversations(in: slots, after: last, limit: 1).first
        {
            let name = try queries.exports.exportHead(of: id, for: nil)?.name
            if name?.lowercased() == title.lowercased() { found.insert(id) }
            last = id
        }
        return found
    }

    private func firstKey(_ keyspace: Keyspace, from lower: [UInt8]) throws -> [UInt8]? {
        var first: [UInt8]?
        try rows.scan(keyspace, from: lower, to: [0xFF], isReversed: false) { key, _ in
            first = Array(key)
            return false
        }
        return first
    }
}

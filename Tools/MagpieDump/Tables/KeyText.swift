import Bytes
import ChatEngine
import ChatModel
import LSMTree
import MagpieStore
import SortedTable

/// Keys as people read and write them.
struct KeyText {
    /// Print bytes only.
    var isHex = false
    /// With `--text`.
    var text: ChatText?

    /// A user key: in the words of the chat schema when its keyspace and layout are known, else
    /// hexadecimal.
    func describe(_ key: [UInt8], keyspace: UInt8) -> String {
        describe(key, keyspace: keyspace, DecodedKey(Keyspace(rawValue: keyspace), key))
    }

    /// The same for a caller that has decoded the key.
    func describe(_ key: [UInt8], keyspace: UInt8, _ decoded: DecodedKey?) -> String {
        if !isHex {
            if text != nil, keyspace == Keyspace.store.rawValue { return StoreText.describe(key) }
            if let decoded { return FieldText(text: text).words(decoded) }
        }
        return "0x" + hex(key: key, keyspace: keyspace) + (withholds(key, keyspace) ? "…" : "")
    }

    /// The stored bytes of a key. All output takes them from here and from
    /// ``hex(value:of:keyspace:)``, so that without `--hex` they show no more than the words do.
    /// A key with a secret or with withheld text ends behind the byte that names its kind.
    func hex(key: [UInt8], keyspace: UInt8) -> String {
        Hex.encode(withholds(key, keyspace) ? Array(key.prefix(Self.kindEnd)) : key)
    }

    /// The same for a key that ends with its sequence number.
    func hex(internalKey: [UInt8], keyspace: UInt8) -> String {
        let key = Array(internalKey.dropLast(InternalKey.trailerBytes))
        return withholds(key, keyspace)
            ? hex(key: key, keyspace: keyspace) : Hex.encode(internalKey)
    }

    /// The stored bytes of a value; nil if they may hold a secret or withheld text.
    func hex(value: [UInt8], of key: [UInt8], keyspace: UInt8) -> String? {
        if isHex || value.isEmpty { return Hex.encode(value) }
        if keyspace == Keyspace.store.rawValue { return text == nil ? nil : Hex.encode(value) }
        // A value may repeat its key, as that of an invitation does.
        guard !withholds(key, keyspace),
            let fields = try? DecodedKey(Keyspace(rawValue: keyspace), key)?.fields(of: value),
            !FieldText(text: text).withholds(fields)
        else { return nil }
        return Hex.encode(value)
    }

    private static let kindEnd: Int = KeySchema.partitionBytes + 1

    private func withholds(_ key: [UInt8], _ keyspace: UInt8) -> Bool {
        // The keys of the other keyspaces consist of identifiers and numbers.
        guard !isHex, keyspace == Keyspace.meta.rawValue, key.count > Self.kindEnd else {
            return false
        }
        // The bound of a block or of a range may be a part of a key.
        guard let decoded = DecodedKey(.meta, key) else { return true }
        return FieldText(text: text).withholds(.record(decoded.parts))
    }

    /// The name of a keyspace.
    static func keyspaceName(_ keyspace: UInt8) -> String {
        (KeySchema.all + [.store]).first { $0.keyspace.rawValue == keyspace }?.name ?? "\(keyspace)"
    }

    /// The two parts of `CONVERSATION/SEQ`.
    static func splitEntry(_ text: String) -> (conversation: String, seq: EntrySequence)? {
        guard let slash = text.lastIndex(of: "/"), slash > text.startIndex,
            let seq = EntrySequence(text[slash...].dropFirst())
        else { return nil }
        return (String(text[..<slash]), seq)
    }

    /// The bytes that a key given on the command line starts with: an identifier (UUID text) stands
    /// for its partition, `ID/SEQ` for an entry, and anything else is hexadecimal.
    static func parse(_ text: String) throws -> [UInt8] {
        let digits = text.hasPrefix("0x") ? text.dropFirst(2) : text[...]
        if let bytes = Hex.decode(digits), !bytes.isEmpty, !text.contains("-") { return bytes }
        if let id = Identifier<UserKind>(text) {
            var key = OrderedKey()
            key.append(id.slot.rawValue)
            key.append(id.high)
            key.append(id.low)
            return key.bytes
        }
        if let (name, seq) = splitEntry(text), let id = ConversationID(name) {
            return KeySchema.entry(id, seq)
        }
        throw UsageMistake("a key is an identifier, ID/SEQ or hexadecimal digits, not '\(text)'")
    }
}

extension UInt64 {
    /// 16 hexadecimal digits.
    var hex: String { Hex.encode(word: self) }
}

import Bytes
import ChatEngine
import ChatModel
import LSMTree
import MagpieStore

/// Keys as people read and write them.
struct KeyText {
    /// Print bytes only.
    var isHex = false
    /// With `--text`.
    var text: ChatText?

    /// A user key: in the words of the chat schema when its keyspace and layout are known, else
    /// hexadecimal.
    func describe(_ key: [UInt8], keyspace: UInt8) -> String {
        if !isHex {
            if text != nil, keyspace == Keyspace.store.rawValue { return StoreText.describe(key) }
            let words = KeySchema.describe(keyspace: Keyspace(rawValue: keyspace), key: key)
            if !words.hasPrefix("unknown ") { return text?.named(words) ?? words }
        }
        return "0x" + Hex.encode(key)
    }

    /// The name of a keyspace.
    static func keyspaceName(_ keyspace: UInt8) -> String {
        (KeySchema.all + [.store]).first { $0.keyspace.rawValue == keyspace }?.name ?? "\(keyspace)"
    }

    /// As ``parse(_:)``; `@NAME` is a user of the first path's data directory.
    static func parse(_ text: String, in paths: [String]) throws -> [UInt8] {
        guard text.hasPrefix("@"), let path = paths.first else { return try parse(text) }
        let rows = try TableRows(around: path, places: Places())
        return try parse(rows.user(named: String(text.dropFirst())).description)
    }

    /// The bytes that a key given on the command line starts with: an identifier (UUID text) stands
    /// for its partition, anything else is hexadecimal with or without `0x`.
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
        throw UsageMistake("a key is an identifier or hexadecimal digits, not '\(text)'")
    }
}

extension UInt64 {
    /// 16 hexadecimal digits.
    var hex: String { Hex.encode(word: self) }
}

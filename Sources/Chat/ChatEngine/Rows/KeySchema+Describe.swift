private import Bytes
private import ChatModel
package import LSMTree

extension KeySchema {
    /// A key in words, for dumps: `member 0b6f… user 7c21…`. A key that is none of ours comes back
    /// as its bytes.
    package static func describe(keyspace: Keyspace, key: [UInt8]) -> String {
        key.withUnsafeBytes { describe(keyspace: keyspace, key: $0) }
    }

    /// ``describe(keyspace:key:)-(Keyspace,[UInt8])`` for a buffer.
    package static func describe(keyspace: Keyspace, key: UnsafeRawBufferPointer) -> String {
        words(keyspace, key) ?? "unknown 0x\(Hex.encode(key))"
    }

    private static func words(_ keyspace: Keyspace, _ key: UnsafeRawBufferPointer) -> String? {
        guard let slot = OrderedKey.integer(UInt16.self, in: key, at: 0),
            let owner = id(key, at: 2)
        else { return nil }
        let tail = UnsafeRawBufferPointer(rebasing: key[partitionBytes...])
        guard keyspace != .meta else {
            guard slot >= Slot.count, let field = tail.first else { return nil }
            if field == 3, tail.count == 25, let ms = number(tail, at: 1),
                let user = id(tail, at: 9)
            {
                return "changed profile user \(user) at \(ms)"
            }
            if let table = ShardTable(rawValue: field) {
                let rest = Hex.encode(Array(tail.dropFirst()))
                return "\(table) of shard \(Int(slot) - Slot.count) 0x\(rest)"
            }
            guard tail.count == 1 else { return nil }
            switch field {
            case 0: return "stamp of shard \(Int(slot) - Slot.count)"
            case 1 where slot == UInt16(Slot.count): return "map of the cluster"
            case 2 where slot == UInt16(Slot.count): return "key of the cluster"
            default: return nil
            }
        }
        switch keyspace {
        case .entries: return words("entry \(owner)", [.number("seq")], tail, from: 0)
        case .dedup:
            let parts: [Part] =
                tail.count == 16
                ? [.number("end of user"), .number("hash of cid")] : [.id("user"), .id("cid")]
            return words("dedup \(owner)", parts, tail, from: 0)
        case .work:
            guard let kind = tail.first else { return nil }
            let parts: [Part] = tail.count > 1 ? [.id("user")] : []
            return words("work kind \(kind) \(owner)", parts, tail, from: 1)
        default:
            guard let number = tail.first, let field = fields[keyspace]?[number] else { return nil }
            return words("\(field.name) \(owner)", field.parts, tail, from: 1)
        }
    }

    /// `name` and the parts; nil unless they fill `tail` exactly.
    private static func words(
        _ name: String, _ parts: [Part], _ tail: UnsafeRawBufferPointer, from start: Int
    ) -> String? {
        var words = name
        var offset = start
        for part in parts {
            switch part {
            case .id(let label):
                guard let id = id(tail, at: offset) else { return nil }
                words += " \(label) \(id)"
                offset += 16
            case .number(let label):
                guard let number = number(tail, at: offset) else { return nil }
                words += " \(label) \(number)"
                offset += 8
            }
        }
        return offset == tail.count ? words : nil
    }

    private static func number(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> UInt64? {
        OrderedKey.integer(UInt64.self, in: bytes, at: offset)
    }

    private static func id(
        _ bytes: UnsafeRawBufferPointer, at offset: Int
    ) -> Identifier<UserKind>? {
        guard let high = number(bytes, at: offset), let low = number(bytes, at: offset + 8) else {
            return nil
        }
        return Identifier(high: high, low: low)
    }
}

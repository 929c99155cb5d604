import Bytes
import ChatEngine
import ChatModel

/// Decoded rows as words and as JSON. This is where people's text is shown or withheld.
struct FieldText {
    /// With `--text`.
    let text: ChatText?

    /// Text in quotes, with an escape for each character that a terminal would obey.
    static func quoted(_ text: String) -> String { text.jsonText }

    func words(_ key: DecodedKey) -> String {
        let owner = key.owner.map { ($0.name == "shard" ? "of shard " : "") + words($0.value) }
        return ([key.name, owner].compactMap(\.self) + key.parts.compactMap(phrase))
            .joined(separator: " ")
    }

    /// A record leaves out its empty lists, and the flags that are not set.
    func words(_ field: RowField) -> String {
        switch field {
        case .number(let number): "\(number)"
        case .signed(let number): "\(number)"
        case .flag(let isSet): "\(isSet)"
        case .time(let ms): ms == 0 ? "0" : ms == .max ? "forever" : UTCTime(ms: ms).iso
        case .id(let id): text?.named(id) ?? id
        case .word(let word):
            word.isEmpty || ShownName.cleaned(word) != word ? Self.quoted(word) : word
        case .text(let written):
            isShown(written) ? Self.quoted(written) : "<\(written.utf8.count) bytes>"
        case .secret: "<secret>"
        case .list(let items): "[" + items.map(words).joined(separator: "; ") + "]"
        case .record(let members): members.compactMap(phrase).joined(separator: ", ")
        }
    }

    func json(_ key: DecodedKey) -> any JSONWritable {
        let parts = [key.owner].compactMap(\.self) + key.parts
        return JSONObject(members: parts.map { (Self.camelCase($0.name), json($0.value)) })
    }

    func json(_ field: RowField) -> any JSONWritable {
        switch field {
        case .number(let number), .time(let number): number
        case .signed(let number): Int(number)
        case .flag(let isSet): isSet
        case .id(let word), .word(let word): word
        case .text(let written) where isShown(written): written
        case .text(let written): ["hidden": "text", "bytes": written.utf8.count] as JSONObject
        case .secret: ["hidden": "secret"] as JSONObject
        case .list(let items): JSONList(items.map(json))
        case .record(let members): JSONObject(members: members.map { ($0.name, json($0.value)) })
        }
    }

    /// Whether a part of the field is left out, which the stored bytes would give away.
    func withholds(_ field: RowField) -> Bool {
        switch field {
        case .number, .signed, .flag, .time, .id, .word: false
        case .text(let written): !isShown(written)
        case .secret: true
        case .list(let items): items.contains(where: withholds)
        case .record(let members): members.contains { withholds($0.value) }
        }
    }

    private func isShown(_ written: String) -> Bool { text != nil || written.isEmpty }

    private func phrase(_ member: (name: String, value: RowField)) -> String? {
        let (name, value) = member
        switch value {
        case .flag(let isSet): return isSet ? name : nil
        case .list(let items) where items.isEmpty: return nil
        case .record: return "\(name) (\(words(value)))"
        case .time where name.hasSuffix("Ms"): return "\(name.dropLast(2)) \(words(value))"
        default: return "\(name) \(words(value))"
        }
    }

    private static func camelCase(_ name: String) -> String {
        let words = name.split(separator: " ")
        let later = words.dropFirst().map { $0.prefix(1).uppercased() + $0.dropFirst() }
        return words.prefix(1).joined() + later.joined()
    }
}

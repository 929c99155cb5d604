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
        var line = Array(key.name.utf8)
        line.reserveCapacity(128)
        if let owner = key.owner {
            line += (owner.name == "shard" ? " of shard " : " ").utf8
            write(owner.value, to: &line)
        }
        write(key.parts, first: " ", separator: " ", to: &line)
        return String(decoding: line, as: UTF8.self)
    }

    /// A record leaves out its empty lists, and the flags that are not set.
    func words(_ field: RowField) -> String {
        var line: [UInt8] = []
        line.reserveCapacity(256)
        write(field, to: &line)
        return String(decoding: line, as: UTF8.self)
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

    /// All fields of a row share one buffer, since a scan prints millions of them.
    private func write(_ field: RowField, to line: inout [UInt8]) {
        switch field {
        case .number(let number): line += String(number).utf8
        case .signed(let number): line += String(number).utf8
        case .flag(let isSet): line += String(isSet).utf8
        case .time(let ms):
            line += (ms == 0 ? "0" : ms == .max ? "forever" : UTCTime(ms: ms).iso).utf8
        case .id(let id): line += (text?.named(id) ?? id).utf8
        case .word(let word) where !word.isEmpty && ShownName.cleaned(word) == word:
            line += word.utf8
        case .word(let word): word.writeJSON(to: &line)
        case .text(let written) where isShown(written): written.writeJSON(to: &line)
        case .text(let written): line += "<\(written.utf8.count) bytes>".utf8
        case .secret: line += "<secret>".utf8
        case .list(let items):
            line += "[".utf8
            for index in items.indices {
                if index > 0 { line += "; ".utf8 }
                write(items[index], to: &line)
            }
            line += "]".utf8
        case .record(let members): write(members, first: "", separator: ", ", to: &line)
        }
    }

    /// The first member that is shown stands behind `first`, and the others behind `separator`.
    private func write(
        _ members: [(name: String, value: RowField)], first: String, separator: String,
        to line: inout [UInt8]
    ) {
        var before = first
        for (name, value) in members {
            if case .flag(false) = value { continue }
            if case .list(let items) = value, items.isEmpty { continue }
            line += before.utf8
            line += name.utf8
            before = separator
            if case .time = value, name.hasSuffix("Ms") { line.removeLast(2) }
            switch value {
            case .flag: break
            case .record:
                line += " (".utf8
                write(value, to: &line)
                line += ")".utf8
            default:
                line += " ".utf8
                write(value, to: &line)
            }
        }
    }

    private static func camelCase(_ name: String) -> String {
        let words = name.split(separator: " ")
        let later = words.dropFirst().map { $0.prefix(1).uppercased() + $0.dropFirst() }
        return words.prefix(1).joined() + later.joined()
    }
}

import Bytes
import ChatEngine
import LSMTree
import MagpieStore

/// One version of a row, as a line of words or of JSON.
struct RowLine {
    let keys: KeyText
    let keyspace: UInt8
    let key: [UInt8]
    /// The tree's sequence number, which has nothing to do with the seq of an entry.
    /// Nil for a row that is only in the log.
    let sequence: UInt64?
    /// Nil for a delete.
    let value: [UInt8]?
    var showsValue: Bool = true

    var words: String {
        let decoded = decode()
        let shown = showsValue ? value.map { words(of: $0, decoded) } ?? "" : ""
        let number = sequence.map { " #\($0)" } ?? ""
        return "\(keys.describe(key, keyspace: keyspace, decoded))  \(type)\(number)  "
            + "\(value?.count ?? 0) bytes" + (shown.isEmpty ? "" : "  " + shown)
    }

    var json: JSONObject {
        let decoded = decode()
        var json: JSONObject = [
            "key": keys.hex(key: key, keyspace: keyspace),
            "words": keys.describe(key, keyspace: keyspace, decoded),
            "sequence": sequence ?? 0, "type": type, "bytes": value?.count ?? 0,
        ]
        if showsValue {
            if let bytes = hex(value ?? []) { json.members.append(("value", bytes)) }
            if let text = value.flatMap(sentence) { json.members.append(("text", text)) }
        }
        json.members.append(("keyspaceName", KeyText.keyspaceName(keyspace)))
        guard let decoded else { return json }
        json = json + ["rowKind": decoded.kind, "keyFields": fields.json(decoded)]
        guard showsValue, let value else { return json }
        do {
            return json + ["fields": fields.json(try decoded.fields(of: value))]
        } catch {
            return json + ["undecodable": "\(error)"]
        }
    }

    private var type: String { value == nil ? "delete" : "put" }
    private var fields: FieldText { FieldText(text: keys.text) }

    private func decode() -> DecodedKey? { DecodedKey(Keyspace(rawValue: keyspace), key) }

    private func hex(_ value: [UInt8]) -> String? {
        keys.hex(value: value, of: key, keyspace: keyspace)
    }

    private func sentence(_ value: [UInt8]) -> String? {
        value.withUnsafeBytes { keys.text?.describe(keyspace, key: key, value: $0) }
    }

    private func words(of value: [UInt8], _ decoded: DecodedKey?) -> String {
        if let sentence = sentence(value) { return sentence }
        if keyspace == Keyspace.store.rawValue { return hex(value) ?? "--text shows the value" }
        guard !keys.isHex, let decoded else { return hex(value) ?? "--hex shows the bytes" }
        do {
            return fields.words(try decoded.fields(of: value))
        } catch {
            return "undecodable (\(error)); --hex shows the bytes"
        }
    }
}

import Bytes
import LSMTree
import MagpieStore

/// `db export` of a store of the library: its live rows as JSON lines, in the order of their keys.
struct RowExporter {
    let rows: PresentRows
    let write: (String) -> Void

    func export(prefix: [UInt8]) throws {
        var unsure: Set<[UInt8]> = []
        rows.replay?.forEachRow { row, origin in
            if !origin.isCommitted, row.kind == .put { unsure.insert(Array(row.key)) }
        }
        let end =
            OrderedKey.successor(ofPrefix: prefix)
            ?? [UInt8](repeating: .max, count: Store.keyBytesMax + 1)
        try rows.scan(.store, from: prefix, to: end, isReversed: false) { key, value in
            var line = JSONObject(
                members: [("type", "row"), Self.member("key", key), Self.member("value", value)])
            if unsure.contains(Array(key)) { line.members.append(("isCommitted", false)) }
            write(line.jsonText + "\n")
            return true
        }
    }

    /// A JSON string holds only UTF-8, so other bytes go under a name of their own.
    private static func member(
        _ name: String, _ bytes: UnsafeRawBufferPointer
    ) -> (String, any JSONWritable) {
        if let text = String(validating: bytes, as: UTF8.self) { return (name, text) }
        return (name + "Hex", Hex.encode(Array(bytes)))
    }
}

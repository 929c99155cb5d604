import Bytes
import ChatModel
import LSMTree
import MagpieStore

/// What `--text` shows of a directory of the library, whose keys and values may be any bytes.
enum StoreText {
    /// Printable text in quotes, and anything else in hexadecimal.
    static func describe(_ bytes: [UInt8]) -> String {
        guard let text = String(validating: bytes, as: UTF8.self), ShownName.cleaned(text) == text
        else { return "0x" + Hex.encode(bytes) }
        return JSONText.quoted(text)
    }

    /// The first `depth` parts of a key, each of which is ASCII text that ends with `/` or `:`. Of
    /// a key without such a part, it is the first `depth` bytes.
    static func prefix(of key: UnsafeRawBufferPointer, depth: Int) -> UnsafeRawBufferPointer {
        var (parts, end) = (0, min(depth, key.count))
        for (place, byte) in key.enumerated() {
            guard parts < depth, (0x20..<0x7F).contains(byte) else { break }
            if byte == UInt8(ascii: "/") || byte == UInt8(ascii: ":") {
                (parts, end) = (parts + 1, place + 1)
            }
        }
        return UnsafeRawBufferPointer(rebasing: key[..<end])
    }

    /// A line for each change of a batch, or nil if the command is not the library's.
    static func describe(command: UnsafeRawBufferPointer) -> [String]? {
        var rows = WriteBatch()
        guard (try? StoreBatchFormat.decode(command, into: &rows)) != nil else { return nil }
        var lines: [String] = []
        rows.forEach { row in
            let (key, value) = (describe(Array(row.key)), describe(Array(row.value)))
            switch row.kind {
            case .put: lines.append("put \(key) = \(value)")
            case .delete: lines.append("delete \(key)")
            case .rangeDelete: lines.append("delete from \(key) to \(value)")
            }
        }
        return lines
    }
}

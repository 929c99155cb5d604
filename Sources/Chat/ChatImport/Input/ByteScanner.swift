import ChatText
import Foundation

/// Splits a stream into lines or JSON values, and holds only one of them at a time.
///
/// It finds where a value ends and leaves the rest to `JSON`, so a fault inside an element of an
/// array costs only that element.
final class ByteScanner {
    /// The JSON around the values is broken, or ends early.
    struct Malformed: Error {}

    /// Bytes of the largest value. Mattermost writes a whole thread in one line.
    static let limit = 64 << 20
    /// Bytes that are kept of a larger one, to show what it was.
    static let excerptBytes = 1_000

    /// Whether the last line was above its limit.
    private(set) var wasCut = false

    private let source: ChunkReader
    private var buffer: [UInt8] = []
    private var position = 0
    private let name: String
    private var isAtStart: Bool = true

    init(_ source: ChunkReader, name: String = "") { (self.source, self.name) = (source, name) }

    /// The next line without its line feed, or an excerpt if it exceeds `limit`; nil at the end.
    func line(limit: Int = ByteScanner.limit) throws -> [UInt8]? {
        // The rest of a line is skipped only now, since the caller may not want another.
        while wasCut, try fill() {
            let end = endOfLine()
            (position, wasCut) = (min(end + 1, buffer.count), end == buffer.count)
        }
        guard try fill() else { return nil }
        var line: [UInt8] = []
        while try fill() {
            let end = endOfLine()
            line += buffer[position..<end]
            wasCut = line.count > limit
            if wasCut { return Array(line.prefix(Self.excerptBytes)) }
            position = min(end + 1, buffer.count)
            if end < buffer.count { break }
        }
        return try validated(line)
    }

    /// The index of the next line feed, or the end of the buffer.
    private func endOfLine() -> Int {
        buffer.withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress,
                let found = memchr(base + position, 0x0A, bytes.count - position)
            else { return bytes.count }
            return UnsafeRawPointer(found) - base
        }
    }

    /// The next byte that is no white space; it stays unread.
    func peekToken() throws -> UInt8? {
        while try fill() {
            if buffer[position] > 0x20 { return buffer[position] }
            position += 1
        }
        return nil
    }

    /// Walks an object. `body` gets each key and must read or skip its value.
    func members(_ body: (String) throws -> Void) throws {
        try walk(from: "{", to: "}") {
            let key = try rawValue(limit: 1000).bytes
            guard try take(":") else { throw Malformed() }
            try body(String(decoding: key.dropFirst().dropLast(), as: UTF8.self))
        }
    }

    /// Walks an array. `body` must read or skip one value.
    func elements(_ body: () throws -> Void) throws {
        try walk(from: "[", to: "]", body)
    }

    /// The next value, which does not exist if it is invalid or too large.
    func value() throws -> JSON {
        let (bytes, isCut) = try rawValue(limit: Self.limit)
        return JSON(isCut ? bytes : try validated(bytes), isCut: isCut)
    }

    func skipValue() throws { _ = try rawValue(limit: 0) }

    /// Null counts as empty.
    private func walk(
        from open: Unicode.Scalar, to close: Unicode.Scalar, _ body: () throws -> Void
    )
        throws
    {
        if try peekToken() == UInt8(ascii: "n") { return try skipValue() }
        guard try take(open) else { throw Malformed() }
        while try !take(close) {
            try body()
            guard try take(",") || peekToken() == UInt8(ascii: close) else { throw Malformed() }
        }
    }

    /// All five programs write UTF-8.
    private var foreignText: ImportError {
        ImportError(
            "\(name) is not UTF-8. Import the file as the program wrote it, or save it as UTF-8.")
    }

    private func validated(_ bytes: [UInt8]) throws -> [UInt8] {
        guard String(validating: bytes, as: UTF8.self) != nil else { throw foreignText }
        return bytes
    }

    private func take(_ sign: Unicode.Scalar) throws -> Bool {
        guard try peekToken() == UInt8(ascii: sign) else { return false }
        position += 1
        return true
    }

    /// The bytes of the next value; only an excerpt if there are more than `limit`.
    private func rawValue(limit: Int) throws -> (bytes: [UInt8], isCut: Bool) {
        _ = try peekToken()
        var (bytes, count, extent) = ([UInt8](), 0, Extent())
        while try fill() {
            let end = buffer.withUnsafeBufferPointer { extent.end(in: $0, from: position) }
            let piece = buffer[position..<(end ?? buffer.count)]
            position += piece.count
            count += piece.count
            if count <= limit { bytes += piece }
            if end == nil { continue }
            if count == 0 { break }
            return count <= limit ? (bytes, false) : (Array(bytes.prefix(Self.excerptBytes)), true)
        }
        throw Malformed()
    }

    private func fill() throws -> Bool {
        while position == buffer.count {
            guard let piece = try source.next() else { return false }
            (buffer, position) = (piece, 0)
            guard exchange(&isAtStart, with: false) else { continue }
            while buffer.count < 3, let more = try source.next() { buffer += more }
            if buffer.starts(with: "\u{FEFF}".utf8) { position = 3 }
            // UTF-16 would otherwise pass for broken JSON.
            if buffer.prefix(2).contains(where: { $0 == 0 || $0 >= 0xFE }) { throw foreignText }
        }
        return true
    }

    /// Follows strings and brackets across pieces.
    private struct Extent {
        var depth = 0
        var isInString = false
        var isEscaped = false

        /// The index behind the value, or nil if it goes on in the next piece.
        mutating func end(in bytes: UnsafeBufferPointer<UInt8>, from start: Int) -> Int? {
            var index = start
            while index < bytes.count {
                let byte = bytes[index]
                index += 1
                if isEscaped {
                    isEscaped = false
                } else if byte == 0x22 {  // "
                    isInString.toggle()
                    if !isInString, depth == 0 { return index }
                } else if isInString {
                    isEscaped = byte == 0x5C  // backslash
                } else if byte | 0x20 == 0x7B {  // [ {
                    depth += 1
                } else if byte | 0x20 == 0x7D {  // ] }
                    depth -= 1
                    if depth <= 0 { return depth == 0 ? index : index - 1 }
                } else if byte == 0x2C, depth == 0 {  // ,
                    return index - 1
                }
            }
            return nil
        }
    }
}

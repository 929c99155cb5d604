package import Bytes

/// Encoded commands, in order, as log entries and peer frames carry them.
///
/// An array of arrays would be simpler, but costs an allocation for each command, on every node
/// that forwards or applies it. Here all commands share one buffer.
package struct CommandList: Equatable, Sendable, ExpressibleByArrayLiteral {
    /// How many commands it holds.
    package private(set) var count = 0
    /// Each command after its length.
    private var writer: ByteWriter

    /// An empty list with room for `capacity` bytes.
    package init(capacity: Int) { writer = ByteWriter(capacity: capacity) }

    package init(_ commands: [[UInt8]]) {
        self.init(capacity: 0)
        for command in commands { append(command) }
    }

    package init(arrayLiteral commands: [UInt8]...) { self.init(commands) }

    /// Reads what ``write(to:)`` appended. The commands themselves are not looked at.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        // An empty command takes one byte.
        let count = try reader.readCount(max: reader.remaining)
        var ahead = reader
        for _ in 0..<count { _ = try ahead.readPrefixed() }
        let bytes = try reader.readRaw(ahead.offset - reader.offset)
        self.init(capacity: bytes.count)
        self.count = count
        writer.write(raw: bytes)
    }

    /// Appends the count, then each command after its length.
    package func write(to target: inout ByteWriter) {
        target.write(varint: UInt64(count))
        writer.bytes.withUnsafeBytes { target.write(raw: $0) }
    }

    /// Bytes of the commands and their lengths.
    package var byteCount: Int { writer.count }

    /// Adds a command at the end.
    package mutating func append(_ command: [UInt8]) {
        writer.write(varint: UInt64(command.count))
        command.withUnsafeBytes { writer.write(raw: $0) }
        count += 1
    }

    /// Adds the commands of another list at the end.
    package mutating func append(contentsOf other: CommandList) {
        other.writer.bytes.withUnsafeBytes { writer.write(raw: $0) }
        count += other.count
    }

    /// What `transform` makes of each command. The bytes are valid only during the call.
    package func map<Value>(
        _ transform: (UnsafeRawBufferPointer) throws -> Value
    ) rethrows -> [Value] {
        var values: [Value] = []
        values.reserveCapacity(count)
        try visit { values.append(try transform($0)) }
        return values
    }

    /// Calls `body` with each command. The bytes are valid only during the call.
    package func visit(_ body: (UnsafeRawBufferPointer) throws -> Void) rethrows {
        try writer.bytes.withUnsafeBytes { raw in
            var reader = ByteReader(raw)
            while let command = try? reader.readPrefixed() { try body(command) }
        }
    }

    /// Lists are equal when their bytes are.
    package static func == (left: Self, right: Self) -> Bool {
        left.writer.bytes == right.writer.bytes
    }
}

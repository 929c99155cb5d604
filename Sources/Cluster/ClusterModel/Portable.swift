package import Bytes

/// A value that one node sends to another.
package protocol Portable: Sendable {
    /// Takes what ``write(to:)`` appended; throws ``DecodeError``.
    init(from reader: inout ByteReader) throws
    /// Appends at least one byte.
    func write(to writer: inout ByteWriter)
}

extension Portable {
    package init(unpacking bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { try Self(from: &$0) }
    }

    /// Its bytes.
    package var packed: [UInt8] {
        var writer = ByteWriter()
        write(to: &writer)
        return writer.bytes
    }
}

extension ByteWriter {
    /// Appends their count, then the values.
    package mutating func write(list values: [some Portable]) {
        write(varint: UInt64(values.count))
        for value in values { value.write(to: &self) }
    }

    /// Appends the number of a shard.
    package mutating func write(shard: UInt32) { write(varint: UInt64(shard)) }
}

extension ByteReader {
    /// Takes what ``ByteWriter/write(list:)`` appended.
    package mutating func readList<Value: Portable>() throws -> [Value] {
        var values: [Value] = []
        for _ in 0..<(try readCount(max: remaining)) { values.append(try Value(from: &self)) }
        return values
    }

    /// Takes the number of a shard.
    package mutating func readShard() throws(DecodeError) -> UInt32 {
        UInt32(try readCount(max: 1_024))
    }
}

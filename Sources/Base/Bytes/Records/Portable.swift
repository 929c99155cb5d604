/// A value with one layout in bytes, which is the same in commands, rows and frames.
///
/// A struct usually is a ``PortableRecord``, which lists its fields once. An enum writes the number
/// of its case and then its values, by ``ByteWriter/write(kind:_:)``.
package protocol Portable: Sendable {
    /// Takes what ``write(to:)`` appended.
    init(from reader: inout ByteReader) throws(DecodeError)
    /// Appends at least one byte.
    func write(to writer: inout ByteWriter)
    /// Takes a count and that many values. Only bytes have a faster way than one by one.
    static func readList(from reader: inout ByteReader, max: Int) throws(DecodeError) -> [Self]
    /// Appends the count and the values.
    static func write(_ list: [Self], to writer: inout ByteWriter)
}

extension Portable {
    package init(unpacking bytes: [UInt8]) throws {
        self = try ByteReader.readAll(bytes) { try Self(from: &$0) }
    }

    package var packed: [UInt8] {
        var writer = ByteWriter()
        write(to: &writer)
        return writer.bytes
    }

    package static func readList(from reader: inout ByteReader, max: Int) throws(DecodeError)
        -> [Self]
    {
        var list: [Self] = []
        for _ in 0..<(try reader.readCount(max: min(max, reader.remaining))) {
            list.append(try Self(from: &reader))
        }
        return list
    }

    package static func write(_ list: [Self], to writer: inout ByteWriter) {
        writer.write(varint: UInt64(list.count))
        for value in list { value.write(to: &writer) }
    }
}

extension ByteWriter {
    /// Appends the number of an enum's case, and then its values.
    package mutating func write<each Value: Portable>(kind: UInt8, _ values: repeat each Value) {
        write(kind)
        repeat (each values).write(to: &self)
    }
}

extension ByteReader {
    /// Takes a value of the type that the caller needs.
    package mutating func read<Value: Portable>() throws(DecodeError) -> Value {
        try Value(from: &self)
    }

    /// Takes the values of an enum's case, whose constructor tells their types and their order.
    package mutating func read<each Value: Portable, Result>(
        _ make: (repeat each Value) -> Result
    ) throws(DecodeError) -> Result {
        make(repeat try (each Value)(from: &self))
    }

    /// Takes a list of at most `max` values.
    package mutating func readList<Value: Portable>(max: Int) throws(DecodeError) -> [Value] {
        try Value.readList(from: &self, max: max)
    }

    /// The error for the byte that was just read, which names no case of `what`.
    package func unknown(_ what: String) -> DecodeError { .invalid(offset: offset - 1, what: what) }
}

/// An enum that is stored as its raw byte, and that dumps show by the name of its case.
package protocol PortableCase: Portable, FieldConvertible, RawRepresentable<UInt8> {}

extension PortableCase {
    package init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.readCase() }
    package func write(to writer: inout ByteWriter) { writer.write(rawValue) }
    package var asField: RowField { .word("\(self)") }
}

// Integers wider than a byte are varints.
extension Portable where Self: BinaryInteger {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        guard let number = Self(exactly: try reader.readVarint()) else {
            throw .invalid(offset: start, what: "number")
        }
        self = number
    }

    package func write(to writer: inout ByteWriter) { writer.write(varint: UInt64(self)) }
}

extension Int: Portable {}
extension UInt16: Portable {}
extension UInt32: Portable {}

extension UInt64: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self = try reader.readVarint()
    }
    package func write(to writer: inout ByteWriter) { writer.write(varint: self) }
}

extension UInt8: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.readByte() }
    package func write(to writer: inout ByteWriter) { writer.write(self) }

    package static func readList(from reader: inout ByteReader, max: Int) throws(DecodeError)
        -> [Self]
    {
        [UInt8](try reader.readRaw(try reader.readCount(max: max)))
    }

    package static func write(_ list: [Self], to writer: inout ByteWriter) {
        writer.write(prefixed: list)
    }
}

extension Bool: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.readFlag() }
    package func write(to writer: inout ByteWriter) { writer.write(flag: self) }
}

extension String: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.readText() }
    package func write(to writer: inout ByteWriter) { writer.write(text: self) }
}

extension Array: Portable where Element: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self = try reader.readList(max: .max)
    }
    package func write(to writer: inout ByteWriter) { Element.write(self, to: &writer) }
}

extension Optional: Portable where Wrapped: Portable {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        self = try reader.readFlag() ? .some(try Wrapped(from: &reader)) : .none
    }

    package func write(to writer: inout ByteWriter) {
        writer.write(flag: self != nil)
        if let self { self.write(to: &writer) }
    }
}

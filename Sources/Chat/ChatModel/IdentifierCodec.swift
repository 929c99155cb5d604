package import Bytes

extension Identifier: Portable, FieldConvertible {
    /// Stands in for an identifier that is still to be read.
    package static var zero: Self { Self(high: 0, low: 0) }

    package init(from reader: inout ByteReader) throws(DecodeError) { self = try reader.readID() }
    package func write(to writer: inout ByteWriter) { writer.write(id: self) }

    /// The id of an invitation is the code in its link.
    package var asField: RowField { Kind.self == Invitation.self ? .secret : .id(description) }
}

extension String {
    /// For a picture, which a client names by a blob's id.
    package var asBlob: RowField { BlobID(self)?.asField ?? asText }
}

extension ByteWriter {
    /// Appends the 16 bytes of an identifier.
    package mutating func write<Kind>(id: Identifier<Kind>) {
        write(high: id.high, low: id.low)
    }

    /// Appends a varint count, then 16 bytes each.
    package mutating func write<Kind>(ids: [Identifier<Kind>]) {
        write(varint: UInt64(ids.count))
        for id in ids { write(id: id) }
    }

    /// Appends a flag, and the identifier if there is one.
    package mutating func write<Kind>(optionalID id: Identifier<Kind>?) {
        write(flag: id != nil)
        if let id { write(id: id) }
    }
}

extension ByteRoom {
    /// Appends the 16 bytes of an identifier.
    @inline(__always)
    mutating func write<Kind>(id: Identifier<Kind>) { write(high: id.high, low: id.low) }
}

extension ByteReader {
    /// Takes the 16 bytes of an identifier.
    package mutating func readID<Kind>(
        _ type: Identifier<Kind>.Type = Identifier<Kind>.self
    ) throws(DecodeError) -> Identifier<Kind> {
        let (high, low) = try readHighAndLow()
        return Identifier(high: high, low: low)
    }

    /// Takes a count and that many identifiers.
    package mutating func readIDs<Kind>(
        _ type: Identifier<Kind>.Type = Identifier<Kind>.self
    ) throws(DecodeError) -> [Identifier<Kind>] {
        let count = try readCount(max: remaining / 16)
        var ids: [Identifier<Kind>] = []
        ids.reserveCapacity(count)
        for _ in 0..<count { ids.append(try readID()) }
        return ids
    }

    /// Takes 0, or 1 and an identifier.
    package mutating func readOptionalID<Kind>() throws(DecodeError) -> Identifier<Kind>? {
        try readFlag() ? try readID(Identifier<Kind>.self) : nil
    }
}

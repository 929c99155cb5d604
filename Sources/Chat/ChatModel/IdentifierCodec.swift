package import Bytes

/// How the parts that many formats share are laid out: identifiers as 16 bytes, truth as one byte
/// that is 0 or 1.
extension ByteWriter {
    /// Appends the 16 bytes of an identifier.
    package mutating func write<Kind>(id: Identifier<Kind>) {
        write(fixed: id.high.bigEndian)
        write(fixed: id.low.bigEndian)
    }

    /// Appends 1 for true, 0 for false.
    package mutating func write(flag: Bool) {
        write(flag ? UInt8(1) : UInt8(0))
    }

    /// Appends a varint count, then 16 bytes each.
    package mutating func write<Kind>(ids: [Identifier<Kind>]) {
        write(varint: UInt64(ids.count))
        for id in ids { write(id: id) }
    }

    /// Appends their count, then the numbers.
    package mutating func write(varints numbers: [UInt64]) {
        write(varint: UInt64(numbers.count))
        for number in numbers { write(varint: number) }
    }

    /// Appends 0, or 1 and the value.
    package mutating func write(optionalVarint value: UInt64?) {
        write(flag: value != nil)
        if let value { write(varint: value) }
    }

    /// Appends a flag, and the identifier if there is one.
    package mutating func write<Kind>(optionalID id: Identifier<Kind>?) {
        write(flag: id != nil)
        if let id { write(id: id) }
    }

    mutating func write(optionalFlag value: Bool?) {
        write(flag: value != nil)
        if let value { write(flag: value) }
    }

    /// Appends 0, or 1 and the text.
    package mutating func write(optionalText value: String?) {
        write(flag: value != nil)
        if let value { write(text: value) }
    }
}

extension ByteReader {
    /// Takes the 16 bytes of an identifier.
    package mutating func readID<Kind>(
        _ type: Identifier<Kind>.Type = Identifier<Kind>.self
    ) throws(DecodeError) -> Identifier<Kind> {
        let high = UInt64(bigEndian: try readFixed(UInt64.self))
        let low = UInt64(bigEndian: try readFixed(UInt64.self))
        return Identifier(high: high, low: low)
    }

    /// Takes a byte that must be 0 or 1.
    package mutating func readFlag() throws(DecodeError) -> Bool {
        let start = offset
        switch try readByte() {
        case 0: return false
        case 1: return true
        default: throw .invalid(offset: start, what: "flag")
        }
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

    /// Takes a varint that must fit 32 bits.
    package mutating func readVarint32() throws(DecodeError) -> UInt32 {
        let start = offset
        guard let value = UInt32(exactly: try readVarint()) else {
            throw .invalid(offset: start, what: "32-bit number")
        }
        return value
    }

    /// Takes what ``ByteWriter/write(varints:)`` appended.
    package mutating func readVarints() throws(DecodeError) -> [UInt64] {
        var numbers: [UInt64] = []
        for _ in 0..<(try readCount(max: remaining)) { numbers.append(try readVarint()) }
        return numbers
    }

    /// Takes 0, or 1 and a varint.
    package mutating func readOptionalVarint() throws(DecodeError) -> UInt64? {
        try readFlag() ? try readVarint() : nil
    }

    /// Takes 0, or 1 and an identifier.
    package mutating func readOptionalID<Kind>() throws(DecodeError) -> Identifier<Kind>? {
        try readFlag() ? try readID(Identifier<Kind>.self) : nil
    }

    mutating func readOptionalFlag() throws(DecodeError) -> Bool? {
        try readFlag() ? try readFlag() : nil
    }

    /// Takes a byte that must be a case of an enumeration.
    package mutating func readCase<Value: RawRepresentable<UInt8>>() throws(DecodeError) -> Value {
        guard let value = Value(rawValue: try readByte()) else {
            throw .invalid(offset: offset - 1, what: "case")
        }
        return value
    }

    /// Takes 0, or 1 and text.
    package mutating func readOptionalText() throws(DecodeError) -> String? {
        try readFlag() ? try readText() : nil
    }
}

/// Many formats share these layouts of flags, lists and optional values.
extension ByteWriter {
    /// Appends 1 for true, 0 for false.
    package mutating func write(flag: Bool) {
        write(flag ? UInt8(1) : UInt8(0))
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

    /// Appends 0, or 1 and the text.
    package mutating func write(optionalText value: String?) {
        write(flag: value != nil)
        if let value { write(text: value) }
    }
}

extension ByteReader {
    /// Takes a byte that must be 0 or 1.
    package mutating func readFlag() throws(DecodeError) -> Bool {
        let start = offset
        switch try readByte() {
        case 0: return false
        case 1: return true
        default: throw .invalid(offset: start, what: "flag")
        }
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

    /// Takes a varint that is left out when it is 0.
    package mutating func readAboveZero() throws(DecodeError) -> UInt64 {
        let (start, value) = (offset, try readVarint())
        guard value > 0 else { throw .invalid(offset: start, what: "end of a row") }
        return value
    }

    /// Takes 0, or 1 and a varint.
    package mutating func readOptionalVarint() throws(DecodeError) -> UInt64? {
        try readFlag() ? try readVarint() : nil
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

internal import Bytes
internal import ChatModel
internal import FoundationEssentials

/// A frame is wrong, or is written in a rare way. SwiftProtobuf is to read it.
struct Unusual: Error {}

/// Reads fields in one of the two encodings, in place. It takes only what SwiftProtobuf reads the
/// same way, and throws ``Unusual`` for the rest.
protocol FieldScanner: SendableMetatype, ~Escapable {
    @_lifetime(copy bytes) init(_ bytes: Span<UInt8>)
    /// Reads a message, and has `body` take each of its fields. The outermost one ends the bytes.
    mutating func message(
        isOutermost: Bool, _ body: (inout Self) throws(Unusual) -> Void) throws(Unusual)
    /// Whether the value that comes next belongs to this field.
    func isAt(_ field: WireField) -> Bool
    /// Has `body` take each value of a repeated field that stands here.
    mutating func list(_ body: (inout Self) throws(Unusual) -> Void) throws(Unusual)
    mutating func number() throws(Unusual) -> UInt64
    mutating func flag() throws(Unusual) -> Bool
    mutating func bytes() throws(Unusual) -> [UInt8]
    /// Returns what `make` makes of a string's bytes, which need not be UTF-8; nil is unusual.
    mutating func text<Value>(_ make: (Span<UInt8>) -> Value?) throws(Unusual) -> Value
}

/// Protobuf's own form.
struct BinaryFieldScanner: FieldScanner, ~Escapable {
    private let frame: Span<UInt8>
    /// What is unread of the innermost message.
    private var rest: Range<Int>
    private var key: UInt8 = 0

    @_lifetime(copy bytes)
    init(_ bytes: Span<UInt8>) {
        frame = bytes
        rest = bytes.indices
    }

    @inline(__always)
    mutating func message(
        isOutermost: Bool, _ body: (inout Self) throws(Unusual) -> Void
    ) throws(Unusual) {
        let inner = isOutermost ? rest : try prefixed()
        let behind = rest
        rest = inner
        while let place = rest.popFirst() {
            key = frame[place]
            guard key < 0x80 else { throw Unusual() }
            try body(&self)
        }
        rest = behind
    }

    func isAt(_ field: WireField) -> Bool { key >> 3 == field.number }

    @inline(__always)
    mutating func list(_ body: (inout Self) throws(Unusual) -> Void) throws(Unusual) {
        try body(&self)
    }

    mutating func number() throws(Unusual) -> UInt64 { try varint(wireType: 0) }

    mutating func flag() throws(Unusual) -> Bool { try number() != 0 }

    mutating func bytes() throws(Unusual) -> [UInt8] { try text { $0.array } }

    @inline(__always)
    mutating func text<Value>(_ make: (Span<UInt8>) -> Value?) throws(Unusual) -> Value {
        let range = try prefixed()
        guard let value = make(frame.extracting(range)) else { throw Unusual() }
        return value
    }

    private mutating func prefixed() throws(Unusual) -> Range<Int> {
        let count = try varint(wireType: 2)
        guard count <= rest.count else { throw Unusual() }
        let end = rest.lowerBound + Int(count)
        defer { rest = end..<rest.upperBound }
        return rest.lowerBound..<end
    }

    /// Takes a varint of up to nine bytes.
    private mutating func varint(wireType: UInt8) throws(Unusual) -> UInt64 {
        var (value, shift): (UInt64, UInt64) = (0, 0)
        while key & 7 == wireType, shift < 63, let place = rest.popFirst() {
            value |= UInt64(frame[place] & 0x7F) &<< shift
            if frame[place] < 0x80 { return value }
            shift &+= 7
        }
        throw Unusual()
    }
}

/// The protobuf JSON mapping.
struct JSONFieldScanner: FieldScanner, ~Escapable {
    private static let quote: UInt8 = 0x22
    private let json: Span<UInt8>
    private var place: Int = 0
    private var name: Range<Int> = 0..<0

    @_lifetime(copy bytes)
    init(_ bytes: Span<UInt8>) { json = bytes }

    @inline(__always)
    mutating func message(
        isOutermost: Bool, _ body: (inout Self) throws(Unusual) -> Void
    ) throws(Unusual) {
        try expect("{")
        if !skip("}") {
            repeat {
                try readName()
                try body(&self)
            } while skip(",")
            try expect("}")
        }
        if isOutermost, place < json.count { throw Unusual() }
    }

    @inline(__always)
    func isAt(_ field: WireField) -> Bool {
        field.name.withBytes { json.extracting(name).equals($0) }
    }

    @inline(__always)
    mutating func list(_ body: (inout Self) throws(Unusual) -> Void) throws(Unusual) {
        try expect("[")
        if skip("]") { return }
        repeat { try body(&self) } while skip(",")
        try expect("]")
    }

    /// Takes up to 18 digits without a leading zero, in quotes or not.
    mutating func number() throws(Unusual) -> UInt64 {
        let isQuoted = skip("\"")
        let start = place
        var value: UInt64 = 0
        while place < json.count, case let digit = json[place] &- 0x30, digit < 10 {
            value = value &* 10 &+ UInt64(digit)
            place += 1
        }
        guard (1...18).contains(place - start), json[start] != 0x30 || place - start == 1,
            !isQuoted || take() == Self.quote
        else { throw Unusual() }
        return value
    }

    mutating func flag() throws(Unusual) -> Bool {
        let isSet = skip("t")
        if !isSet { try expect("f") }
        for letter in (isSet ? "rue" : "alse").utf8 where take() != letter { throw Unusual() }
        return isSet
    }

    /// Takes only the Base64 that an encoder gives, since decoders differ in what else they bear.
    mutating func bytes() throws(Unusual) -> [UInt8] {
        try text { text in
            let text = Data(text.array)
            guard let data = Data(base64Encoded: text), data.base64EncodedData() == text else {
                return nil
            }
            return [UInt8](data)
        }
    }

    @inline(__always)
    mutating func text<Value>(_ make: (Span<UInt8>) -> Value?) throws(Unusual) -> Value {
        try expect("\"")
        let run = try readRun()
        let value: Value?
        if take() == Self.quote {
            value = make(json.extracting(run))
        } else {
            let text = try unescaped(after: run)
            value = make(text.span)
        }
        guard let value else { throw Unusual() }
        return value
    }

    private mutating func readName() throws(Unusual) {
        try expect("\"")
        name = try readRun()
        guard take() == Self.quote else { throw Unusual() }
        try expect(":")
    }

    /// Takes the bytes before the next quote or backslash.
    private mutating func readRun() throws(Unusual) -> Range<Int> {
        guard let end = ByteScan.firstUnquotable(in: json, from: place), json[end] >= 0x20 else {
            throw Unusual()
        }
        defer { place = end }
        return place..<end
    }

    /// Reads on from behind a backslash to the end of the string.
    private mutating func unescaped(after run: Range<Int>) throws(Unusual) -> [UInt8] {
        var text = ByteWriter(capacity: run.count + json.count - place)
        text.write(raw: json.extracting(run))
        repeat {
            switch take() {
            case 0x22, 0x2F, 0x5C: text.write(json[place - 1])
            case UInt8(ascii: "b"): text.write(UInt8(0x08))
            case UInt8(ascii: "t"): text.write(UInt8(0x09))
            case UInt8(ascii: "n"): text.write(UInt8(0x0A))
            case UInt8(ascii: "f"): text.write(UInt8(0x0C))
            case UInt8(ascii: "r"): text.write(UInt8(0x0D))
            case UInt8(ascii: "u"): for byte in try readScalar().utf8 { text.write(byte) }
            default: throw Unusual()
            }
            let run = try readRun()
            text.write(raw: json.extracting(run))
        } while take() != Self.quote
        return text.bytes
    }

    /// Takes four digits, and after the first half of a surrogate pair the escape of the second.
    private mutating func readScalar() throws(Unusual) -> Unicode.Scalar {
        var value = try readUnit()
        if (0xD800..<0xDC00).contains(value) {
            guard take() == 0x5C, take() == UInt8(ascii: "u"), case let trail = try readUnit(),
                (0xDC00..<0xE000).contains(trail)
            else { throw Unusual() }
            value = 0x10000 + ((value - 0xD800) << 10) + (trail - 0xDC00)
        }
        guard let scalar = Unicode.Scalar(value) else { throw Unusual() }
        return scalar
    }

    private mutating func readUnit() throws(Unusual) -> UInt32 {
        var digits: UInt64 = 0x3030_3030
        for _ in 0..<4 { digits = digits << 8 | UInt64(take() ?? 0) }
        guard let unit = Hex.value(ofDigits: digits) else { throw Unusual() }
        return unit
    }

    private mutating func take() -> UInt8? {
        guard place < json.count else { return nil }
        place += 1
        return json[place - 1]
    }

    /// Passes over spaces, and then over `mark` if it is there.
    @inline(__always)
    private mutating func skip(_ mark: Unicode.Scalar) -> Bool {
        while place < json.count, json[place] == 0x20 { place += 1 }
        guard place < json.count, UInt32(json[place]) == mark.value else { return false }
        place += 1
        return true
    }

    @inline(__always)
    private mutating func expect(_ mark: Unicode.Scalar) throws(Unusual) {
        if !skip(mark) { throw Unusual() }
    }
}

internal import Bytes
internal import ChatModel
internal import FoundationEssentials

/// Appends fields in one of the two encodings, byte for byte as SwiftProtobuf does. The caller
/// gives them in the order of their numbers, and leaves out those that are absent.
protocol FieldWriter {
    static func put(_ field: WireField, number: UInt64, to out: inout ByteWriter)
    static func put(_ field: WireField, flag: Bool, to out: inout ByteWriter)
    static func put(_ field: WireField, utf8: Span<UInt8>, to out: inout ByteWriter)
    static func put(_ field: WireField, bytes: [UInt8], to out: inout ByteWriter)
    static func put<Kind>(_ field: WireField, id: Identifier<Kind>, to out: inout ByteWriter)
    static func put(_ field: WireField, ids: [UserID], to out: inout ByteWriter)
    /// Appends a value of an enumeration.
    static func put(
        _ field: WireField, value: UInt8, named name: StaticString, to out: inout ByteWriter)
    /// Appends a message whose fields `body` puts; without a field, the outermost one.
    static func put(_ field: WireField?, to out: inout ByteWriter, body: (inout ByteWriter) -> Void)
}

extension FieldWriter {
    static func put(_ field: WireField, text: String, to out: inout ByteWriter) {
        put(field, utf8: text.utf8Span.span, to: &out)
    }
}

/// Protobuf's own form.
enum BinaryFieldWriter: FieldWriter {
    static func put(_ field: WireField, number: UInt64, to out: inout ByteWriter) {
        out.write(field.number << 3)
        out.write(varint: number)
    }

    static func put(_ field: WireField, flag: Bool, to out: inout ByteWriter) {
        put(field, number: flag ? 1 : 0, to: &out)
    }

    static func put(_ field: WireField, utf8: Span<UInt8>, to out: inout ByteWriter) {
        out.write(field.number << 3 | 2)
        out.write(prefixed: utf8)
    }

    static func put(_ field: WireField, bytes: [UInt8], to out: inout ByteWriter) {
        out.write(field.number << 3 | 2)
        out.write(prefixed: bytes)
    }

    static func put<Kind>(_ field: WireField, id: Identifier<Kind>, to out: inout ByteWriter) {
        out.write(field.number << 3 | 2)
        out.write(UInt8(36))
        out.write(uuid: id)
    }

    static func put(_ field: WireField, ids: [UserID], to out: inout ByteWriter) {
        for id in ids { put(field, id: id, to: &out) }
    }

    static func put(
        _ field: WireField, value: UInt8, named name: StaticString, to out: inout ByteWriter
    ) {
        put(field, number: UInt64(value), to: &out)
    }

    @inline(__always)
    static func put(_ field: WireField?, to out: inout ByteWriter, body: (inout ByteWriter) -> Void)
    {
        guard let field else { return body(&out) }
        out.write(field.number << 3 | 2)
        let start = out.count
        body(&out)
        out.prefixLength(from: start)
    }
}

/// The protobuf JSON mapping.
enum JSONFieldWriter: FieldWriter {
    private static let quote: UInt8 = 0x22

    static func put(_ field: WireField, number: UInt64, to out: inout ByteWriter) {
        begin(field, &out)
        var (digits, rest) = (1, number / 10)
        while rest > 0 { (digits, rest) = (digits &+ 1, rest / 10) }
        out.write(count: digits + 2) { room in
            room.storeBytes(of: quote, as: UInt8.self)
            room.storeBytes(of: quote, toByteOffset: digits + 1, as: UInt8.self)
            rest = number
            for place in (1...digits).reversed() {
                let digit = 0x30 &+ UInt8(truncatingIfNeeded: rest % 10)
                room.storeBytes(of: digit, toByteOffset: place, as: UInt8.self)
                rest /= 10
            }
        }
    }

    static func put(_ field: WireField, flag: Bool, to out: inout ByteWriter) {
        begin(field, &out)
        let word: StaticString = flag ? "true" : "false"
        word.withBytes { out.write(raw: $0) }
    }

    static func put(_ field: WireField, utf8: Span<UInt8>, to out: inout ByteWriter) {
        begin(field, &out)
        out.write(quote)
        var (copied, next) = (0, 0)
        while let place = ByteScan.firstUnquotableOrControl(in: utf8, from: next) {
            let isTwoBytes = utf8[place] == 0xC2 && place + 1 < utf8.count
            next = place + (isTwoBytes ? 2 : 1)
            let scalar = utf8[next - 1]
            if scalar >= 0xA0 { continue }
            out.write(raw: utf8.extracting(copied..<place))
            escape(scalar, &out)
            copied = next
        }
        out.write(raw: utf8.extracting(copied...))
        out.write(quote)
    }

    static func put(_ field: WireField, bytes: [UInt8], to out: inout ByteWriter) {
        begin(field, &out)
        out.write(quote)
        out.write(raw: Data(bytes).base64EncodedData())
        out.write(quote)
    }

    static func put<Kind>(_ field: WireField, id: Identifier<Kind>, to out: inout ByteWriter) {
        begin(field, &out)
        put(id, &out)
    }

    static func put(_ field: WireField, ids: [UserID], to out: inout ByteWriter) {
        begin(field, &out)
        for (place, id) in ids.enumerated() {
            out.write(UInt8(ascii: place == 0 ? "[" : ","))
            put(id, &out)
        }
        out.write(UInt8(ascii: "]"))
    }

    static func put(
        _ field: WireField, value: UInt8, named name: StaticString, to out: inout ByteWriter
    ) {
        name.withBytes { put(field, utf8: $0, to: &out) }
    }

    @inline(__always)
    static func put(_ field: WireField?, to out: inout ByteWriter, body: (inout ByteWriter) -> Void)
    {
        if let field { begin(field, &out) }
        out.write(UInt8(ascii: "{"))
        body(&out)
        out.write(UInt8(ascii: "}"))
    }

    /// No value ends with an opening brace, so the last byte tells whether a comma is due.
    private static func begin(_ field: WireField, _ out: inout ByteWriter) {
        if out.bytes.last != UInt8(ascii: "{") { out.write(UInt8(ascii: ",")) }
        out.write(quote)
        field.name.withBytes { out.write(raw: $0) }
        out.write(quote)
        out.write(UInt8(ascii: ":"))
    }

    private static func put<Kind>(_ id: Identifier<Kind>, _ out: inout ByteWriter) {
        out.write(quote)
        out.write(uuid: id)
        out.write(quote)
    }

    private static func escape(_ scalar: UInt8, _ out: inout ByteWriter) {
        out.write(UInt8(ascii: "\\"))
        switch scalar {
        case 0x08: out.write(UInt8(ascii: "b"))
        case 0x09: out.write(UInt8(ascii: "t"))
        case 0x0A: out.write(UInt8(ascii: "n"))
        case 0x0C: out.write(UInt8(ascii: "f"))
        case 0x0D: out.write(UInt8(ascii: "r"))
        case 0x22, 0x5C: out.write(scalar)
        default:
            out.write(raw: "u00".utf8)
            for digit in [scalar >> 4, scalar & 15] { out.write(digit + (digit < 10 ? 48 : 55)) }
        }
    }
}

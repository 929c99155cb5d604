import ChatModel

/// The query of a URL as forms write it: `name=value&…`, a space as `+` or `%20`. Everything can be
/// read: a `%` without two digits stands for itself, and what is no UTF-8 is replaced.
struct FormQuery {
    /// In their order.
    let fields: [(name: String, value: String)]

    /// Reads what stands behind the `?`. Fields beyond `fieldsMax` are left out.
    init(_ text: String?, fieldsMax: Int = .max) {
        var text = text ?? ""
        fields = text.withUTF8 { bytes in
            bytes.split(separator: UInt8(ascii: "&"), maxSplits: fieldsMax).prefix(fieldsMax).map {
                field in
                let name = field.prefix { $0 != UInt8(ascii: "=") }
                return (Self.decoded(name), Self.decoded(field.dropFirst(name.count + 1)))
            }
        }
    }

    /// The first value of that name.
    subscript(name: String) -> String? { fields.first { $0.name == name }?.value }

    /// The same, when it counts.
    func number(_ name: String) throws(ServiceError) -> UInt64? {
        guard let text = self[name], !text.isEmpty else { return nil }
        guard text.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let value = UInt64(text) else {
            throw ServiceError(.invalidArgument, "\(name): is not a whole number")
        }
        return value
    }

    /// All values of that name.
    func all(_ name: String) -> [String] { fields.filter { $0.name == name }.map(\.value) }

    /// One name or value, with its escapes undone.
    static func decoded(_ text: some Collection<UInt8>) -> String {
        guard text.contains(where: { $0 == UInt8(ascii: "+") || $0 == UInt8(ascii: "%") }) else {
            return String(decoding: text, as: UTF8.self)
        }
        var bytes: [UInt8] = []
        var rest = text[...]
        while let byte = rest.popFirst() {
            switch byte {
            case UInt8(ascii: "+"): bytes.append(UInt8(ascii: " "))
            case UInt8(ascii: "%"):
                let digits = rest.prefix(2).compactMap(digit)
                guard digits.count == 2 else {
                    bytes.append(byte)
                    continue
                }
                bytes.append(digits[0] << 4 | digits[1])
                rest = rest.dropFirst(2)
            default: bytes.append(byte)
            }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func digit(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}

/// A form, or the query of a URL: `name=value&…`.
package struct Form {
    private static let fieldsMax: Int = 256

    /// In their order.
    package let fields: [(name: String, value: String)]

    package init(fields: [(name: String, value: String)]) { self.fields = fields }

    /// Reads a query. What is not UTF-8 in it is replaced, and so names nothing.
    package init(query: String?) {
        fields = Self.split(Array((query ?? "").utf8)).map {
            (Self.text(of: $0.name), Self.text(of: $0.value ?? []))
        }
    }

    /// Reads a body. `curl -d 'text=a & b'` encodes nothing, and must not lose the rest silently.
    ///
    /// - Parameter typed: the fields whose values count as they are if they have a space, which no
    ///   encoded value has. So `curl -d 'text=C++ failed'` keeps its plus signs.
    package init(_ body: [UInt8], in charset: Charset, typed: [String] = []) throws(Charset
        .Mismatch)
    {
        fields = try Self.split(body, fieldsMax: Self.fieldsMax).map {
            field throws(Charset.Mismatch) in
            guard let value = field.value else { throw .ampersand }
            let name = try charset.decode(PercentEncoding.decode(form: field.name))
            let isRaw = typed.contains(name) && value.contains(UInt8(ascii: " "))
            return (
                name, try charset.decode(isRaw ? Array(value) : PercentEncoding.decode(form: value))
            )
        }
    }

    /// The first value of that name.
    package subscript(name: String) -> String? { fields.first { $0.name == name }?.value }

    /// All values of that name.
    package func all(_ name: String) -> [String] { fields.filter { $0.name == name }.map(\.value) }

    /// One name or value of a query, or a part of a path, with its escapes undone.
    package static func text(of field: some Collection<UInt8>) -> String {
        String(decoding: PercentEncoding.decode(form: field), as: UTF8.self)
    }

    private static func split(_ bytes: [UInt8], fieldsMax: Int = .max) -> [(
        name: ArraySlice<UInt8>, value: ArraySlice<UInt8>?
    )] {
        bytes.split(separator: UInt8(ascii: "&"), maxSplits: fieldsMax).prefix(fieldsMax).map {
            field in
            let name = field.prefix { $0 != UInt8(ascii: "=") }
            return (name, name.count < field.count ? field.dropFirst(name.count + 1) : nil)
        }
    }
}

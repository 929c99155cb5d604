internal import ChatModel
internal import FoundationEssentials
internal import SwiftProtobuf

/// How a value travels in a successful answer: the server's way to write it, a client's way to
/// read it, and its description. As in ``RequestCodec``, the combinators are not optimized.
package struct ResponseCodec<Value: Sendable>: Sendable {
    let outputs: [API.Output]
    package let encode: @Sendable (Value, any ServedRequest) throws -> HTTPAnswer
    var decode: @Sendable ([UInt8], WireEncoding) throws -> Value = { _, _ in noClient() }

    static var noContent: ResponseCodec<Void> { .raw([.noContent]) }

    /// For a value that only the audit log needs.
    static func noContent(clientsRead value: Value) -> Self {
        Self(
            outputs: [.noContent], encode: { _, _ in HTTPAnswer(status: 204) },
            decode: { _, _ in value })
    }

    /// Only describes what a raw handler writes by itself.
    static func raw(_ outputs: [API.Output]) -> ResponseCodec<Void> {
        ResponseCodec<Void>(
            outputs: outputs, encode: { _, _ in HTTPAnswer(status: 204) }, decode: { _, _ in })
    }

    /// Confirms an operator's change that has no result of its own.
    package static var done: ResponseCodec<Void> {
        ResponseCodec<Void>(
            outputs: [], encode: { _, _ in try OperatorJSON.answer(OperatorJSON.Done()) },
            decode: { _, _ in })
    }

    /// An object that exists only in JSON.
    @_optimize(none)
    package static func json() -> Self where Value: Codable {
        let schema = (Value.self as? any API.Record.Type).map(API.Schema.record) ?? .object
        return Self(outputs: [.json(200, schema)]) { value, _ in
            try OperatorJSON.answer(value)
        } decode: { bytes, _ in
            try JSONDecoder().decode(Value.self, from: Data(bytes))
        }
    }

    /// A message of the schema, in the encoding that the client accepts.
    @_optimize(none)
    static func ok<Wire>(_ form: WireForm<Value, Wire>) -> Self {
        Self(outputs: [.json(200, .message(Wire.schema))]) { value, request in
            let encoding = request.answerEncoding
            let body = WireCodec.encode(answer: form.wire(value, request), encoding)
            return HTTPAnswer(type: encoding.contentType, body: body)
        } decode: {
            try form.read(FieldReader.parse(Wire.self, $0, $1, what: "answer"))
        }
    }

    /// The same for a message that only this call answers with.
    @_optimize(none)
    static func ok<Wire: SwiftProtobuf.Message>(
        _ type: Wire.Type, write: @escaping WireForm<Value, Wire>.Write,
        read: @escaping @Sendable (Wire) throws -> Value = { _ in noClient() }
    ) -> Self {
        ok(WireForm(write: write, read: read))
    }

    /// Status 201. With `isNew` it is 200 for a value that was there before.
    @_optimize(none)
    static func created<Wire>(
        _ form: WireForm<Value, Wire>, if isNew: (@Sendable (Value) -> Bool)? = nil
    ) -> Self {
        let ok = ok(form)
        let outputs = [.json(201, .message(Wire.schema))] + (isNew == nil ? [] : ok.outputs)
        return Self(
            outputs: outputs,
            encode: { value, request in
                var answer = try ok.encode(value, request)
                if isNew?(value) ?? true { answer.status = 201 }
                return answer
            }, decode: ok.decode)
    }

    /// A page of a list.
    @_optimize(none)
    static func list<Page: WireListPage, Item, Wire>(
        _ items: any WritableKeyPath<Page, [Wire]> & Sendable, of form: WireForm<Item, Wire>
    ) -> Self where Value == ListView<Item> {
        ok(Page.self) { list, page, request in
            page[keyPath: items] = list.items.map { form.wire($0, request) }
            if let cursor = list.cursor { page.cursor = cursor }
            page.partial = list.isPartial
        } read: { page in
            ListView(
                items: try page[keyPath: items].map(form.read),
                cursor: page.cursor.isEmpty ? nil : page.cursor, isPartial: page.partial)
        }
    }
}

/// The two directions between a view and its message in the schema.
struct WireForm<Value, Wire: SwiftProtobuf.Message>: Sendable {
    typealias Write = @Sendable (Value, inout Wire, any ServedRequest) -> Void

    let write: Write
    var read: @Sendable (Wire) throws -> Value = { _ in noClient() }

    @_optimize(none)
    func wire(_ value: Value, _ request: any ServedRequest) -> Wire {
        Wire.with { write(value, &$0, request) }
    }
}

/// Objects as operators get them: on one line, with sorted keys and plain slashes.
package enum OperatorJSON {
    /// Confirms a change that has no result of its own.
    package struct Done: Encodable, Sendable {
        let done = true

        package init() {}
    }

    /// The line of an object.
    package static func text(of object: any Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(object), as: UTF8.self)
    }

    /// That line as an answer.
    package static func answer(_ object: any Encodable) throws -> HTTPAnswer {
        HTTPAnswer(type: "application/json", body: Array(try text(of: object).utf8))
    }
}

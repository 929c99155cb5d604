internal import ChatModel

/// A request while a client writes it.
struct OutgoingRequest {
    /// Parameters are replaced one by one.
    var path: String
    /// Each is `name=value`, with escapes.
    var query: [String] = []
    var body: (@Sendable (WireEncoding) -> [UInt8])?
}

/// How a value travels in a request: the server's way to read it, a client's way to write it, and
/// its description. ``InPath``, ``InQuery`` and ``InBody`` make the parts, and `all` joins them.
///
/// The combinators are not optimized, because a specialized copy for each use would lengthen the
/// build and save no measurable time.
package struct RequestCodec<Value: Sendable>: Sendable {
    /// Throws a `ServiceError` that names the field.
    package typealias Decode = @Sendable (any ServedRequest, _ body: [UInt8]) throws -> Value

    var input = API.Input()
    package let decode: Decode
    var encode: @Sendable (Value, inout OutgoingRequest) -> Void = { _, _ in noClient() }

    /// For a call without parameters or body.
    package static var nothing: RequestCodec<Void> { .raw([]) }

    /// Only describes what a raw handler reads by itself.
    static func raw(_ inputs: [API.Input]) -> RequestCodec<Void> {
        RequestCodec<Void>(input: .all(inputs), decode: { _, _ in }, encode: { _, _ in })
    }

    /// Adds the description of what a raw handler reads by itself.
    func describing(_ inputs: [API.Input]) -> Self {
        Self(input: .all([input] + inputs), decode: decode, encode: encode)
    }

    /// Two parts, read and documented in this order.
    @_optimize(none)
    package static func all<A, B>(_ a: RequestCodec<A>, _ b: RequestCodec<B>) -> Self
    where Value == (A, B) {
        Self(input: .all([a.input, b.input])) {
            (try a.decode($0, $1), try b.decode($0, $1))
        } encode: { value, request in
            a.encode(value.0, &request)
            b.encode(value.1, &request)
        }
    }

    /// Three parts.
    @_optimize(none)
    package static func all<A, B, C>(
        _ a: RequestCodec<A>, _ b: RequestCodec<B>, _ c: RequestCodec<C>
    ) -> Self where Value == (A, B, C) {
        Self(input: .all([a.input, b.input, c.input])) {
            (try a.decode($0, $1), try b.decode($0, $1), try c.decode($0, $1))
        } encode: { value, request in
            a.encode(value.0, &request)
            b.encode(value.1, &request)
            c.encode(value.2, &request)
        }
    }

    /// Checks or converts what was read. Without `back`, no Swift client can make the call.
    @_optimize(none)
    package func map<New>(
        _ convert: @escaping @Sendable (Value, any ServedRequest) throws -> New,
        back: @escaping @Sendable (New) -> Value = { _ in noClient() }
    ) -> RequestCodec<New> {
        RequestCodec<New>(input: input) {
            try convert(decode($0, $1), $0)
        } encode: {
            encode(back($0), &$1)
        }
    }

    /// Begins a struct whose fields ``with(_:_:)`` adds.
    @_optimize(none)
    package static func fields(of blank: Value) -> Self {
        Self(decode: { _, _ in blank }, encode: { _, _ in })
    }

    /// Adds a field of the struct.
    @_optimize(none)
    package func with<Field>(
        _ field: any WritableKeyPath<Value, Field> & Sendable, _ part: RequestCodec<Field>
    ) -> Self {
        Self(input: .all([input, part.input])) { request, body in
            var value = try decode(request, body)
            value[keyPath: field] = try part.decode(request, body)
            return value
        } encode: { value, request in
            encode(value, &request)
            part.encode(value[keyPath: field], &request)
        }
    }

    /// Refuses with `detail` if the parameter is absent, or fails the test.
    @_optimize(none)
    package func required<Given>(
        _ field: String, _ text: String = "is missing",
        where isValid: @escaping @Sendable (Given) -> Bool = { _ in true }
    ) -> RequestCodec<Given> where Value == Given? {
        RequestCodec<Given>(input: input.required) {
            guard let given = try decode($0, $1), isValid(given) else {
                throw ServiceError.invalid(field, text)
            }
            return given
        } encode: {
            encode($0, &$1)
        }
    }
}

/// Stands for the client's half of a codec that only the server needs.
package func noClient() -> Never {
    preconditionFailure("a client in Swift makes only calls whose codecs have a client's half")
}

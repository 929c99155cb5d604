package import ChatModel

/// The one declaration of an HTTP call. The router, the check of rights, the audit log,
/// `/openapi.json`, `magpie admin` and the Swift library all work from this value.
///
/// A feature declares its endpoints in the folder `Calls`, and registers a handler from `Input` to
/// `Output` for each. A client calls the endpoint like a function, and sends the ``ClientCall``:
///
///     let account = try await server.ask(AccountAdminCalls.showAccount("bea"))
package struct Endpoint<Input: Sendable, Output: Sendable>: Sendable {
    /// Gives the line of the audit log for an outcome, or nil for none.
    package typealias Audit = @Sendable (Input, Result<Output, ServiceError>) -> AuditLine?

    package let operation: API.Operation
    package let request: RequestCodec<Input>
    package let response: ResponseCodec<Output>
    package private(set) var audit: Audit?
    private var isRepeatable: (@Sendable (Input) -> Bool)?

    /// See ``API/Operation`` for `id`, `note` and `isLocal`.
    ///
    /// - Parameter refusals: those to document besides the ones that any such call can get.
    @_optimize(none)  // A specialized copy for each declaration would only lengthen the build.
    package init(
        _ method: API.Method, _ path: String, _ access: API.Access, id: String? = nil,
        takes request: RequestCodec<Input>, gives response: ResponseCodec<Output>,
        or refusals: [API.Output] = [], note: String? = nil, isLocal: Bool = false
    ) {
        operation = API.Operation(
            id: id, method: method, path: path, access: access, input: request.input,
            outputs: response.outputs + refusals, note: note, isLocal: isLocal)
        (self.request, self.response) = (request, response)
    }

    /// Logs each call, done or refused.
    @_optimize(none)
    package func audited(_ text: String) -> Self { audited { _ in text } }

    /// Logs each call for which `text` gives one. It must not contain a code or a password.
    @_optimize(none)
    package func audited(_ text: @escaping @Sendable (Input) -> String?) -> Self {
        auditedByOutcome { input, _ in text(input).map { AuditLine($0) } }
    }

    @_optimize(none)
    func auditedByOutcome(_ audit: @escaping Audit) -> Self {
        var endpoint = self
        endpoint.audit = audit
        return endpoint
    }

    /// Lets clients send the call again after a lost answer, as they do with every GET.
    @_optimize(none)
    func repeatable(if test: @escaping @Sendable (Input) -> Bool = { _ in true }) -> Self {
        var endpoint = self
        endpoint.isRepeatable = test
        return endpoint
    }

    /// The call that a client sends for an input.
    @_optimize(none)
    package func callAsFunction(_ input: Input) -> ClientCall<Output> {
        var outgoing = OutgoingRequest(path: operation.path)
        request.encode(input, &outgoing)
        let query = outgoing.query.isEmpty ? "" : "?" + outgoing.query.joined(separator: "&")
        return ClientCall(
            method: operation.method.rawValue, target: outgoing.path + query, body: outgoing.body,
            isRepeatable: isRepeatable?(input) ?? (operation.method == .get),
            decode: response.decode)
    }

    /// The same without an input.
    package func callAsFunction() -> ClientCall<Output> where Input == Void { callAsFunction(()) }

    /// The same for a pair.
    package func callAsFunction<A, B>(_ a: A, _ b: B) -> ClientCall<Output> where Input == (A, B) {
        callAsFunction((a, b))
    }

    /// The same for a triple.
    package func callAsFunction<A, B, C>(_ a: A, _ b: B, _ c: C) -> ClientCall<Output>
    where Input == (A, B, C) {
        callAsFunction((a, b, c))
    }
}

/// A request as a client sends it, and the way to read its answer.
package struct ClientCall<Output>: Sendable {
    package let method: String
    /// The path with the query.
    package let target: String
    package let body: (@Sendable (WireEncoding) -> [UInt8])?
    /// Nobody can tell whether the server carried it out once or twice.
    package let isRepeatable: Bool
    /// Reads the body of a success. A wrong shape throws.
    package let decode: @Sendable ([UInt8], WireEncoding) throws -> Output
}

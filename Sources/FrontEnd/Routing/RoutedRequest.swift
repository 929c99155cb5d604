package import ChatModel
package import Session
package import WireProtocol

/// What routes need from the gateway, for one request.
package protocol RoutedRequest: ServedRequest {
    /// That of `Authorization: Bearer TOKEN`.
    var token: String? { get }

    /// Counts the answers that wait to be encoded.
    var answers: BacklogBudget.Share { get }

    /// Who asks, as ``Call/asker`` has it. Throws if they lack the right.
    ///
    /// - Parameter confirmsKey: for operators, first learn of any new key of the cluster.
    func authorize(_ access: API.Access, reading scope: ReadScope, confirmsKey: Bool) async throws
        -> Identity?

    /// The whole body; nil is the gateway's usual limit.
    func receive(upTo bytesMax: Int?) async throws -> [UInt8]

    /// Hands the body to `take` as it comes.
    func stream(_ take: ([UInt8]) async throws -> Void) async throws

    /// Writes a line of the audit log.
    func note(
        _ line: AuditLine, by asker: Identity?, for access: API.Access, refusal: ServiceError?)

    /// Takes the time that `write` needs out of the asker's share of work.
    func charging(_ asker: Identity?, _ write: () throws -> HTTPAnswer) rethrows -> HTTPAnswer
}

extension RoutedRequest {
    /// Checks a right that needs a majority's word on the key.
    package func authorize(_ access: API.Access, reading scope: ReadScope) async throws -> Identity?
    {
        try await authorize(access, reading: scope, confirmsKey: true)
    }

    /// Checks the right, receives the body and decodes the input.
    package func admit<Input, Output>(
        to endpoint: Endpoint<Input, Output>, reading barrier: ReadBarrier = .own
    ) async throws -> Call<Input> {
        let (access, isLocal) = (endpoint.operation.access, endpoint.operation.isLocal)
        let hasBody = endpoint.operation.input.body != nil
        let asker = try await authorize(
            access, reading: barrier.scope(self), confirmsKey: !isLocal && !hasBody)
        let body = hasBody ? try await receive(upTo: nil) : []
        let input = try endpoint.request.decode(self, body)
        // A body can take long, and the operator's token may have been replaced meanwhile.
        if hasBody, asker == nil, access.isForOperators {
            _ = try await authorize(access, reading: .all, confirmsKey: !isLocal)
        }
        return Call(input: input, asker: asker, origin: (self, access))
    }
}

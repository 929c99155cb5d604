package import ChatModel
package import Session
package import WireProtocol

/// The table of a node's HTTP calls, in which each feature registers its handlers.
///
/// A request to a typed handler takes these steps, and the first that fails refuses it:
///
/// 1. Check the right. So a bad token is refused before a bad path.
/// 2. Receive the body. So a stranger's body is never received.
/// 3. Decode the input, run the handler, and write the line of the audit log.
/// 4. Encode the output, at the asker's expense.
package struct Routes: Sendable {
    /// An endpoint without its types, and the code that serves it.
    package struct Route: Sendable {
        package let operation: API.Operation
        package let serve: @Sendable (any RoutedRequest) async throws -> HTTPAnswer
    }

    /// Returns at once. The answer comes exactly once, on another thread and never inline.
    package typealias Handler<Input: Sendable, Output: Sendable> =
        @Sendable (Call<Input>, @escaping Answer<Output>) -> Void

    package private(set) var all: [Route] = []
    /// Each is the ``Handler`` of its endpoint's types.
    private var handlers: [String: any Sendable] = [:]

    package init() {}

    /// Registers a handler that answers through a closure, which the simulator can run too.
    package mutating func on<Input, Output>(
        _ endpoint: Endpoint<Input, Output>, reading barrier: ReadBarrier = .own,
        _ handler: @escaping Handler<Input, Output>
    ) {
        handlers[Self.key(endpoint.operation)] = Typed(handler: handler)
        let isLong = Output.self is any LongAnswer.Type
        onAsync(endpoint, reading: barrier) { call in
            guard isLong, let share = call.request?.answers else {
                return try await answer { handler(call, $0) }
            }
            let (output, bytes): (Output, Int) = try await answer { done in
                handler(call) { result in
                    let bytes = (try? result.get() as? any LongAnswer)?.estimatedBytes ?? 0
                    share.add(bytes)
                    done(result.map { ($0, bytes) })
                }
            }
            share.remove(bytes)
            return output
        }
    }

    /// Registers a handler that only HTTP requests reach.
    package mutating func onAsync<Input, Output>(
        _ endpoint: Endpoint<Input, Output>, reading barrier: ReadBarrier = .own,
        _ handler: @escaping @Sendable (Call<Input>) async throws -> Output
    ) {
        onRaw(endpoint) { request in
            let call = try await request.admit(to: endpoint, reading: barrier)
            let output: Output
            do {
                output = try await handler(call)
            } catch let error as ServiceError {
                call.note(endpoint.audit?(call.input, .failure(error)), refusal: error)
                throw error
            }
            call.note(endpoint.audit?(call.input, .success(output)))
            return try request.charging(call.asker) {
                try endpoint.response.encode(output, request)
            }
        }
    }

    /// Registers a handler that takes all steps by itself.
    package mutating func onRaw<Input, Output>(
        _ endpoint: Endpoint<Input, Output>,
        _ serve: @escaping @Sendable (any RoutedRequest) async throws -> HTTPAnswer
    ) {
        all.append(Route(operation: endpoint.operation, serve: serve))
    }

    /// Registers the endpoints of a feature that is switched off.
    package mutating func refuse(_ operations: [API.Operation], with error: ServiceError) {
        all += operations.map { operation in
            Route(operation: operation) { request in
                _ = try await request.authorize(operation.access, reading: .slots([]))
                throw error
            }
        }
    }

    /// Runs a handler from inside the process, without the check of rights or the audit log.
    ///
    /// - Precondition: it was registered with ``on(_:reading:_:)``.
    package func call<Input, Output>(
        _ endpoint: Endpoint<Input, Output>, _ input: Input, by asker: Identity?,
        answer: @escaping Answer<Output>
    ) {
        let key = Self.key(endpoint.operation)
        guard let typed = handlers[key] as? Typed<Input, Output> else {
            preconditionFailure("a feature has registered a handler for \(key)")
        }
        typed.handler(Call(input: input, asker: asker), answer)
    }

    /// The same, awaited.
    package func call<Input, Output>(
        _ endpoint: Endpoint<Input, Output>, _ input: Input, by asker: Identity?
    ) async throws -> Output {
        try await answer { call(endpoint, input, by: asker, answer: $0) }
    }

    private struct Typed<Input: Sendable, Output: Sendable>: Sendable {
        let handler: Handler<Input, Output>
    }

    private static func key(_ operation: API.Operation) -> String {
        operation.method.rawValue + " " + operation.path
    }
}

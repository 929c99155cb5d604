/// Awaits a call that answers through a closure.
package func answer<Value: Sendable>(_ call: (@escaping Answer<Value>) -> Void) async throws
    -> Value
{
    try await withCheckedThrowingContinuation { continuation in
        call { continuation.resume(with: $0.mapError { $0 as any Error }) }
    }
}

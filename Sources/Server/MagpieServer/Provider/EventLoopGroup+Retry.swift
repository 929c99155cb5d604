import ChatModel
import NIOCore
import Outbound

extension EventLoopGroup {
    /// Calls the node, and again every second while it fails for reasons that pass, such as an
    /// election. A cancelled task tries once.
    func call<Value: Sendable>(
        tries: Int = 1, _ ask: (@escaping Answer<Value>) -> Void
    ) async throws(ServiceError) -> Value {
        var left = tries
        while true {
            let result = await withCheckedContinuation { continuation in
                ask { continuation.resume(returning: $0) }
            }
            left -= 1
            guard case .failure(let error) = result, left > 0,
                error.code.status >= 500 || [.readOnly, .rateLimited].contains(error.code),
                (try? await pause(.seconds(1))) != nil
            else { return try result.get() }
        }
    }
}

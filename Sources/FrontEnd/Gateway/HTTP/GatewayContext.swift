import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import Session

/// What travels with a request besides the request: routing parameters, and who is asking.
struct GatewayContext: RequestContext {
    var coreContext: CoreRequestContextStorage
    /// The address at the other end of the connection, without its port.
    let peer: IPAddress?
    let channel: any Channel
    /// Who asks; ``FrontDesk`` finds it out before anything else.
    var caller: Caller

    init(source: ApplicationRequestContextSource) {
        coreContext = CoreRequestContextStorage(source: source)
        peer = source.channel.peer
        channel = source.channel
        caller = Caller(peer: peer, isSecure: false, host: nil, trusted: [], field: { _ in [] })
    }

    /// Waits on the connection's event loop.
    func pause(_ time: TimeAmount) async {
        try? await channel.eventLoop.scheduleTask(in: time) {}.futureResult.get()
    }
}

/// Turns every error into its problem document.
struct ProblemMiddleware: RouterMiddleware {
    func handle(
        _ request: Request, context: GatewayContext,
        next: (Request, GatewayContext) async throws -> Response
    ) async throws -> Response {
        do {
            return try await next(request, context)
        } catch {
            return Problem.response(Problem.serviceError(error, id: context.id, context.logger))
        }
    }
}

package import ChatModel
package import HummingbirdCore
package import NIOCore

/// What answers a relay's HTTP requests in the place of a node's routes.
package protocol Forwarder: Sendable {
    /// A thrown ``ServiceError`` becomes its problem document.
    func respond(to request: Request, from client: RelayClient) async throws -> Response
    /// The handler that carries a bot's WebSocket to the node, for a client of some network.
    func tunnel(to target: String, for network: String, on channel: any Channel)
        throws(ServiceError) -> any ChannelHandler
    /// The handler that carries a TURN connection to the node.
    func mediaTunnel(for network: String, on channel: any Channel) throws(ServiceError)
        -> any ChannelHandler
}

/// Who asks a relay.
package struct RelayClient: Sendable {
    /// Nil when only a proxy's address is known.
    package let address: String?
    /// The addresses that limits count together with it; empty when it is not known.
    package let network: String
    /// The URL by which the client has reached the relay, without a slash at the end.
    package let baseURL: String
    /// True for a program on the relay's own machine.
    package let isLocal: Bool
}

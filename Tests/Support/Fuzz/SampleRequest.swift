package import ChatModel
package import Encodings
package import WireProtocol

/// A request without a gateway, for tests of endpoints.
package struct SampleRequest: ServedRequest {
    package static let newID = ClientMessageID(high: 4, low: 4)

    package var path: [String: String]
    package var headers: [String: String]
    package let links: any MediaLinks
    package var query: Form { Form(fields: []) }
    package let network = ""
    package let registration = Registration.Mode.open
    package let limits = Limits()
    package let baseURL = "http://h:1"
    package let outsideURL: String? = nil
    package let relayURL: String? = nil
    package let nodes = [NodeView(id: "n1", url: "http://h:1", load: 0.25, isSelf: true)]
    package let jitsiURL: String? = nil
    package let providerName: String? = nil

    package init(_ encoding: WireEncoding, links: any MediaLinks, path: [String: String] = [:]) {
        (self.path, self.links) = (path, links)
        headers = ["Content-Type": encoding.contentType]
    }

    package func pathParameter(_ name: String) -> String? { path[name] }
    package func header(_ name: String) -> String? { headers[name] }
    package func newMessageID() -> ClientMessageID { Self.newID }
    package func websocketURL(of user: UserID, isSigningIn: Bool) -> String { "ws://h:1/v1/ws" }

    /// What the server reads from this request with a body.
    package func input<Input, Output>(of endpoint: Endpoint<Input, Output>, _ body: [UInt8]) throws
        -> Input
    {
        try endpoint.request.decode(self, body)
    }

    /// The body with which the server answers this request.
    package func answer<Input, Output>(_ endpoint: Endpoint<Input, Output>, with output: Output)
        -> [UInt8]
    {
        (try? endpoint.response.encode(output, self).body) ?? []
    }
}

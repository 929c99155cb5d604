package import ChatModel
package import Encodings

/// A request as a server has received it, and what the server knows about itself and the caller.
/// Codecs read from it, so that handlers need to know nothing of HTTP.
package protocol ServedRequest: Sendable {
    /// A parameter of the path, with its escapes.
    func pathParameter(_ name: String) -> String?
    var query: Form { get }
    func header(_ name: String) -> String?

    /// See ``SignInRequest/network``.
    var network: String { get }
    /// The setting that holds for this caller.
    var registration: Registration.Mode { get }

    var limits: Limits { get }
    var links: any MediaLinks { get }
    func newMessageID() -> ClientMessageID

    /// The URL by which the client reached this node, without a slash at the end.
    var baseURL: String { get }
    /// Where people reach the server from elsewhere, if that is known.
    var outsideURL: String? { get }
    /// Where the client has reached a relay, if it comes through one.
    var relayURL: String? { get }
    /// Where this client opens its WebSocket: at the user's home, or at the relay that it uses.
    func websocketURL(of user: UserID, isSigningIn: Bool) -> String
    /// The nodes that the client may use. None of them leads past a relay.
    var nodes: [NodeView] { get }
    var jitsiURL: String? { get }
    /// What people call the organisation's provider, if there is one.
    var providerName: String? { get }
}

extension ServedRequest {
    /// The encoding that the client wants for its answer.
    package var answerEncoding: WireEncoding {
        .forAnswer(accept: header("Accept"), contentType: header("Content-Type"))
    }

    var writer: WireWriter { WireWriter(links: links) }

    /// A text of the body that must not be longer than a name.
    func name(_ text: String, _ field: String) throws -> String {
        try FieldReader.text(text, field, max: limits.nameBytes)
    }
}

/// A successful answer, or any answer in another protocol than Magpie's. Caches keep none.
package struct HTTPAnswer: Sendable {
    package var status: Int
    package var headers: [String: String]
    /// Nil without a body.
    package var type: String?
    package var body: [UInt8]

    package init(
        status: Int = 200, headers: [String: String] = [:], type: String? = nil, body: [UInt8] = []
    ) {
        (self.status, self.headers, self.type, self.body) = (status, headers, type, body)
    }
}

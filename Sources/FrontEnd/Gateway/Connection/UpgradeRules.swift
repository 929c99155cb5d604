import ChatModel
import NIOHTTP1
import WebSocketCodec
import WireProtocol

/// What to do with a request, from its head alone.
enum UpgradeDecision: Equatable {
    /// Not for a WebSocket: an ordinary request.
    case plain
    /// Answer 101 with these fields; then frames in this encoding.
    case accept(WireEncoding, acceptKey: String, subprotocol: String?)
    /// Answer 101 if the relay has a token; then the frames of its link.
    case link(acceptKey: String)
    /// Answer 101 if the query has a bot's ticket; then Socket Mode.
    case bot(acceptKey: String)
    /// Answer this error.
    case refuse(ServiceError)
    /// Answer that pages of this origin may not do it.
    case refuseOrigin(String)
}

/// Who may open a WebSocket (RFC 6455, section 4.2).
struct UpgradeRules: Sendable {
    static let path = "/v1/ws"

    /// Origins besides the request's own Host.
    let origins: Origins

    init(
        policy: GatewayPolicy, publicURL: String?,
        nodeURLs: @escaping @Sendable () -> [String] = { [] }
    ) {
        origins = Origins(policy: policy, publicURL: publicURL, nodeURLs: nodeURLs)
    }

    /// `host` is what the client asked for, see ``Caller/host``.
    func decide(_ head: HTTPRequestHead, host: String?) -> UpgradeDecision {
        let path = Self.pathPart(head.uri)
        guard path == Self.path || path == RelayFields.path || path == SlackCalls.socketPath
        else {
            return .plain
        }
        guard head.method == .GET || head.method == .HEAD else {
            return .refuse(ServiceError(.methodNotAllowed, "a WebSocket opens with GET"))
        }
        guard head.method == .GET, head.version == .http1_1,
            WebSocketHandshake.names(head.headers["connection"], "upgrade"),
            WebSocketHandshake.names(head.headers["upgrade"], "websocket"),
            // With one the HTTP parser sees no upgrade, and would take frames for requests.
            !head.headers["connection"].contains(where: { $0.contains("\t") })
        else {
            return .refuse(ServiceError(.invalidArgument, "\(path) wants a WebSocket upgrade"))
        }
        guard head.headers["sec-websocket-version"] == [WebSocketHandshake.version] else {
            return .refuse(ServiceError(.invalidArgument, "Sec-WebSocket-Version must be 13"))
        }
        let keys = head.headers["sec-websocket-key"]
        guard keys.count == 1, let key = keys.first, WebSocketHandshake.isValidKey(key) else {
            return .refuse(
                ServiceError(.invalidArgument, "Sec-WebSocket-Key must be 16 bytes of base64"))
        }
        if path == RelayFields.path {
            return head.headers["sec-websocket-protocol"] == [RelayFields.subprotocol]
                ? .link(acceptKey: WebSocketHandshake.accept(forKey: key))
                : .refuse(
                    ServiceError(.invalidArgument, "run the same release on relay and server"))
        }
        if path == SlackCalls.socketPath {
            return .bot(acceptKey: WebSocketHandshake.accept(forKey: key))
        }
        let origins = head.headers["origin"]
        guard isAllowed(origins: origins, host: host) else {
            return .refuseOrigin(origins.joined(separator: ", "))
        }
        switch WebSocketHandshake.choose(
            offered: head.headers["sec-websocket-protocol"],
            supported: WireEncoding.allCases.map(\.subprotocol))
        {
        case .notOffered:
            return .accept(
                .json, acceptKey: WebSocketHandshake.accept(forKey: key), subprotocol: nil)
        case .chosen(let name):
            let encoding = WireEncoding.allCases.first { $0.subprotocol == name } ?? .json
            return .accept(
                encoding, acceptKey: WebSocketHandshake.accept(forKey: key), subprotocol: name)
        case .noneInCommon:
            return .refuse(
                ServiceError(.invalidArgument, "Sec-WebSocket-Protocol names none that is spoken"))
        }
    }

    /// Browsers send exactly one Origin and cannot change it; other clients send none.
    private func isAllowed(origins offered: [String], host: String?) -> Bool {
        if offered.isEmpty { return true }
        guard offered.count == 1, let text = offered.first else { return false }
        if origins.contains(text) { return true }
        guard let host = host?.lowercased() else { return false }
        return ["http://", "https://"].contains {
            Origins.origin($0 + host) == Origins.origin(text)
        }
    }

    /// A quick test that lets most requests pass ``decide(_:host:)`` by.
    static func mayUpgrade(_ uri: String) -> Bool {
        uri.hasPrefix(path) || uri == RelayFields.path || uri.hasPrefix(SlackCalls.socketPath)
    }

    /// A request target without its query.
    static func pathPart(_ uri: String) -> Substring {
        uri.prefix { $0 != "?" && $0 != "#" }
    }
}

import AsyncHTTPClient
import ChatModel
import Gateway
import HTTPTypes
import HummingbirdCore
import NIOCore
import NIOHTTP1

/// A client's request as the relay puts it to its node.
struct UpstreamCall: Sendable {
    /// These fields concern one connection (RFC 9110, section 7.6.1), or are written anew.
    private static let hopFields: Set = [
        "connection", "keep-alive", "proxy-connection", "te", "trailer", "transfer-encoding",
        "upgrade", "expect", "host", "date",
    ]

    let node: UpstreamClient
    let target: String
    var request: HTTPClientRequest

    init(
        _ head: HTTPRequest, from client: RelayClient, to node: UpstreamClient, token: String
    ) throws {
        let upstream = node.upstream
        // Anything else could lead to another host, or out of the node's place behind a proxy.
        guard let target = head.path, target.utf8.first == UInt8(ascii: "/"),
            upstream.prefix.isEmpty || !Self.climbs(target)
        else { throw ServiceError(.notFound, "there is nothing at this path") }
        self.node = node
        self.target = target
        request = HTTPClientRequest(url: upstream.url + target)
        request.method = HTTPMethod(rawValue: head.method.rawValue)
        for field in head.headerFields {
            let name = field.name.canonicalName
            if Self.hopFields.contains(name) || name.hasPrefix(RelayFields.token) { continue }
            request.headers.add(name: name, value: field.value)
        }
        request.headers.add(name: RelayFields.token, value: token)
        request.headers.add(name: RelayFields.url, value: client.baseURL)
        if let address = client.address {
            request.headers.add(name: RelayFields.client, value: address)
        }
    }

    private static func climbs(_ target: String) -> Bool {
        let path = target.prefix { $0 != "?" }.lowercased()
        return path.replacing("%2e", with: ".").replacing("%2f", with: "/").split(separator: "/")
            .contains("..")
    }

    /// A download may take any time, so only silence ends a call.
    func send() async throws(ServiceError) -> HTTPClientResponse {
        do { return try await node.http.execute(request, deadline: .distantFuture) } catch {
            throw unanswered
        }
    }

    var isRead: Bool { request.method == .GET || request.method == .HEAD }

    /// Only `no_quorum` tells a client that its change may have been made.
    var unanswered: ServiceError {
        ServiceError(
            isRead ? .unavailable : .noQuorum,
            "the relay got no answer from its server: repeat the request", retryAfterMs: 1_000)
    }

    /// The node's answer as the client gets it.
    static func response(_ answer: HTTPClientResponse, body: ResponseBody) -> Response {
        var fields = HTTPFields()
        for (text, value) in answer.headers {
            guard let name = HTTPField.Name(text), !hopFields.contains(name.canonicalName) else {
                continue
            }
            fields.append(HTTPField(name: name, value: value))
        }
        return Response(
            status: .init(code: min(999, Int(answer.status.code))), headers: fields, body: body)
    }
}

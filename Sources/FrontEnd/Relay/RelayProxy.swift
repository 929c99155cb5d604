import AsyncHTTPClient
package import ChatModel
package import Gateway
import HTTPTypes
package import HummingbirdCore
package import NIOCore
import NIOHTTP1
package import RelayCache

/// Passes a relay's HTTP requests to the node that it is linked to. Bodies are streamed in both
/// directions, each as fast as its reader takes it.
package struct RelayProxy: Forwarder {
    /// The most requests that are under way to the node.
    package static let callsMax = 4_096
    /// A body up to this size leaves in one write, before any answer can come.
    private static let shortBodyBytes = 16 << 10
    private static let downloadPrefix = "/media/"

    private let uplink: Uplink
    private let cache: FileCache?
    private let metrics: @Sendable () -> String
    private let seats = CallSeats()

    package init(
        _ uplink: Uplink, cache: FileCache?,
        metrics: @escaping @Sendable () -> String
    ) {
        self.uplink = uplink
        self.cache = cache
        self.metrics = metrics
    }

    /// Answers for the relay's own health, and has the node answer everything else.
    package func respond(to request: Request, from client: RelayClient) async throws -> Response {
        let path = request.uri.path
        if path == "/healthz" { return Self.text("ok\n", for: request) }
        if path == "/metrics", client.isLocal { return Self.text(metrics(), for: request) }
        let node = try linkedNode()
        // A node that is not ready ends its links.
        if request.head.path == "/readyz" { return Self.text("ready\n", for: request) }
        var call = try UpstreamCall(request.head, from: client, to: node, token: uplink.token)
        let length = request.headers[.contentLength]
        let hasBody = !call.isRead && (length != nil || request.headers.contains(.transferEncoding))
        let isStreamed = hasBody && length.flatMap({ Int($0) }) ?? .max > Self.shortBodyBytes
        // A client that never sends its short body holds no seat.
        if hasBody, !isStreamed {
            guard let body = try? await request.body.collect(upTo: Self.shortBodyBytes) else {
                throw ServiceError(.invalidArgument, "the body breaks off")
            }
            call.request.body = .bytes(body)
        }
        let seat = try seats.take(for: client.network, isStreamed: isStreamed)
        var response =
            isStreamed
            ? try await StreamedCall(call: call).respond(sending: request.body)
            : try await forward(request, call)
        let body = response.body
        response.body = ResponseBody(contentLength: body.contentLength) { writer in
            defer { withExtendedLifetime(seat) {} }
            try await body.write(writer)
        }
        return response
    }

    /// The node checks the bot's ticket, and the tunnel closes if it refuses.
    package func tunnel(to target: String, for network: String, on channel: any Channel)
        throws(ServiceError) -> any ChannelHandler
    {
        Tunnel.make(
            to: target, at: try linkedNode(), key: uplink.newKey(),
            seat: try seats.take(for: network, isStreamed: true), on: channel)
    }

    /// The node checks the credentials, and closes a connection that shows none in time.
    package func mediaTunnel(for network: String, on channel: any Channel) throws(ServiceError)
        -> any ChannelHandler
    {
        Tunnel.make(
            to: try linkedNode(), seat: try seats.take(for: network, isStreamed: true), on: channel)
    }

    private func linkedNode() throws(ServiceError) -> UpstreamClient {
        guard let node = uplink.client else {
            throw ServiceError(
                .unavailable, "this relay has no link to its server; its log says why",
                retryAfterMs: 1_000)
        }
        return node
    }

    private func forward(_ request: Request, _ call: UpstreamCall) async throws -> Response {
        let path = request.uri.path
        if let cache, request.method == .get, path.hasPrefix(Self.downloadPrefix),
            let blob = BlobID(path.dropFirst(Self.downloadPrefix.count)),
            let response = try await CachedDownload(call).respond(with: blob, from: cache)
        {
            return response
        }
        let answer = try await call.send()
        return UpstreamCall.response(answer, body: ResponseBody(asyncSequence: answer.body))
    }

    private static func text(_ text: String, for request: Request) -> Response {
        let response = Response(
            status: .ok,
            headers: [.contentType: "text/plain; charset=utf-8", .cacheControl: "no-store"],
            body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
        return request.method == .head ? response.createHeadResponse() : response
    }
}

import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore

/// What operators do about nodes, shards, stored files and the cluster's key.
extension Routes {
    var clusterCalls: [Call] {
        [
            admin(.get, "/admin/server") { _, _ in .server },
            admin(.get, "/admin/nodes") { _, _ in .nodes },
            admin(.get, "/admin/shards") { _, _ in .shards },
            admin(.get, "/admin/load") { _, _ in .load },
            admin(.get, "/admin/hot") { _, _ in .hot },
            admin(.get, "/admin/media") { _, _ in .media },
            admin(.post, "/admin/media/verify") { _, _ in .verifyMedia },
            admin(.post, "/admin/erasure/search", checking: .token) { request, _ in
                .searchFiles(text: String(decoding: try await body(request), as: UTF8.self))
            },
            admin(.post, "/admin/erasure/purge") { _, _ in .purge },
            admin(.post, "/admin/transfer") { request, _ in
                .transfer(shard: try Self.shard(request), node: try Self.node(request))
            },
            admin(.post, "/admin/nodes") { request, _ in
                let (number, peer, url) = try Self.place(request)
                return .addNode(number: number, peer: peer, url: url)
            },
            admin(.put, "/admin/nodes") { request, _ in
                let (number, peer, url) = try Self.place(request)
                return .replaceNode(number: number, peer: peer, url: url)
            },
            admin(.delete, "/admin/nodes") { request, _ in .removeNode(try Self.node(request)) },
            admin(.post, "/admin/key") { _, _ in .newKey },
        ]
    }

    private static func shard(_ request: Request) throws(ServiceError) -> UInt32 {
        guard let shard = request.uri.queryParameters["shard"].flatMap({ UInt32($0) }) else {
            throw ServiceError(.invalidArgument, "shard: the number of a shard")
        }
        return shard
    }

    private static func node(_ request: Request) throws(ServiceError) -> UInt16 {
        guard let node = request.uri.queryParameters["node"].flatMap({ UInt16($0) }), node > 0
        else { throw ServiceError(.invalidArgument, "node: the number of a node, from 1") }
        return node
    }

    /// Reads `?node=N&peer=HOST:PORT&url=URL`.
    private static func place(
        _ request: Request
    ) throws(ServiceError) -> (number: UInt16, peer: String, url: String) {
        let number = try node(request)
        guard let peer = request.uri.queryParameters["peer"], peer.contains(":") else {
            throw ServiceError(.invalidArgument, "peer: HOST:PORT for other nodes")
        }
        guard let url = request.uri.queryParameters["url"], url.hasPrefix("http") else {
            throw ServiceError(.invalidArgument, "url: where clients reach the node")
        }
        return (number, String(peer), String(url))
    }
}

import Gateway
import NIOCore
import NIOHTTP1

extension Tunnel {
    /// Carries a bot's WebSocket to the node. The frames pass unchanged, since the relay is the
    /// server of one WebSocket and the client of the other. Bots are few, so running their
    /// sessions on the relay would save nothing.
    static func make(
        to target: String, at node: UpstreamClient, key: String, seat: CallSeats.Seat,
        on channel: any Channel
    ) -> Tunnel {
        let request = HTTPRequestHead(
            version: .http1_1, method: .GET, uri: node.upstream.prefix + target,
            headers: ["Host": node.upstream.authority])
        channel.closeFuture.whenComplete { _ in withExtendedLifetime(seat) {} }
        return Tunnel(on: channel) { near in
            try await node.connect(on: channel.eventLoop, within: patience) { far in
                try LinkUpgrade(
                    request, key: key, subprotocol: nil, makeHandler: near.join,
                    failed: { _ in far.close(promise: nil) }
                ).add(to: far)
            }
        }
    }

    /// Carries a whole connection to the node, from its first byte.
    static func make(to node: UpstreamClient, seat: CallSeats.Seat, on channel: any Channel)
        -> Tunnel
    {
        channel.closeFuture.whenComplete { _ in withExtendedLifetime(seat) {} }
        return Tunnel(on: channel) { near in
            try await near.attach(node.connect(on: channel.eventLoop, within: patience) { _ in })
        }
    }
}

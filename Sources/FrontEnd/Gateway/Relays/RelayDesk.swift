import ChatModel
import Logging
import NIOCore
import NIOHTTP1
import RelayLink
import Session
import Synchronization

/// Lets relays link to this node, and ends a link whose token is revoked.
final class RelayDesk: Sendable {
    private struct Link {
        let loop: RemoteLoop
        let peer: IPAddress?
        let address: String
        let url: String
        let start = NIODeadline.now()
    }

    static let unknownToken = ServiceError(
        .permissionDenied,
        "the relay's token is wrong or revoked: put it into the server's relayTokenFile and reload",
        reason: "unknown_relay_token")
    private static let linksMax = 200

    private let node: any SocketPort
    private let host: any EdgeHost
    private let audit: Audit
    private let links = Mutex<[Link]>([])

    init(node: any SocketPort, host: any EdgeHost, audit: Audit) {
        self.node = node
        self.host = host
        self.audit = audit
    }

    var relays: [RelayList.Relay] {
        links.withLock { $0 }.map { link in
            let figures = link.loop.figures
            return RelayList.Relay(
                address: link.address, url: link.url,
                seconds: Int((NIODeadline.now() - link.start).nanoseconds / 1_000_000_000),
                sockets: figures.sockets, waitingBytes: figures.waitingBytes,
                droppedEvents: figures.droppedEvents)
        }
    }

    func hasLink(from peer: IPAddress) -> Bool {
        links.withLock { $0.contains { $0.peer == peer } }
    }

    /// The handler for a relay's request to link, whose upgrade is well formed.
    func accept(
        _ head: HTTPRequestHead, from address: String, on channel: any Channel,
        _ reception: Reception
    ) throws(ServiceError) -> LinkHandler {
        let token = head.headers.first(name: RelayFields.token) ?? ""
        if let refusal = refusal(of: token, reception) {
            if refusal == Self.unknownToken {
                audit.note("a relay with an unknown token", from: address, refusal: refusal)
            }
            throw refusal
        }
        let loop = RemoteLoop(
            node: node, wallMs: host.wallMilliseconds,
            witness: { [audit] in audit.note($0, by: $1, from: address, $2.commandResult) },
            wake: LinkHandler.waker(of: channel))
        let url = String((head.headers.first(name: RelayFields.url) ?? "").prefix(200))
        try add(Link(loop: loop, peer: channel.peer, address: address, url: url))
        let sweep = channel.eventLoop.scheduleRepeatedTask(
            initialDelay: .seconds(5), delay: .seconds(5)
        ) { _ in loop.expire() }
        channel.closeFuture.whenComplete { [self] _ in
            sweep.cancel()
            links.withLock { $0.removeAll { $0.loop === loop } }
        }
        audit.note("relay linked", from: address, ["url": "\(url)"])
        return LinkHandler(loop, maskSeed: nil) { [self] in
            if let refusal = refusal(of: token, reception) { throw LinkError(refusal.detail) }
        } ended: { [audit] reason in
            audit.note("relay unlinked", from: address, ["url": "\(url)", "reason": "\(reason)"])
        }
    }

    private func refusal(of token: String, _ reception: Reception) -> ServiceError? {
        guard reception.policy.admitsRelay(token) else { return Self.unknownToken }
        return host.isReady() ? nil : ServiceError(.unavailable, "this node is not ready")
    }

    private func add(_ link: Link) throws(ServiceError) {
        let hasRoom = links.withLock { links in
            guard links.count < Self.linksMax else { return false }
            links.append(link)
            return true
        }
        guard hasRoom else {
            throw ServiceError(
                .unavailable, "a node takes \(Self.linksMax) relays: use another node")
        }
    }
}

import ChatModel
import NIOCore
import Session

/// The socket loops of a group, by event loop.
struct SocketLoops: Sendable {
    let all: [SocketLoop]
    let backlogs: ConnectionBacklogs

    init(
        _ group: any EventLoopGroup, node: any SocketPort, host: any EdgeHost,
        configuration: GatewayConfiguration, audit: Audit, backlogs: ConnectionBacklogs
    ) {
        self.backlogs = backlogs
        all = group.makeIterator().map { eventLoop in
            SocketLoop(
                eventLoop: eventLoop, node: node, host: host, configuration: configuration,
                audit: audit, backlogs: backlogs)
        }
    }

    /// Throws for an event loop of another group.
    func loop(of eventLoop: any EventLoop) throws(ServiceError) -> SocketLoop {
        guard let loop = all.first(where: { $0.eventLoop === eventLoop }) else {
            throw ServiceError(.unavailable, "no loop for this connection")
        }
        return loop
    }
}

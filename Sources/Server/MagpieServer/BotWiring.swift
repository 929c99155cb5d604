import ChatNode
import Logging
import NodeCore
import NodeFeatures
import Outbound
import Platform
import Routing
import SlackAPI
import Synchronization

/// Joins the node with Slack's side of it, once the node is open.
final class BotWiring: Sendable {
    private let hosts: [HostAndPort]
    private let outsideURL: String?
    private let ownURL = Mutex("")
    private let started = Mutex<SlackService?>(nil)

    init(_ configuration: ServerConfiguration) {
        hosts = configuration.botHosts
        outsideURL = configuration.outsideURL.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
        ownURL.withLock { $0 = configuration.url(port: configuration.listen.port) }
    }

    /// Nil before the start.
    var service: SlackService? { started.withLock { $0 } }

    /// Bots are sent to this URL unless the settings name one.
    func noteServing(at url: String) { ownURL.withLock { $0 = url } }

    func start(_ node: ChatNode, _ seams: NodeSeams, routes: inout Routes, logger: Logger) {
        let service = SlackService(
            node.ports, node.routes, node.programs, clock: seams.clock, random: seams.random)
        let poster = EventPoster(
            service, allowedHosts: hosts,
            baseURL: { [self] in outsideURL ?? ownURL.withLock { $0 } }, logger: logger)
        node.botEvents.start(through: poster)
        started.withLock { $0 = service }
        service.addRoutes(to: &routes)
    }
}

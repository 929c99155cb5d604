import ChatModel
import ChatNode
import ClusterControl
import Gateway
import NodeCore
import Platform
import Routing
import Session
import ShardStore
import Synchronization

/// What the front end needs from the program: time, randomness, how the node is, and the operator's
/// word.
final class NodeHost: GatewayHost {
    /// The node's routes, and those about the cluster.
    let routes: Routes
    private let source: StatusSource
    private let admin: ClusterAdmin
    private let token: OperatorToken
    private let random: any RandomSource

    /// Takes the parts of the node that it needs.
    init(
        node: ChatNode, seams: NodeSeams, gateway: Gateway, certificate: TLSCertificates? = nil,
        configuration: ServerConfiguration = ServerConfiguration(), nightly: NightlyBackup? = nil,
        copies: SideCopies? = nil,
        bots: BotWiring? = nil, doorkeeper: Doorkeeper? = nil,
        providerWarning: @escaping @Sendable () -> String? = { nil }
    ) {
        source = StatusSource(
            reports: node.reports, meters: node.meters, rules: node.settings.rules,
            pushes: node.pushes, botEvents: node.botEvents, bots: bots, gateway: gateway,
            certificate: certificate, nightly: nightly, copies: copies,
            providerWarning: providerWarning, directory: node.configuration.directory,
            outsideURL: configuration.outsideURL, clock: seams.clock,
            startedMs: seams.clock.wallMilliseconds())
        admin = ClusterAdmin(
            nodeRoutes: node.routes, registrations: node.registrations, membership: node.membership,
            placements: node.placements,
            splits: node.splits,
            keys: KeyChanger(
                configuration: configuration, secrets: node.secrets, admissions: node.admissions,
                reports: node.reports),
            store: node.store, media: node.media, status: source)
        token = OperatorToken(secrets: node.secrets)
        random = seams.random
        var routes = node.routes
        admin.addRoutes(to: &routes)
        doorkeeper?.addRoutes(to: &routes)
        self.routes = routes
    }

    var outsideURL: String? { source.outsideURL }

    func wallMilliseconds() -> Milliseconds { source.clock.wallMilliseconds() }

    func randomSeed() -> UInt64 { random.word() }

    func answer(toChallenge token: String) -> String? {
        source.certificate?.answer(toChallenge: token)
    }

    // MARK: How the node is

    func isReady() -> Bool { source.isReady }

    func takesWrites() -> Bool { source.reports.takesWrites }

    func status(forOperator: Bool) -> any Encodable {
        ServerStatus(
            source.figures, forOperator: forOperator, disagreements: source.rules.disagreements,
            level: admin.store.cluster.level.rawValue)
    }

    func metrics() -> String { source.figures.metrics }

    func nodes() -> [NodeView] { Homes.open(among: source.reports.nodes()).map(show) }

    func home(of user: UserID, isSigningIn: Bool) -> NodeView? {
        source.reports.home(of: user, isSigningIn: isSigningIn).map(show)
    }

    private func show(_ report: NodeReport) -> NodeView {
        NodeView(
            id: "\(report.number)", url: report.url, load: report.load, isSelf: report.isSelf)
    }

    // MARK: Operators

    func confirmKey() async throws {
        try await withCheckedThrowingContinuation { (known: CheckedContinuation<Void, any Error>) in
            token.secrets.confirm { known.resume(with: $0) }
        }
    }

    func isOperator(token: String) -> Bool { self.token.matches(token) }
}

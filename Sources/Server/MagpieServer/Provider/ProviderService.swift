import AsyncHTTPClient
import ClusterControl
import Foundation
import Logging
import NIOCore
import NodeCore
import NodeFeatures
import Outbound
import Routing

/// Wires up sign-in by OpenID Connect. Without an issuer it connects to nobody, and only signs out
/// those whom an earlier provider let in.
final class ProviderService: Sendable {
    let trouble: ProviderTrouble
    private let settings: ProviderSettings
    private let connections: HTTPClient.Configuration
    private let seams: NodeSeams
    private let group: any EventLoopGroup
    private let logger: Logger

    /// Throws when the operator's files cannot be used.
    init(
        _ configuration: ServerConfiguration, _ seams: NodeSeams, _ group: any EventLoopGroup,
        _ logger: Logger
    ) throws(ConfigurationError) {
        var settings = configuration.provider
        if let file = settings.secretFile {
            settings.secret = try ConfigurationError.text(of: file)
                .trimmingCharacters(in: .whitespacesAndNewlines)
            if settings.secret == "" {
                throw ConfigurationError("\(file) is empty; write the client secret in it")
            }
        }
        guard
            var connections = try? HTTPClient.Configuration.bounded(
                authorityFile: settings.authorityFile)
        else {
            throw ConfigurationError("oidcAuthority: name a readable file of certificates in PEM")
        }
        // Checks leave as many for people who sign in.
        connections.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit =
            2 * GrantChecker.width
        self.connections = connections
        self.settings = settings
        self.seams = seams
        self.group = group
        self.logger = logger
        trouble = ProviderTrouble(logger: logger, clock: seams.clock)
    }

    /// What people call the provider; nil without an issuer.
    var name: String? { settings.issuer.isEmpty ? nil : settings.name }

    /// Cancel the task and await it before the node closes.
    func start(
        for accounts: ProviderAccounts, secrets: ClusterSecrets, nodes: SettingsExchange,
        routes: inout Routes
    ) -> Task<Void, Never> {
        let http = settings.issuer.isEmpty ? nil : OutboundClient(connections, group: group)
        let client = http.map { ProviderClient(settings, http: $0, clock: seams.clock) }
        let flow = client.map {
            SignInFlow(
                client: $0, accounts: accounts, secrets: secrets, seams: seams, group: group,
                limits: RedemptionLimits(factor: nodes.rules.rateFactor), trouble: trouble)
        }
        SignInFlow.addRoutes(of: flow, to: &routes)
        let checker = GrantChecker(
            client: client, checkMs: settings.checkMs, accounts: accounts,
            peers: { ProviderPeers(nodes.rules.others, isComplete: nodes.isComplete) },
            clock: seams.clock,
            group: group, trouble: trouble, logger: logger)
        return Task {
            await checker.run()
            await http?.shutdown()
        }
    }
}

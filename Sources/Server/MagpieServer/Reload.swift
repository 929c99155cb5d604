import Foundation
import Gateway
import Logging
import UnixSignals

/// Reads the settings again when SIGHUP comes, puts in force what can be, and names the rest. When
/// it comes because the terminal is gone in which the server ran, the server stops.
struct Reload: Sendable {
    let started: ServerConfiguration
    let reread: MagpieServer.Reread
    let gateway: Gateway
    let certificate: TLSCertificates?
    let manager: ServiceManager
    let logger: Logger
    /// Nil for a relay.
    var inForce: SettingsInForce?
    private let hadTerminal = isatty(STDIN_FILENO) == 1

    /// Until the task is cancelled.
    func run() async {
        var current = started
        for await _ in await UnixSignalsSequence(trapping: .sighup) {
            guard !hadTerminal || isatty(STDIN_FILENO) == 1 else { return gateway.stop() }
            manager.reloading()
            await take(&current)
            manager.ready()
        }
    }

    private func take(_ current: inout ServerConfiguration) async {
        certificate?.reload()
        let (settings, new): (ServerSettings?, ServerConfiguration)
        let policy: GatewayPolicy
        do {
            (settings, new) = try reread()
            policy = try new.readPolicy()
        } catch {
            logger.error("the settings stay as they are: \(error)")
            return
        }
        var taken = new.changes(from: current).reloadable
        if policy.relayTokens != gateway.policy.relayTokens { taken.append("relay tokens") }
        gateway.apply(policy)
        if let settings { await inForce?.reload(settings) }
        let left = new.changes(from: started).needRestart
        let restart = left.isEmpty ? "not needed" : "needed for " + left.joined(separator: ", ")
        LogOutput.standardError.level = new.logLevel
        current = new
        logger.notice(
            "settings read again",
            metadata: [
                "changed": "\(taken.isEmpty ? "nothing" : taken.joined(separator: ", "))",
                "restart": "\(restart)",
            ])
    }
}

import Gateway
import Logging
import NIOCore
import NIOPosix
import NodeCore
import Platform

/// Checks all that a start needs of the settings as they are now, so that a running server can find
/// out whether it would come back from a restart.
struct StartRehearsal: Sendable {
    let source: ServerSettings.Source
    let running: ServerConfiguration
    let seams: NodeSeams
    let group: any EventLoopGroup

    /// Returns the configuration that a start would have. It blocks, and changes nothing.
    func run() throws(ConfigurationError) -> ServerConfiguration {
        do {
            let next = try source.read().configuration()
            guard next.data == running.data, next.cluster == nil else {
                throw ConfigurationError("data or cluster has changed: restart it yourself first")
            }
            try next.requireMemory()
            if let objection = next.node.budgetObjection { throw ConfigurationError(objection) }
            let silent = Logger(label: "rehearsal") { _ in SwiftLogNoOpLogHandler() }
            try TLSCertificates.check(next)
            _ = try ProviderService(next, seams, group, silent)
            _ = try PushWiring(next)
            _ = try next.readPolicy()
            try Peering.checkMovedNodes(next)
            let held = [running.listen, running.plainListen].compactMap(\.self)
            for place in [next.listen, next.plainListen].compactMap(\.self)
            where !held.contains(place) {
                // The server itself keeps another address of a port that it has from being bound.
                let isHeld = held.contains { $0.port == place.port }
                try Self.bind(ListenAddress(host: place.host, port: isHeld ? 0 : place.port), group)
            }
            return next
        } catch {
            throw ConfigurationError(
                "the server would not start again, so nothing was changed. \(error)")
        }
    }

    private static func bind(_ place: ListenAddress, _ group: any EventLoopGroup) throws {
        do {
            try ServerBootstrap(group: group)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .bind(host: ListenAddress.here(place.host), port: place.port).wait().close().wait()
        } catch {
            throw ConfigurationError("listen: \(place) is in use, or not allowed: \(error)")
        }
    }
}

extension ServerConfiguration {
    /// Throws if the limits of the process leave too little room. Memory that runs out later cannot
    /// be reported: the runtime crashes.
    func requireMemory() throws(ConfigurationError) {
        let (addresses, data) = ProcessLimits.fitMemory()
        // Threads and the allocator's arenas reserve much more than they ever use.
        let needs = [("-v", addresses, 1_920), ("-d", data, 576)]
        for case (let flag, let limit?, let base) in needs where limit < base + memoryMegabytes {
            throw ConfigurationError(
                "the server lacks memory: 'ulimit \(flag)' allows \(limit) MiB, and it needs to "
                    + "reserve \(base + memoryMegabytes) MiB. Lift that limit, and bound its use "
                    + "with the setting memory")
        }
    }
}

import Gateway
import Logging
import NIOCore
import NodeDirectory
import UnixSignals

/// Puts a front end on its ports until a signal stops it, for a node or a relay.
struct Listener: Sendable {
    let configuration: ServerConfiguration
    let logger: Logger

    /// What the settings say about the front end.
    func gatewayConfiguration(_ certificate: TLSCertificates?) throws(ConfigurationError)
        -> GatewayConfiguration
    {
        var gateway = GatewayConfiguration(
            host: ListenAddress.here(configuration.listen.host), port: configuration.listen.port)
        if gateway.host != configuration.listen.host {
            logger.notice("no network here has IPv6: the server listens on IPv4 alone")
        }
        gateway.policy = try configuration.readPolicy()
        gateway.certificate = certificate?.shown
        gateway.plain = configuration.plainListen.map { (ListenAddress.here($0.host), $0.port) }
        gateway.rateFactor = configuration.isRateLimited ? configuration.rateFactor : nil
        gateway.relaysCalls = configuration.offersCalls
        gateway.callPort = configuration.callPort.map { (ListenAddress.here("::"), $0) }
        return gateway
    }

    /// `listening` gets the URL once the port is open.
    func serve(_ gateway: Gateway, listening: @escaping @Sendable (String) -> Void) async -> Result<
        Void, any Error
    > {
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        let watching = Task { for await _ in signals { gateway.stop() } }
        defer { watching.cancel() }
        do {
            return .success(try await gateway.run { listening(configuration.url(port: $0)) })
        } catch {
            return .failure(explain(error))
        }
    }

    private func explain(_ error: any Error) -> any Error {
        guard let error = error as? IOError else { return error }
        let places = [configuration.listen, configuration.plainListen].compactMap { $0 }
            .map { "\($0)" }.joined(separator: " or ")
        switch error.errnoCode {
        case Self.addressInUse:
            return StartFailure(
                "\(places) is in use; stop the program that has it, or choose another with "
                    + "--listen HOST:PORT")
        case Self.accessDenied:
            return StartFailure(
                "this user may not listen on \(places): ports below 1024 are for root and for "
                    + "programs with the capability CAP_NET_BIND_SERVICE, which the service of the "
                    + "package has")
        default:
            return StartFailure(
                "cannot listen on \(places): \(error); choose another address with --listen "
                    + "HOST:PORT")
        }
    }

    /// EADDRINUSE and EACCES on Linux.
    private static let addressInUse: Int32 = 98
    private static let accessDenied: Int32 = 13
}

import Glibc
import NIOCore
import NIOPosix
import Synchronization

/// Looks names up. SwiftNIO's resolver does one look-up at a time, so a name whose servers are
/// silent would hold up all others. Here each name takes one of several threads at most, and a name
/// that has had addresses gets the last ones at once while it is looked up again.
final class HostResolver: Sendable {
    private struct Busy: Error {}

    /// Names that are looked up or wait for it; a look-up may outlast the request that began it.
    private static let namesMax = 256
    /// Started on first use. They last as long as the process, since nothing cancels a look-up.
    private static let threads = {
        let threads = NIOThreadPool(numberOfThreads: 8)
        threads.start()
        return threads
    }()

    private let underWay = Mutex<[String: EventLoopFuture<[SocketAddress]>]>([:])
    private let known = Mutex<[String: [SocketAddress]]>([:])

    /// The addresses of an endpoint; none if its name has none.
    func resolve(_ endpoint: WebAddress, on loop: any EventLoop) -> EventLoopFuture<[SocketAddress]>
    {
        if let address = endpoint.ipAddress { return loop.makeSucceededFuture([address]) }
        let host = endpoint.host
        let found = underWay.withLock { underWay in
            if underWay[host] == nil, underWay.count < Self.namesMax {
                underWay[host] = Self.threads.runIfActive(eventLoop: loop) { [self] in
                    defer { self.underWay.withLock { $0[host] = nil } }
                    return remember(Self.lookUp(host), of: host)
                }
            }
            return underWay[host]
        }
        let last = known.withLock { $0[host] }.map { loop.makeSucceededFuture($0) }
        return (last ?? found ?? loop.makeFailedFuture(Busy())).hop(to: loop).map { addresses in
            addresses.map { address in
                var address = address
                address.port = endpoint.port
                return address
            }
        }
    }

    private func remember(_ addresses: [SocketAddress], of host: String) -> [SocketAddress] {
        known.withLock { known in
            known[host] = nil
            if known.count == Self.namesMax { _ = known.popFirst() }
            if !addresses.isEmpty { known[host] = addresses }
        }
        return addresses
    }

    private static func lookUp(_ host: String) -> [SocketAddress] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var first: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &first) == 0, let first else { return [] }
        defer { freeaddrinfo(first) }
        return sequence(first: first.pointee) { $0.ai_next?.pointee }.compactMap { info in
            let raw = UnsafeRawPointer(info.ai_addr)
            switch info.ai_family {
            case AF_INET:
                return raw.map { SocketAddress($0.load(as: sockaddr_in.self), host: host) }
            case AF_INET6:
                return raw.map { SocketAddress($0.load(as: sockaddr_in6.self), host: host) }
            default: return nil
            }
        }
    }
}

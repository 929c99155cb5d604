import Logging
import NIOCore
import NIOPosix
import TURN

/// The ports that only calls use: UDP beside the clients' port, and both kinds at `callPort`. Chat
/// works without them, so one that cannot be bound is a warning.
struct VoicePorts: Sendable {
    private var sockets: [DatagramSocket] = []
    private var listener: (any Channel)?

    /// `address` is where the gateway listens for clients.
    init(beside address: SocketAddress, _ reception: Reception, on group: any EventLoopGroup) async
    {
        if let own = reception.configuration.callPort {
            do {
                let address = try SocketAddress(ipAddress: own.host, port: own.port)
                bind(address, reception)
                listener = try await Self.listen(at: address, reception, on: group)
            } catch {
                reception.logger.warning("calls cannot use TCP port \(own.port): \(error)")
            }
        }
        if address.port != reception.configuration.callPort?.port { bind(address, reception) }
    }

    func close() async {
        try? await listener?.close()
        for socket in sockets { await socket.stop() }
    }

    private mutating func bind(_ address: SocketAddress, _ reception: Reception) {
        do {
            let socket = try DatagramSocket(address)
            socket.start { packet, path in
                reception.house?.voiceRelay?.receive(
                    packet, from: .udp(TransportAddress(path.remote)), by: .datagram(socket, path))
            }
            sockets.append(socket)
        } catch {
            reception.logger.warning("calls cannot use UDP port \(address.port ?? 0): \(error)")
        }
    }

    private static func listen(
        at address: SocketAddress, _ reception: Reception, on group: any EventLoopGroup
    ) async throws -> any Channel {
        try await ServerBootstrap(group: group)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    guard try reception.admit(channel) else { throw Reception.full }
                    try TURNHandler.add(to: channel, reception)
                }
            }
            .bind(to: address).get()
    }
}

extension TransportAddress {
    fileprivate init(_ address: SocketAddress) {
        // A socket address begins with family and port; IPv6 has its flow label before the address.
        self = address.withSockAddr { start, size in
            let bytes = UnsafeRawBufferPointer(start: start, count: size)
            func number<Value: FixedWidthInteger & BitwiseCopyable>(at offset: Int) -> Value {
                Value(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: Value.self))
            }
            return address.protocol == .inet
                ? Self(ipv4: number(at: 4), port: number(at: 2))
                : Self(ipv6: number(at: 8), port: number(at: 2))
        }
    }
}

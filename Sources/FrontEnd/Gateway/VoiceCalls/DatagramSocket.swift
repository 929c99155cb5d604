import Glibc
import NIOCore
import NIOPosix
import Synchronization

/// A UDP port with a thread of its own, which sleeps in the call that receives.
///
/// NIO's channel would not do. It cannot choose the address that an answer leaves from, and on a
/// machine with several addresses a client's NAT drops answers from the wrong one. This way a
/// packet also costs only two system calls, and a flood takes no time from the event loops.
final class DatagramSocket: Sendable {
    /// The two ends of an exchange: the client's address and port, and the address it has asked.
    struct Path: Hashable, Sendable {
        let remote: SocketAddress
        /// An `in_pktinfo` or an `in6_pktinfo`, without the interface.
        fileprivate let local: SIMD8<UInt32>
    }

    /// WebRTC keeps its packets below 1,300 bytes.
    private static let packetBytesMax = 4_096
    /// Room for the bursts of some key frames, as far as the system grants it.
    private static let kernelBytes: Int32 = 1 << 20

    private let descriptor: Int32
    private let isIPv6: Bool
    private let thread = NIOThreadPool(numberOfThreads: 1)
    /// Packets still arrive after a shutdown, so a flood would keep the thread from seeing it.
    private let isStopped = Atomic(false)

    /// Binds the address, or throws an `IOError`.
    init(_ address: SocketAddress) throws {
        isIPv6 = address.protocol == .inet6
        let type = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        descriptor = socket(isIPv6 ? AF_INET6 : AF_INET, type, 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        set(SOL_SOCKET, SO_RCVBUF, to: Self.kernelBytes)
        set(level, isIPv6 ? IPV6_RECVPKTINFO : IP_PKTINFO, to: 1)
        let failure = address.withSockAddr { bind(descriptor, $0, socklen_t($1)) == 0 ? 0 : errno }
        guard failure == 0 else { throw IOError(errnoCode: failure, reason: "bind") }
    }

    /// The descriptor lasts as long as anybody can send, so that its number is not used again.
    deinit { if descriptor >= 0 { close(descriptor) } }

    private var level: Int32 { Int32(isIPv6 ? IPPROTO_IPV6 : IPPROTO_IP) }

    private func set(_ level: Int32, _ option: Int32, to value: Int32) {
        var value = value
        setsockopt(descriptor, level, option, &value, socklen_t(MemoryLayout<Int32>.size))
    }

    /// Hands each packet to `take`, on the socket's thread. The bytes last only for that call.
    func start(_ take: @escaping @Sendable (UnsafeRawBufferPointer, Path) -> Void) {
        thread.start()
        thread.submit { [self] state in
            guard case .active = state else { return }
            let buffer = UnsafeMutableRawBufferPointer.allocate(
                byteCount: Self.packetBytesMax, alignment: 8)
            defer { buffer.deallocate() }
            while !isStopped.load(ordering: .relaxed), receive(into: buffer, take) {}
        }
    }

    /// Returns when the thread has ended.
    func stop() async {
        isStopped.store(true, ordering: .relaxed)
        // Linux answers that the socket is not connected, and wakes its reader all the same.
        shutdown(descriptor, Int32(SHUT_RDWR))
        try? await thread.shutdownGracefully()
    }

    /// Never waits: a packet for which the system has no room is dropped, and the answer is false.
    func send(_ bytes: UnsafeRawBufferPointer, along path: Path) -> Bool {
        var control = Control(info: path.local)
        control.head.cmsg_len = MemoryLayout<cmsghdr>.size + (isIPv6 ? 20 : 12)
        control.head.cmsg_level = level
        control.head.cmsg_type = isIPv6 ? IPV6_PKTINFO : IP_PKTINFO
        let length = control.head.cmsg_len
        return path.remote.withSockAddr { name, size in
            withMessage(bytes, UnsafeRawBufferPointer(start: name, count: size), &control) {
                $0.msg_controllen = length
                return sendmsg(descriptor, &$0, Int32(MSG_DONTWAIT | MSG_NOSIGNAL)) >= 0
            }
        }
    }

    /// One control message, whose data follows its head directly.
    private struct Control {
        var head = cmsghdr()
        var info = SIMD8<UInt32>()
    }

    /// False once the socket is shut down.
    private func receive(
        into buffer: UnsafeMutableRawBufferPointer, _ take: (UnsafeRawBufferPointer, Path) -> Void
    ) -> Bool {
        // The name has room for a socket address of either family.
        var (name, control) = (SIMD8<UInt32>(), Control())
        let (count, failure) = withUnsafeMutableBytes(of: &name) { name in
            withMessage(UnsafeRawBufferPointer(buffer), UnsafeRawBufferPointer(name), &control) {
                (recvmsg(descriptor, &$0, Int32(MSG_TRUNC)), errno)
            }
        }
        guard count >= 0 else { return failure == EINTR || failure == ENOMEM }
        // An empty packet has a sender, and the end has none.
        guard name[0] != 0 else { return false }
        guard count <= buffer.count else { return true }
        // The routes choose the interface of an answer.
        control.info[isIPv6 ? 4 : 0] = 0
        let remote = withUnsafeBytes(of: name) {
            isIPv6
                ? SocketAddress($0.load(as: sockaddr_in6.self), host: "")
                : SocketAddress($0.load(as: sockaddr_in.self), host: "")
        }
        take(
            UnsafeRawBufferPointer(rebasing: buffer[..<count]),
            Path(remote: remote, local: control.info))
        return true
    }

    private func withMessage<Result>(
        _ bytes: UnsafeRawBufferPointer, _ name: UnsafeRawBufferPointer, _ control: inout Control,
        _ body: (inout msghdr) -> Result
    ) -> Result {
        var vector = iovec(iov_base: .init(mutating: bytes.baseAddress), iov_len: bytes.count)
        return withUnsafeMutablePointer(to: &vector) { vector in
            withUnsafeMutableBytes(of: &control) { control in
                var message = msghdr(
                    msg_name: .init(mutating: name.baseAddress), msg_namelen: socklen_t(name.count),
                    msg_iov: vector, msg_iovlen: 1, msg_control: control.baseAddress,
                    msg_controllen: control.count, msg_flags: 0)
                return body(&message)
            }
        }
    }
}

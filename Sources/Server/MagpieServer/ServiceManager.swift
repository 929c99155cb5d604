import Foundation
import Platform

/// Tells the service manager that started this process how it is: sd_notify(3) without libsystemd.
/// systemd names a socket in `NOTIFY_SOCKET`; without it nothing is told. Never blocks.
///
/// A service of `Type=notify` says ``ready(_:)`` once it serves, ``reloading()`` and then
/// ``ready(_:)`` around a reload, and ``stopping(_:)`` when it begins to stop.
package struct ServiceManager: Sendable {
    private let address: String?
    private let clock: any Clock

    /// The manager of this process, if it has one.
    package init() {
        self.init(address: ProcessEnvironment.value("NOTIFY_SOCKET"), clock: LinuxClock())
    }

    /// `address` is a path, or `@` and an abstract name.
    init(address: String?, clock: any Clock) {
        self.address = address
        self.clock = clock
    }

    /// The service serves, for the first time or again after a reload.
    package func ready(_ status: String = "") { send(["READY=1"], status) }

    /// Settings are being read again.
    package func reloading() {
        // systemd takes the answer for this reload's by its time.
        send(["RELOADING=1", "MONOTONIC_USEC=\(clock.monotonicNanoseconds() / 1_000)"], "")
    }

    /// The service has begun to stop.
    package func stopping(_ status: String = "") { send(["STOPPING=1"], status) }

    /// One line for people, which `systemctl status` shows.
    package func status(_ text: String) { send([], text) }

    private func send(_ assignments: [String], _ status: String) {
        guard let address, var name = Self.socketName(address) else { return }
        var lines = assignments
        if !status.isEmpty {
            lines.append(
                "STATUS=" + status.split(whereSeparator: \.isNewline).joined(separator: " "))
        }
        guard !lines.isEmpty else { return }
        let kind = Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let descriptor = socket(AF_UNIX, kind, 0)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        let message = [UInt8](lines.joined(separator: "\n").utf8)
        // What the manager does not take at once is lost: a server that waits for it is worse.
        let flags = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)
        _ = withUnsafePointer(to: &name.address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(descriptor, message, message.count, flags, $0, name.length)
            }
        }
    }

    /// A socket's name as the kernel takes it; nil when it is none or too long.
    static func socketName(_ text: String) -> (address: sockaddr_un, length: socklen_t)? {
        guard let first = text.first, first == "/" || first == "@" else { return nil }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var bytes = [UInt8](text.utf8)
        let isAbstract = first == "@"
        // An abstract name begins with a zero byte and is as long as it is; a path ends with one.
        if isAbstract { bytes[0] = 0 } else { bytes.append(0) }
        let isWhole = withUnsafeMutableBytes(of: &address.sun_path) { room in
            guard bytes.count <= room.count else { return false }
            room.copyBytes(from: bytes)
            return true
        }
        guard isWhole, let start = MemoryLayout<sockaddr_un>.offset(of: \.sun_path) else {
            return nil
        }
        return (address, socklen_t(start + bytes.count))
    }
}

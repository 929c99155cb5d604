import Foundation
import Testing

@testable import MagpieServer

/// What systemd would be: a datagram socket.
private final class Listener {
    let descriptor: Int32

    init(_ name: String) throws {
        descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        var (address, length) = try #require(ServiceManager.socketName(name))
        let code = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, length)
            }
        }
        try #require(code == 0)
    }

    deinit { close(descriptor) }

    /// The next message that has arrived; nil when there is none.
    func next() -> String? {
        var bytes = [UInt8](repeating: 0, count: 1_024)
        let count = recv(descriptor, &bytes, bytes.count, Int32(MSG_DONTWAIT))
        return count < 0 ? nil : String(decoding: bytes[..<count], as: UTF8.self)
    }
}

@Suite struct ServiceManagerTests {
    private static let unique = "magpie-\(UUID().uuidString)"

    @Test(
        "A service manager hears that the service is ready, reloads and stops",
        arguments: [
            FileManager.default.temporaryDirectory.path + "/\(Self.unique)", "@\(Self.unique)",
        ])
    func notices(address: String) throws {
        let listener = try Listener(address)
        defer { unlink(address) }
        let manager = ServiceManager(address: address, clock: StoppedClock())
        manager.ready("serving\nhttps://chat.example.org")
        manager.reloading()
        manager.status("fetching a certificate")
        manager.stopping()
        #expect(listener.next() == "READY=1\nSTATUS=serving https://chat.example.org")
        #expect(listener.next() == "RELOADING=1\nMONOTONIC_USEC=7000")
        #expect(listener.next() == "STATUS=fetching a certificate")
        #expect(listener.next() == "STOPPING=1")
        #expect(listener.next() == nil)
    }

    @Test("A manager that takes nothing more does not hold the service up")
    func fullQueue() throws {
        let address = "@full-\(Self.unique)"
        let listener = try Listener(address)
        let manager = ServiceManager(address: address, clock: StoppedClock())
        for _ in 0..<5_000 { manager.status("busy") }
        #expect(listener.next() == "STATUS=busy")
    }

    @Test(
        "Without a manager, or with a name that is none, nothing happens",
        arguments: [
            nil, "", "vsock:2:1", "/nowhere/at/all", "@" + String(repeating: "x", count: 200),
        ])
    func nobody(address: String?) {
        ServiceManager(address: address, clock: StoppedClock()).ready()
    }
}

import Glibc
import NIOCore

/// A blocking connection to Valkey over a Unix socket.
final class ValkeySocket {
    private let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)

    init(path: String) throws {
        let status = try SocketAddress(unixDomainSocketPath: path).withSockAddr {
            connect(descriptor, $0, socklen_t($1))
        }
        guard status == 0 else { throw EngineError("valkey: nothing listens at \(path)") }
    }

    deinit { close(descriptor) }

    /// Sends commands and checks that exactly `expected` comes back.
    func call(_ commands: ByteBuffer, expecting expected: ByteBuffer) throws {
        var rest = commands
        while rest.readableBytes > 0 {
            let count = rest.withUnsafeReadableBytes {
                send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
            }
            guard count > 0 else { throw EngineError("valkey: the connection is closed") }
            rest.moveReaderIndex(forwardBy: count)
        }
        var answer = ByteBuffer()
        while answer != expected {
            guard try receive(into: &answer, withinMs: 30_000),
                answer == expected.getSlice(at: 0, length: answer.readableBytes)
            else {
                let text = String(String(buffer: answer).suffix(100))
                throw EngineError("valkey: unexpected answer \(text.debugDescription)")
            }
        }
    }

    /// Appends the bytes that have come; false if none come in time.
    func receive(into buffer: inout ByteBuffer, withinMs: Int32) throws -> Bool {
        var wish = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        guard poll(&wish, 1, withinMs) > 0 else { return false }
        let count = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: 1 << 16) {
            max(0, read(descriptor, $0.baseAddress, $0.count))
        }
        guard count > 0 else { throw EngineError("valkey: the connection is closed") }
        return true
    }
}

import Glibc
import NIOCore

/// The load generator: one thread that keeps one transfer under way on each of its connections.
///
/// It uses plain system calls and one buffer. It shares the processors with the server, so any work
/// of its own would make a fast server and a slow one look alike.
final class TransferLoad {
    private final class Connection {
        let socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var unsent: [ArraySlice<UInt8>] = []
        var answer: TransferAnswer?
        var tls: TLSSession?

        deinit { close(socket) }
    }

    private static let patienceSeconds: Int32 = 30

    private let files: NumberedFiles
    private let connections: [Connection]
    private var buffer = [UInt8](repeating: 0, count: 256 << 10)

    /// Connects. A TLS handshake is part of each connection's first transfer.
    init(to server: any BlobServer, connections count: Int, files: NumberedFiles) throws {
        self.files = files
        connections = (0..<count).map { _ in Connection() }
        let address = try SocketAddress(ipAddress: "127.0.0.1", port: server.port)
        for socket in connections.map(\.socket) {
            var on: Int32 = 1
            guard address.withSockAddr({ connect(socket, $0, socklen_t($1)) }) == 0,
                setsockopt(socket, Int32(IPPROTO_TCP), TCP_NODELAY, &on, 4) == 0,
                fcntl(socket, F_SETFL, O_NONBLOCK) == 0
            else { throw Self.failure("connect to port \(server.port)") }
        }
        guard let context = server.certificate?.clients else { return }
        for connection in connections { connection.tls = try TLSSession(context, to: address) }
    }

    /// Makes the transfers that `next` gives until it gives nil, and waits for their answers.
    func run(
        checksEveryByte: Bool = false, next: () -> Transfer?,
        done: (TransferAnswer) throws -> Void = { _ in }
    ) throws {
        var polled = connections.map { pollfd(fd: $0.socket, events: 0, revents: 1) }
        var busy = connections.count
        while true {
            for index in polled.indices where polled[index].revents != 0 {
                let connection = connections[index]
                if connection.answer != nil, polled[index].revents != POLLOUT {
                    try receive(on: connection)
                }
                if connection.answer?.isWhole != false {
                    try connection.answer.take().map(done)
                    if let transfer = next() {
                        begin(transfer, on: connection, checksEveryByte)
                    } else {
                        polled[index].fd = -1
                        busy -= 1
                    }
                }
                try send(on: connection)
                polled[index].events = Int16(connection.unsent.isEmpty ? POLLIN : POLLIN | POLLOUT)
            }
            if busy == 0 { return }
            guard poll(&polled, nfds_t(polled.count), Self.patienceSeconds * 1_000) != 0 else {
                throw EngineError("no answer within \(Self.patienceSeconds) seconds")
            }
        }
    }

    private func begin(_ transfer: Transfer, on connection: Connection, _ checksEveryByte: Bool) {
        connection.answer = TransferAnswer(
            to: transfer, of: files, checksEveryByte: checksEveryByte)
        if let tls = connection.tls {
            tls.write(request(for: transfer))
        } else {
            connection.unsent = request(for: transfer)
        }
    }

    private func request(for transfer: Transfer) -> [ArraySlice<UInt8>] {
        guard transfer.isUpload else { return [(transfer.head + [13, 10])[...]] }
        let fields = "Content-Type: application/octet-stream\r\nContent-Length: \(files.bytes)"
        let head = transfer.head + Array((fields + "\r\n\r\n").utf8) + transfer.stamp
        return [head[...], files.rest[...]]
    }

    private func send(on connection: Connection) throws {
        if let output = try connection.tls?.takeOutput(), !output.isEmpty {
            connection.unsent.append(output[...])
        }
        while let part = connection.unsent.first {
            let flags = Int32(MSG_NOSIGNAL | (connection.unsent.count > 1 ? MSG_MORE : 0))
            let count = part.withUnsafeBytes {
                Glibc.send(connection.socket, $0.baseAddress, $0.count, flags)
            }
            if count < 0, errno != EAGAIN { throw Self.failure("send") }
            if count < part.count { return connection.unsent[0] = part.dropFirst(max(0, count)) }
            connection.unsent.removeFirst()
        }
    }

    private func receive(on connection: Connection) throws {
        try buffer.withUnsafeMutableBytes { buffer in
            let count = recv(connection.socket, buffer.baseAddress, buffer.count, 0)
            if count == 0 { throw EngineError("the server closed a connection") }
            if count < 0, errno != EAGAIN { throw Self.failure("recv") }
            let bytes = UnsafeRawBufferPointer(start: buffer.baseAddress, count: max(0, count))
            if let tls = connection.tls {
                try tls.receive(bytes) { try connection.answer?.take($0) }
            } else {
                try connection.answer?.take(bytes)
            }
        }
    }

    private static func failure(_ call: String) -> EngineError {
        EngineError("\(call): \(String(cString: strerror(errno)))")
    }
}

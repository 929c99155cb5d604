import Foundation
import Testing

@testable import MagpieServer

/// A `/proc` with processes that a test makes up.
extension TemporaryFolder {
    fileprivate convenience init(tcp: String, tcp6: String = "") throws {
        self.init()
        try write("net/tcp", tcp)
        try write("net/tcp6", tcp6)
    }

    /// A process of this user with files open.
    fileprivate func add(_ process: Int32, user: UInt32 = geteuid(), open files: [String]) throws {
        try write("\(process)/comm", "magpie\n")
        try write("\(process)/status", "Name:\tmagpie\nUid:\t7\t\(user)\t7\t7\n")
        let folder = "\(path)/\(process)/fd"
        try FileManager.default.createDirectory(
            atPath: folder, withIntermediateDirectories: true)
        for (number, file) in files.enumerated() {
            try FileManager.default.createSymbolicLink(
                atPath: "\(folder)/\(number)", withDestinationPath: file)
        }
    }
}

private let tcp = """
      sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
       0: 0100007F:1F90 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 71 1
       1: 0500000A:01BB 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 72 1
       2: 0100007F:1F90 0100007F:D431 01 00000000:00000000 00:00000000 00000000  1000        0 73 1
       3: nonsense
    """
private let tcp6 = """
      sl  local_address                         remote_address                        st
       0: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A \
    00000000:00000000 00:00000000 00000000  1000        0 81 1
       1: 0000000000000000FFFF00000100007F:2382 00000000000000000000000000000000:0000 0A \
    00000000:00000000 00:00000000 00000000  1000        0 82 1
       2: 00000000000000000000000001000000:1F90 00000000000000000000000000000000:0000 0A \
    00000000:00000000 00:00000000 00000000  1000        0 83 1
    """

@Suite struct RunningServerTests {
    @Test("The kernel's tables show who listens where")
    func tables() {
        let sockets = ListeningSocket.parse(tcp) + ListeningSocket.parse(tcp6)
        #expect(
            sockets.map { "\($0.host) \($0.port) \($0.inode)" } == [
                "127.0.0.1 8080 71", "10.0.0.5 443 72", ":: 80 81", "127.0.0.1 9090 82",
                "::1 8080 83",
            ])
        #expect(ListeningSocket.parse("").isEmpty)
    }

    @Test("All listening sockets are read, but not the connections that follow them")
    func manyConnections() throws {
        let lines = tcp.split(separator: "\n").map { "\($0)\n" }
        let (listening, connections) = (
            String(repeating: lines[1], count: 100), String(repeating: lines[3], count: 200)
        )
        // No kernel writes this last line here. It shows how far the table was read.
        let proc = try TemporaryFolder(tcp: lines[0] + listening + connections + lines[2])
        #expect(
            ListeningSocket.all(proc: proc.path).map(\.port) == Array(repeating: 8080, count: 100))
    }

    @Test(
        "A connection goes to the socket that names its address, or that takes all of the machine",
        arguments: [
            ("127.0.0.1", 8080, 71), ("::1", 8080, 83), ("127.0.0.1", 80, 81), ("::1", 80, 81),
            ("10.0.0.5", 443, 72), ("::ffff:127.0.0.1", 9090, 82),
            // Another machine's, as far as anybody can tell; nobody's; no address.
            ("10.0.0.9", 80, nil), ("127.0.0.1", 443, nil), ("chat.example.org", 80, nil),
        ] as [(String, Int, UInt64?)])
    func taking(host: String, port: Int, inode: UInt64?) {
        let sockets = ListeningSocket.parse(tcp) + ListeningSocket.parse(tcp6)
        #expect(ListeningSocket.taking(host, port, of: sockets)?.inode == inode)
    }

    @Test("A server is found by the lock that it holds, with its directory, sockets and token")
    func servers() throws {
        let proc = try TemporaryFolder(tcp: tcp, tcp6: tcp6)
        try proc.write("data/LOCK", "magpie, process 12 on host\n")
        try proc.write("data/operator-token", "s3cret\n")
        // A lock that names another process was left behind, or is somebody else's.
        try proc.write("other/LOCK", "magpie, process 99 on host\n")
        try proc.add(
            12, open: ["/dev/null", "\(proc.path)/data/LOCK", "socket:[81]", "socket:[71]"])
        try proc.add(13, open: ["\(proc.path)/other/LOCK", "socket:[72]"])
        try proc.add(14, open: ["pipe:[5]"])
        let servers = RunningServer.all(proc: proc.path)
        #expect(servers.map(\.process) == [12])
        let server = try #require(servers.first)
        #expect(server.directory == "\(proc.path)/data")
        #expect(server.sockets.map(\.port) == [80, 8080])
        #expect(server.token == "s3cret")
        let socket = try #require(ListeningSocket.parse(tcp).last)
        #expect(PortHolder.of(socket, proc: proc.path) == PortHolder(process: 13, name: "magpie"))
    }

    @Test("A token that is a link, or another user's than the server, is not read")
    func foreignTokens() throws {
        let proc = try TemporaryFolder(tcp: tcp)
        try proc.write("secret", "s3cret\n")
        for (process, name) in [(Int32(12), "link"), (13, "foreign")] {
            try proc.write("\(name)/LOCK", "magpie, process \(process) on host\n")
        }
        try FileManager.default.createSymbolicLink(
            atPath: "\(proc.path)/link/operator-token", withDestinationPath: "\(proc.path)/secret")
        try proc.write("foreign/operator-token", "s3cret\n")
        try proc.add(12, open: ["\(proc.path)/link/LOCK"])
        try proc.add(13, user: geteuid() + 1, open: ["\(proc.path)/foreign/LOCK"])
        #expect(RunningServer.all(proc: proc.path).map(\.token) == [nil, nil])
    }

    @Test(
        "A lock names its process, and a token is one word",
        arguments: [
            ("magpie, process 12 on host\n", 12), ("", nil), ("magpie, process x on host", nil),
            ("mysqld, process 12 on host", nil), ("magpie, process", nil),
        ] as [(String, Int32?)])
    func texts(lock: String, process: Int32?) {
        #expect(RunningServer.holder(lock) == process)
        #expect(RunningServer.token(in: lock) == nil)
        #expect(RunningServer.token(in: " abc-123\n") == "abc-123")
    }
}

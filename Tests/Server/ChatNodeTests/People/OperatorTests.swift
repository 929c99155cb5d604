import ChatModel
import Glibc
import Platform
import Replication
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore
@testable import NodeDirectory

/// What a node has for the person who runs it.
@Suite("A node and its operator") struct OperatorTests {
    @Test("A secret is the same on all nodes, and another for each purpose and cluster")
    func secrets() throws {
        let cluster = SimulatedCluster.started(seed: 42)
        let all = cluster.numbers.map { cluster.node($0)?.secrets.secret(for: "operator") }
        #expect(Set(all).count == 1 && all[0]?.count == 32)
        #expect(cluster.node(1)?.secrets.secret(for: "operators") != all[0])
        #expect(
            SimulatedCluster.started(seed: 43).node(1)?.secrets.secret(for: "operator") != all[0])
    }

    @Test("A node that waits for others to begin says for whom, and where they should be")
    func awaited() {
        let cluster = SimulatedCluster(seed: 44)
        cluster.start(1)
        cluster.pass(seconds: 1)
        #expect(cluster.progress(1) == "waits for node 2 at n2:1 and node 3 at n3:1")
        cluster.start(2)
        cluster.pass(seconds: 1)
        #expect(cluster.progress(1) == "waits for node 3 at n3:1")
        #expect(cluster.progress(2) == "waits for node 3 at n3:1")
        cluster.start(3)
        #expect(cluster.runUntilReady())
        #expect(cluster.progress(1) == "reads its tables and its log")
        #expect(cluster.node(1)?.reports.whatIsAwaited == nil)
        cluster.kill(2)
        cluster.kill(3)
        #expect(cluster.run { cluster.node(1)?.meters.isReady == false })
        let awaited = cluster.node(1)?.reports.whatIsAwaited
        #expect(awaited == "waits for node 2 at n2:1 and node 3 at n3:1")
    }

    @Test("A data directory of an older version is closed to others; what else is there is not")
    func rights() throws {
        let root = "/tmp/magpie-node-tests/\(UserID(hash: SystemRandom().bytes(16)))"
        let files = LinuxFileSystem()
        let directory = try DataDirectory(root, number: 1, seams: .simulated(files))
        defer { directory.release() }
        try files.makeDirectory(root + "/damaged-7/log")
        for name in ["damaged-7/log/1.log", "ballast"] {
            try files.open("\(root)/\(name)", .create).close()
        }
        let all = [
            "", "/SUPERBLOCK", "/LOCK", "/ballast", "/damaged-7", "/damaged-7/log",
            "/damaged-7/log/1.log",
        ]
        defer { for name in (all + ["/index.html"]).reversed() { remove(root + name) } }
        #expect(all.allSatisfy { Self.mode(root + $0) & 0o077 == 0 })
        for name in all { chmod(root + name, 0o755) }
        try directory.takeRightsOfOthers()
        #expect(all.allSatisfy { Self.mode(root + $0) == 0o700 })
        // A page that a web server shows, and the way to it.
        try files.open(root + "/index.html", .create).close()
        for name in all + ["/index.html"] { chmod(root + name, 0o755) }
        try directory.takeRightsOfOthers()
        #expect(Self.mode(root) == 0o755 && Self.mode(root + "/index.html") == 0o755)
        #expect(all.dropFirst().allSatisfy { Self.mode(root + $0) == 0o700 })
    }

    private static func mode(_ path: String) -> mode_t {
        var status = stat()
        return stat(path, &status) == 0 ? status.st_mode & 0o777 : 0o777
    }
}

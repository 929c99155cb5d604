import ChatModel
import Testing

@testable import ClusterControl
@testable import MagpieServer
@testable import NodeCore

@Suite("The overview for operators")
struct ServerOverviewTests {
    private static let day: Int64 = 86_400
    private static let now = 20_000 * day

    /// What is wrong, without the remedies, after a change to a healthy server.
    private func findings(_ change: (inout ServerOverview) -> Void) -> [Substring] {
        let nodes = (1...3).map {
            NodeReport(
                number: $0, url: "", peerAddress: "", isSelf: $0 == 1, isConnected: true,
                isReady: true, load: 0, groupsLed: 1)
        }
        let nowMs = Milliseconds(Self.now * 1_000)
        var overview = ServerOverview(
            nowMs: nowMs, registration: .invite, nodes: nodes,
            disk: DiskReport(freeBytes: 100, usedBytes: 900), corruptTables: 0, lastBackupMs: nowMs)
        change(&overview)
        return overview.warnings.map { $0.prefix { $0 != "." && $0 != "," } }
    }

    @Test("It names the limits that have turned clients away")
    func shortages() {
        #expect(findings { $0.shortages = ["Clients were refused."] } == ["Clients were refused"])
    }

    @Test("It warns of the disk before messages are refused, and of damage")
    func storage() {
        #expect(findings { _ in } == [])
        #expect(
            findings { $0.disk.freeBytes = 99 }
                == ["The server has used more than 90% of its disk space"])
        #expect(
            findings { $0.disk.folderWithoutInodes = "/d" } == [
                "The disk of /d is running out of inodes"
            ])
        #expect(findings { $0.disk.room = .short } == ["The disk is nearly full"])
        #expect(findings { $0.disk.refusedUploadBytes = 10 << 20 } == ["Uploads are refused"])
        #expect(findings { $0.disk.fileRoomBytes = 0 } == ["Uploads are refused"])
        #expect(findings { $0.corruptTables = 1 } == ["Stored data is damaged"])
    }

    @Test("It names nodes that are away, unless they were removed")
    func nodes() {
        let found = findings { overview in
            for index in 0..<3 { overview.nodes[index].isReady = false }
            overview.nodes[1].isConnected = false
            overview.nodes[2].isLeaving = true
        }
        #expect(found == ["Node 1 is not ready", "Node 2 cannot be reached"])
    }

    @Test(
        "It warns of a certificate only when its renewal is overdue",
        arguments: [
            (90, 29, nil), (90, 20, "expires in 20 days"), (365, 22, nil), (6, 2, nil),
            (6, 1, "expires in less than 2 days"), (90, -1, "has expired"),
        ] as [(Int64, Int64, String?)])
    func certificate(lifeDays: Int64, daysLeft: Int64, words: String?) {
        let until = Self.now + daysLeft * Self.day
        let found = findings { $0.certificate = (until - lifeDays * Self.day, until) }
        #expect(found.first == words.map { "The HTTPS certificate \($0)" })
    }

    @Test(
        "A weekly backup is recent enough, and one from the future does no harm",
        arguments: [7, 8, -1] as [Int64])
    func backup(daysAgo: Int64) {
        let found = findings { $0.lastBackupMs = UInt64(Self.now - daysAgo * Self.day) * 1_000 }
        #expect(found == (daysAgo == 8 ? ["The last backup is 8 days old"] : []))
    }
}

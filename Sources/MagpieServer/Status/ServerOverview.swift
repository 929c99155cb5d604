import Bytes
import ChatMedia
import ChatModel
import ChatNode
import Foundation
import NIOPosix

/// `GET /admin/server`: how the server is, for operators who read neither logs nor metrics. Disk,
/// certificate and backup are those of the node that answers.
struct ServerOverview {
    private static let daySeconds: Int64 = 86_400
    private static let backupDaysMax: Int64 = 7

    var nowMs: Milliseconds
    var registration: Registration.Mode
    var nodes: [NodeReport]
    var disk: DiskReport
    var corruptTables: Int
    var lastBackupMs: Milliseconds?
    /// The seconds since 1970 between which the certificate holds; nil if the node shows none.
    var certificate: (from: Int64, until: Int64)?
    /// What is wrong with sign-in by OpenID Connect.
    var providerWarning: String?

    /// The time of the file `last-backup`, which the operator's backup touches when it succeeds.
    static func lastBackupMs(in directory: String) async -> Milliseconds? {
        try? await NIOThreadPool.singleton.runIfActive {
            let file = try FileManager.default.attributesOfItem(atPath: directory + "/last-backup")
            return (file[.modificationDate] as? Date).flatMap {
                Milliseconds(exactly: ($0.timeIntervalSince1970 * 1_000).rounded())
            }
        }
    }

    var json: String {
        let backup = lastBackupMs.map { #""lastBackupMs":"\#($0)","# } ?? ""
        return """
            {"version":"\(Release.version)","usedBytes":"\(disk.usedBytes)",\
            "freeBytes":"\(disk.freeBytes)",\(backup)"nodes":\(nodes.count),\
            "nodesReady":\(nodes.count(where: \.isReady)),\
            "warnings":[\(warnings.map(ClusterStatus.text).joined(separator: ","))]}
            """
    }

    /// Each says what is wrong and what to do; the most urgent come first.
    var warnings: [String] {
        let urgent = [diskWarning, corruptionWarning, lostFilesWarning] + nodes.map(Self.warning)
        return (urgent + [certificateWarning, providerWarning, registrationWarning, backupWarning])
            .compactMap(\.self)
    }

    private var diskWarning: String? {
        let remedy = "Free some space or enlarge the disk. If diskBudget is set, raise it."
        if disk.room != .ample {
            return "The disk is nearly full, so new messages are refused. \(remedy)"
        }
        if disk.refusedUploadBytes != nil || disk.fileRoomBytes < 1 << 20 {
            return "Uploads are refused, because files may take only "
                + "\(disk.fileRoomBytes / 1_000_000) MB more. The rest of the free space is "
                + "reserved, so that messages are still taken. \(remedy)"
        }
        guard disk.freeBytes < disk.usedBytes / 9 else { return nil }
        return "The server has used more than 90% of its disk space. \(remedy)"
    }

    private var corruptionWarning: String? {
        guard corruptTables > 0 else { return nil }
        return "Stored data is damaged, so some messages or accounts cannot be read. Restore the "
            + "files that the server's log names from a backup."
    }

    private var lostFilesWarning: String? {
        guard let count = nodes.compactMap(\.media?.lostFiles).max(), count > 0 else { return nil }
        return
            "Uploaded files are damaged or missing, and no node has a good copy: \(count) in all. "
            + "Use 'magpie-dump blob restore' with a backup, or erase the messages that show them."
    }

    private static func warning(about node: NodeReport) -> String? {
        guard !node.isReady, !node.isLeaving else { return nil }
        return node.isConnected
            ? "Node \(node.number) is not ready. If this lasts, read its log."
            : "Node \(node.number) cannot be reached. Start it, or check its network."
    }

    /// Renewal is due when a third of the lifetime is left, so a quarter means that it fails.
    private var certificateWarning: String? {
        guard let (from, until) = certificate else { return nil }
        let left = until - Int64(nowMs / 1_000)
        guard left < min(21 * Self.daySeconds, (until - from) / 4) else { return nil }
        let days = left / Self.daySeconds
        let end =
            left < 0
            ? "has expired" : days < 2 ? "expires in less than 2 days" : "expires in \(days) days"
        return "The HTTPS certificate \(end). Renew it. If Magpie obtains it for you, the "
            + "server's log says why that fails."
    }

    private var registrationWarning: String? {
        guard registration == .open else { return nil }
        return "Anyone who can reach this server can create an account. To require an "
            + "invitation, set \"registration: invite\" in the settings file."
    }

    private var backupWarning: String? {
        let remedy = "Back up the data directory, then run 'touch last-backup' in it."
        guard let lastBackupMs else { return "No backup is recorded. \(remedy)" }
        let days = (Int64(nowMs / 1_000) - Int64(lastBackupMs / 1_000)) / Self.daySeconds
        return days > Self.backupDaysMax ? "The last backup is \(days) days old. \(remedy)" : nil
    }
}

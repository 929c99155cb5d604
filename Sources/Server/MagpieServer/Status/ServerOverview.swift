import ChatMedia
import ChatModel
import ClusterControl
import Foundation
import NIOPosix
import NodeCore
import NodeFeatures
import ShardStore

/// The facts behind ``ServerSummary``, and the warnings that follow from them. Disk, certificate
/// and backup are those of the node that answers.
struct ServerOverview {
    private static let daySeconds: Int64 = 86_400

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
    /// Nil when nightly backups are off.
    var nightly: NightlyBackup.Status?
    /// What is wrong with the places that hold backups.
    var placeWarnings: [String] = []
    var copies: [SideCopy] = []
    /// The number of the node that answers, unless it is a single server.
    var node: UInt16?
    /// Where people reach the server from elsewhere, when that is known.
    var outsideURL: String?
    var load = LoadReport()
    var downShards: [ShardReport] = []
    /// The settings in which nodes differ.
    var disagreements: [String] = []
    /// See ``ServerConfiguration/isOpenOnlyLocally``.
    var isOpenOnlyLocally = false
    /// The limits that have turned clients away lately.
    var shortages: [String] = []

    /// The time of the file `last-backup`, which each complete backup renews.
    static func lastBackupMs(in directory: String) async -> Milliseconds? {
        try? await NIOThreadPool.singleton.runIfActive {
            let file = try FileManager.default.attributesOfItem(
                atPath: "\(directory)/\(BackupSource.mark)")
            return (file[.modificationDate] as? Date).flatMap {
                Milliseconds(exactly: ($0.timeIntervalSince1970 * 1_000).rounded())
            }
        }
    }

    /// Each says what is wrong and what to do; the most urgent come first.
    var warnings: [String] {
        let cluster: [String] = downShards.map(\.outage) + nodes.flatMap(warnings)
        let urgent = [diskWarning, corruptionWarning, lostFilesWarning] + cluster
        let rest = [certificateWarning, providerWarning, registrationWarning, backupWarning]
        let others =
            (rest + [backupPlaceWarning]).compactMap(\.self) + placeWarnings + disagreements
        let first: [String] = disk.folderWarnings + urgent.compactMap(\.self) + shortages
        let questions = copies.filter(\.isAsking).map { $0.text(node: node) }
        return first + LoadAdvice(report: load, nodes: nodes).warnings + others + questions
    }

    private var diskWarning: String? {
        let remedy = "Free some space or enlarge the disk. If diskBudget is set, raise it."
        if disk.room != .ample {
            if disk.folderWithoutInodes != nil, disk.isWaiting { return nil }
            let place = disk.fullestFolder.map { " of \($0)" } ?? ""
            return "The disk\(place) is nearly full, so new messages are refused. \(remedy)"
        }
        if disk.refusedUploadBytes != nil || disk.fileRoomBytes < 1 << 20 {
            return "Uploads are refused, because files may take only "
                + "\(disk.fileRoomBytes >> 20) MiB more. The rest of the free space is "
                + "reserved, so that messages are still taken. \(remedy)"
        }
        guard disk.freeBytes < disk.usedBytes / 9 else { return nil }
        return "The server has used more than 90% of its disk space. \(remedy)"
    }

    private var corruptionWarning: String? {
        guard corruptTables > 0 else { return nil }
        return "Stored data is damaged, so some messages or accounts cannot be read. The "
            + "server's log names the files. 'magpie backup' saves all the rest, and 'magpie "
            + "restore' brings it back."
    }

    private var lostFilesWarning: String? {
        guard let count = nodes.compactMap(\.media?.lostFiles).max(), count > 0 else { return nil }
        return
            "Uploaded files are damaged or missing, and no node has a good copy: \(count) in all. "
            + "Use 'magpie-dump blob restore' with a backup, or erase the messages that show them."
    }

    private func warnings(about node: NodeReport) -> [String] {
        if let discord = node.discord { return [discord] }
        // The node's own disk has a warning that says more.
        var node = node
        if node.isSelf { node.health?.isFull = false }
        guard node.troubles.isEmpty, !node.isReady, !node.isReachedByOthers,
            !node.isLeaving || !node.isConnected && !downShards.isEmpty
        else { return node.troubles }
        return [
            node.isConnected
                ? "Node \(node.number) is not ready. If this lasts, read its log."
                : "Node \(node.number) cannot be reached. Start it, or check its network."
        ]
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
        let who = isOpenOnlyLocally ? "on the server's own machine" : "who can reach this server"
        return "Anyone \(who) can create an account. To require an "
            + "invitation, use the switch under Newcomers on the Server page, or set "
            + "\"registration: invite\" in the settings file."
    }

    private var backupWarning: String? {
        if let failure = nightly?.failure { return failure }
        if nightly?.keeper != nil { return nil }
        let remedy =
            nightly == nil
            ? "Nightly backups are off: switch them on, or run 'magpie backup'."
            : "The server must run for a while after the backup's hour; its log says more."
        guard let lastBackupMs else {
            return nightly == nil ? "No backup is recorded. \(remedy)" : nil
        }
        let days = (Int64(nowMs / 1_000) - Int64(lastBackupMs / 1_000)) / Self.daySeconds
        return days > (nightly == nil ? 7 : 1)
            ? "The last backup is \(days) days old. \(remedy)" : nil
    }

    private var backupPlaceWarning: String? {
        guard nightly?.isOnDataDisk == true else { return nil }
        return "The backups lie on the same disk as the data, and would be lost with it. Set "
            + "\"backups\" in the settings file to another disk or an S3 address."
    }
}

import ClusterControl
import LSMTree
import NodeCore
import RecordLog

/// Disk, scrub, quarantine and garbage in the words of `/status` and `/metrics`.
enum StorageStatus {
    struct Level: Codable {
        let tables: Int
        let bytes: UInt64
    }

    struct Disk: Codable {
        let room: String
        let freeBytes: QuotedInteger
        let usedBytes: QuotedInteger
        let ballastBytes: QuotedInteger
        let ballastGivenUp: UInt64
        let waiting: Bool
        let withoutInodes: String?

        init(_ report: DiskReport) {
            room = report.room.rawValue
            freeBytes = QuotedInteger(report.freeBytes)
            usedBytes = QuotedInteger(report.usedBytes)
            ballastBytes = QuotedInteger(report.ballastBytes)
            ballastGivenUp = report.ballastGivenUp
            waiting = report.isWaiting
            withoutInodes = report.folderWithoutInodes
        }
    }

    /// The count of rounds, and the figures of the last one: zeros until a round has ended.
    struct Scrub: Codable {
        let rounds: UInt64
        let finishedMs: QuotedInteger
        let bytes: QuotedInteger
        let findings: Int
        let unread: Int

        init(_ scrub: ScrubStatistics) {
            let last = scrub.lastRound
            rounds = scrub.rounds
            finishedMs = QuotedInteger(last?.finishedMs ?? 0)
            bytes = QuotedInteger(last?.bytes ?? 0)
            findings = last?.findings ?? 0
            unread = last?.unread ?? 0
        }
    }

    struct Quarantined: Codable {
        let keyspace: String
        let level: Int
        let bytes: QuotedInteger
        let damage: String

        init(_ table: QuarantinedTable) {
            keyspace = table.keyspace
            level = table.level
            bytes = QuotedInteger(table.bytes)
            damage = "\(table.corruption)"
        }
    }

    /// Lines of the Prometheus format.
    static func metrics(_ report: StorageReport) -> String {
        var lines = MetricLines()
        let disk = report.disk
        lines.add("disk_free_bytes", "Bytes that the node may still take.", disk.freeBytes)
        lines.add("disk_used_bytes", "Bytes of tables, log, media and ballast.", disk.usedBytes)
        lines.add("disk_ballast_bytes", "Bytes of ballast that are written.", disk.ballastBytes)
        lines.add(
            "disk_room", "0 ample, 1 short: messages are refused, 2 exhausted: erasures alone.",
            level(of: disk.room))
        lines.add("disk_waiting", "1 while a write waits for room.", disk.isWaiting ? 1 : 0)
        let log = report.log
        lines.start("log_bytes", "Bytes of log files, by what they are.")
        for (kind, bytes) in [
            ("records", log.recordBytes), ("unwritten", log.unwrittenBytes),
            ("spare", log.spareBytes), ("ready", log.readyBytes),
        ] {
            lines.add(bytes, #"kind="\#(kind)""#)
        }
        addScrub(report, to: &lines)
        addGarbage(report.garbage, to: &lines)
        return lines.text
    }

    private static func level(of room: DiskRoom) -> UInt64 {
        switch room {
        case .ample: 0
        case .short: 1
        case .exhausted: 2
        }
    }

    private static func addScrub(_ report: StorageReport, to lines: inout MetricLines) {
        let scrub = report.scrub
        let last = scrub.lastRound
        lines.add("scrub_rounds", "Rounds of the scrub since the start.", scrub.rounds)
        let finishedMs = last?.finishedMs ?? 0
        lines.seconds(
            "scrub_finished_timestamp_seconds", "When the last one ended.", Double(finishedMs) / 1e3
        )
        lines.add("scrub_bytes", "Bytes checked since the start.", scrub.bytes)
        lines.add("scrub_yields", "Times that it gave way since the start.", scrub.yields)
        lines.add("scrub_unread", "Tables that the last round could not read.", last?.unread ?? 0)
        lines.add(
            "tables_quarantined", "Tables in which damage was found.", report.quarantined.count)
    }

    private static func addGarbage(_ garbage: TreeGarbage, to lines: inout MetricLines) {
        lines.add(
            "tables_obsolete_bytes", "Bytes of replaced tables that readers still hold.",
            garbage.obsolete.bytes)
        lines.start(
            "table_garbage_bytes", "Estimate of bytes that nobody can read, by where and why.")
        for keyspace in garbage.keyspaces {
            for (number, level) in keyspace.levels.enumerated() where level.bytes > 0 {
                for (reason, bytes) in [
                    ("covered", level.coveredBytes), ("expired", level.expiredBytes),
                    ("deleted", level.deletedBytes), ("overwritten_max", level.overwrittenBytesMax),
                    ("tombstones", level.tombstoneBytes),
                ] {
                    lines.add(
                        bytes,
                        #"keyspace="\#(keyspace.name)",level="\#(number)",reason="\#(reason)""#)
                }
            }
        }
    }
}

package import Backup

/// What came of a complete backup.
package struct BackupResult: Sendable {
    /// The place, for people.
    package let place: String
    /// The new backup.
    package let name: BackupName
    /// What it holds and lacks.
    package let manifest: BackupManifest
    /// The bytes that it has added to the place.
    package let writtenBytes: UInt64
    /// The old backups that went.
    package let deleted: [BackupName]
    /// The damage that was found in the place.
    package let scrub: Scrub.Outcome
    /// Set when deleting only hides objects there.
    let versionsWarning: String?

    /// What is wrong and what to do, for the Server page and the command.
    package var warnings: [String] {
        manifest.warnings + [harmWarning, mendingWarning, versionsWarning].compactMap(\.self)
    }

    private var harmWarning: String? {
        guard !scrub.faults.isEmpty else { return nil }
        let numbers = scrub.harmed.map { "\($0.number)" }.joined(separator: ", ")
        return "Backups in \(place) are damaged beyond repair (number \(numbers)): "
            + "\(Self.first(of: scrub.faults)). A restore of one of them brings back the rest. "
            + "Check that disk or bucket; 'magpie backup verify' lists all damage."
    }

    private var mendingWarning: String? {
        guard !scrub.mended.isEmpty else { return nil }
        return "The last backup has repaired damage in \(place): \(Self.first(of: scrub.mended)). "
            + "Check that disk, or the bucket's rules of expiry."
    }

    private static func first(of faults: [String]) -> String {
        faults[0] + (faults.count > 1 ? ", and \(faults.count - 1) more" : "")
    }
}

extension BackupManifest {
    /// What the backup lacks, for the Server page and the command.
    var warnings: [String] {
        let files = "The last backup lacks files that no node could read: \(lacking.count) in all."
        let rows =
            "The last backup skips rows that are damaged on the server, and holds all others. To "
            + "repair the server, restore it."
        return (lacking.isEmpty ? [] : [files]) + (skipped.isEmpty ? [] : [rows])
    }
}

extension Repository {
    /// Set once a deletion has turned out only to hide an object.
    package var versionsWarning: String? {
        guard keepsRemoved else { return nil }
        return
            "The bucket of \(place) keeps old versions, so deleted backups stay restorable, with "
            + "erased messages, and take space. Add a lifecycle rule that deletes noncurrent "
            + "versions, then add versions=expire to the address."
    }
}

/// The settings that begin with `backup`; ``Setting/all`` says what each means.
struct BackupSettings: Equatable, Sendable {
    var address: String?
    var hour = 0
    var kept = 0
    var rateMegabytes = 0
    var passphraseFile: String?
    var credentialsFile: String?

    /// The name under which nodes that share a bucket compare `kept`; nil for any other place.
    var sharedKey: String? {
        place(for: "").flatMap { $0.isS3 ? "backupsKept for \($0.fullAddress)" : nil }
    }

    /// Where the nightly backups of a data directory go; nil when there are none.
    func place(for data: String) -> BackupPlace? {
        if ["off", "false", "no"].contains(address?.lowercased()) { return nil }
        return BackupPlace(
            address ?? data + "/backups", passphraseFile: passphraseFile,
            credentialsFile: credentialsFile)
    }
}

extension ServerSettings {
    /// Why every nightly backup would fail with these settings. A server starts all the same, and
    /// warns of it: a missing file must not keep people from chatting.
    package var backupMistake: String? { resolved.backup.place(for: resolved.data)?.mistake }
}

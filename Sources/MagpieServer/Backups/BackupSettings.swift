import Configuration

/// The settings that begin with `backup`; ``Setting/all`` says what each means.
struct BackupSettings: Equatable, Sendable {
    let address: String?
    let hour: Int
    let kept: Int
    let rateMegabytes: Int
    let passphraseFile: String?
    let credentialsFile: String?

    init(_ values: ConfigReader) throws {
        address = values.string(forKey: "backups")
        hour = try values.requiredInt(forKey: "backupHour")
        kept = try values.requiredInt(forKey: "backupsKept")
        rateMegabytes = try values.requiredInt(forKey: "backupRate")
        passphraseFile = values.string(forKey: "backupPassphraseFile")
        credentialsFile = values.string(forKey: "backupCredentialsFile")
    }

    /// Where the nightly backups of a data directory go; nil when there are none.
    func place(for data: String) -> BackupPlace? {
        if ["off", "false", "no"].contains(address?.lowercased()) { return nil }
        return BackupPlace(
            address ?? data + "/backups", passphraseFile: passphraseFile,
            credentialsFile: credentialsFile)
    }
}

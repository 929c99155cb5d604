import ArgumentParser
import Backup
import ChatModel
import Foundation
import MagpieServer
import WireProtocol

/// `magpie backup`: makes, verifies and deletes backups.
struct BackUp: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up a running server, or verify or delete backups.",
        discussion: """
            The server also backs itself up every night; see its setting backups, and \
            docs/operate/backups.md.

            Examples:
              magpie backup --out /mnt/backup/magpie
              magpie backup --out s3://bucket/chat --passphrase-file passphrase
              magpie backup verify /mnt/backup/magpie
              magpie backup prune /mnt/backup/magpie --keep 2
            """,
        subcommands: [Create.self, Verify.self, Prune.self, Forget.self],
        defaultSubcommand: Create.self)

    /// What opens a place.
    struct Secrets: ParsableArguments {
        @Option(help: "A file with the passphrase that encrypts the backups; S3 needs one.")
        var passphraseFile: String?

        @Option(help: "A file that sets AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
        var credentialsFile: String?

        func place(_ address: String) -> BackupPlace {
            BackupPlace(address, passphraseFile: passphraseFile, credentialsFile: credentialsFile)
        }
    }

    /// Holds a place's lock during `body`. A lock in S3 would outlast the process, so it is also
    /// given back at Ctrl-C. Blocks.
    static func writing<Value>(
        to place: BackupPlace, beside data: String? = nil, terms: BackupTerms = BackupTerms(),
        _ body: (Repository) throws -> Value
    ) throws -> Value {
        var traps: [any DispatchSourceSignal] = []
        defer { withExtendedLifetime(traps) {} }
        let repository = try place.open(isWriting: true, beside: data, terms: terms) { unlock in
            // A signal that is ignored, as under nohup, stays so.
            for number in [SIGINT, SIGTERM, SIGHUP] where !StopSignals.isIgnored(number) {
                traps.append(
                    trap(number) {
                        // So a second signal ends the process at once.
                        StopSignals.endProcess(at: number)
                        unlock()
                        kill(getpid(), number)
                    })
            }
        }
        defer { repository.close() }
        return try body(repository)
    }

    /// Reads every byte of a place, and shows how far it is. Blocks.
    static func verify(_ repository: Repository) throws -> Verification {
        var progress = Progress()
        return try Verification(of: repository) { bytes in
            progress.bytes += UInt64(bytes)
            progress.show { "\($0) read" }
        }
    }

    /// A sentence that ends with a count of backups, and their names.
    static func lines(_ beginning: String, _ names: [BackupName]) -> [String] {
        ["\(beginning) \(counted(names.count, "backup")):"] + names.map { "  \($0)" }
    }
}

extension BackupManifest {
    var summary: String { "\(sized(bytes)) with \(counted(files.count, "file"))" }
}

extension OperatorAccess {
    /// Returns the bytes of a ``BackupAnswer``. Blocks.
    func backUp(_ request: BackupRequest) throws -> [UInt8] {
        try exchange(TransferCalls.backUp(request))
    }
}

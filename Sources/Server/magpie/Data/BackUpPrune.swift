import ArgumentParser
import Backup
import ChatModel
import MagpieServer
import Platform

extension BackUp {
    /// `magpie backup prune`: deletes backups without making one.
    struct Prune: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "prune",
            abstract: "Delete old backups without making a new one.",
            discussion: """
                It needs no server and no free space. It first reads all backups: the newest \
                intact one is always kept, unless you give --keep 0.

                Examples:
                  magpie backup prune /mnt/backup/magpie --keep 2
                  magpie backup prune /var/lib/magpie/backups --keep 0
                """)
        @Argument(help: "A directory, or s3://BUCKET/FOLDER.") var place: String
        @Option(help: "How many of the newest backups to keep.") var keep: Int
        @OptionGroup var secrets: Secrets
        @OptionGroup var consent: Consent

        func validate() throws {
            guard keep >= 0 else { throw ValidationError("--keep is at least 0") }
        }

        func survey() async throws -> Destruction {
            let (all, doomed) = try await Blocking.run(choose)
            var lines = BackUp.lines("This deletes", doomed)
            let stay = all.count - doomed.count
            lines.append(
                stay == 0
                    ? "NO backup stays in \(place)." : "That leaves \(counted(stay, "backup")).")
            if stay > keep {
                lines.append("The newest whole one stays too: the later ones are not whole.")
            }
            return Destruction(
                losses: doomed.isEmpty ? [] : lines, question: "Delete them?",
                perform: {
                    try await Blocking.run { try delete(doomed, of: all) }
                })
        }

        @Sendable private func choose() throws -> (all: [BackupName], doomed: [BackupName]) {
            let repository = try secrets.place(place).open(isWriting: false)
            var entries = try repository.entries()
            if keep > 0, keep < entries.count {
                let readable = try BackUp.verify(repository).verdicts.filter(\.isReadable).map(
                    \.name)
                for index in entries.indices where !readable.contains(entries[index].name) {
                    entries[index].isWhole = false
                }
            }
            return (entries.map(\.name), Keeping.newest(keep).surplus(of: entries))
        }

        private func delete(_ doomed: [BackupName], of all: [BackupName]) throws {
            try BackUp.writing(to: secrets.place(place)) { repository in
                guard try repository.backups() == all else {
                    throw CommandFailure(
                        "the backups in \(place) have changed meanwhile: run this again")
                }
                let isFreed = try repository.delete(doomed)
                for name in doomed { print("deleted backup \(name)") }
                print("\(repository.place) holds \(counted(all.count - doomed.count, "backup"))")
                if let warning = repository.versionsWarning { say("warning: \(warning)") }
                guard isFreed else {
                    throw CommandFailure(
                        "no space was freed, because a manifest is damaged and nobody knows what "
                            + "it needs: run 'magpie backup verify --discard-damaged' first")
                }
            }
        }
    }

    /// `magpie backup forget`: takes a place off the server's list.
    struct Forget: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "forget",
            abstract: "Stop the warnings about a destination that the server no longer uses.",
            discussion: """
                It deletes no backup. In a cluster, run it for each node that warns.

                Example:
                  magpie backup forget s3://bucket/chat
                """)
        @Argument(help: "The destination, as it appears in the warning.") var place: String
        @OptionGroup var access: OperatorAccess.Options

        func run() async throws {
            let server = try await access.find()
            let address = BackupPlace(place, passphraseFile: nil, credentialsFile: nil).fullAddress
            try await Blocking.run {
                do {
                    _ = try server.backUp(
                        .note(PlaceRecord(address, backups: [], isByHand: true).encoded()))
                } catch let error as ServiceError {
                    throw CommandFailure(error.detail)
                }
            }
            print("the server has forgotten \(PlaceRecord.place(of: address))")
        }
    }
}

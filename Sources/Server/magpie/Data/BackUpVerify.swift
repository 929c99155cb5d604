import ArgumentParser
import Backup
import ChatModel
import MagpieServer
import Platform

extension BackUp {
    /// `magpie backup verify`: reads every byte of a place.
    struct Verify: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify",
            abstract: "List the backups at a destination, and verify every byte.",
            discussion: """
                It needs no server, and exits with 0 if all backups are intact.

                Examples:
                  magpie backup verify /mnt/backup/magpie
                  magpie backup verify s3://bucket/chat --passphrase-file passphrase
                """)
        @Argument(help: "A directory, or s3://BUCKET/FOLDER.") var place: String

        @Flag(help: "Delete what is damaged, so that the next backup writes it again.")
        var discardDamaged = false

        @OptionGroup var secrets: Secrets
        @OptionGroup var consent: Consent

        func survey() async throws -> Destruction {
            let found = try await Blocking.run {
                try BackUp.verify(secrets.place(place).open(isWriting: false))
            }
            if found.verdicts.isEmpty {
                throw CommandFailure("no backup in \(place) was completed")
            }
            let isWhole = show(found)
            let doomed = discardDamaged ? found.damaged : []
            let lines =
                ["This deletes \(counted(doomed.count, "damaged object")):"]
                + doomed.map { "  \($0)" }
            return Destruction(
                losses: doomed.isEmpty ? [] : lines, question: "Delete them?",
                perform: {
                    if !doomed.isEmpty {
                        let count = try await Blocking.run {
                            try BackUp.writing(to: secrets.place(place), found.discardDamaged)
                        }
                        print("deleted \(counted(count, "damaged object"))")
                    }
                    if isWhole { return }
                    say(advice(on: found))
                    throw ExitCode.failure
                })
        }

        /// Returns whether all is whole.
        private func show(_ found: Verification) -> Bool {
            var isWhole = found.spareFaults.isEmpty
            for verdict in found.verdicts {
                let faults =
                    verdict.faults
                    + (verdict.manifest?.lacking ?? []).map { "file \($0.blob) was lost before it" }
                    + (verdict.manifest?.skipped ?? []).map {
                        "it skips \($0), which were damaged on the server"
                    }
                let summary = verdict.manifest.map { ", " + $0.summary } ?? ""
                print("\(verdict.name): \(faults.isEmpty ? "whole" : "NOT WHOLE")\(summary)")
                for fault in faults { print("  \(fault)") }
                if !faults.isEmpty { isWhole = false }
            }
            for fault in found.spareFaults { print("\(fault); nothing is lost by that yet") }
            return isWhole
        }

        private func advice(on found: Verification) -> String {
            guard found.isMendable else {
                return "A new backup cannot mend this. A restore brings back all the rest, and "
                    + "these backups are deleted in their turn, or by 'magpie backup prune'."
            }
            let isToDiscard = !discardDamaged && found.verdicts.last?.isReadable == false
            return "Backups share what has not changed. To mend what the server still has, "
                + (isToDiscard ? "run this with --discard-damaged, and " : "") + "back up again."
        }
    }
}

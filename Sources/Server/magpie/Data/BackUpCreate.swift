import ArgumentParser
import Backup
import Bytes
import ChatModel
import Foundation
import MagpieServer
import Platform
import WireProtocol

extension BackUp {
    /// `magpie backup create`: adds a backup to a place, and deletes the old ones.
    struct Create: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Add a backup to a directory or an S3 address.",
            discussion: """
                A backup holds everything that was acknowledged before it began. The command \
                writes only what the destination does not have yet. Old backups are deleted once \
                the new one is complete. If it is interrupted, run it again. It exits with 0 if \
                the backup is complete.

                Examples:
                  magpie backup --out /mnt/backup/magpie
                  magpie backup --url https://chat.example.org --token-file operator-token --out .
                  magpie backup --out 's3://bucket/chat?endpoint=https://s3.example.org' \\
                      --passphrase-file passphrase --credentials-file credentials
                  magpie backup --out /mnt/backup/magpie --take-over
                """)
        @Option(help: "A directory, or s3://BUCKET/FOLDER.") var out: String

        @Option(
            help: """
                Keep only this many of the newest backups. A script also needs --yes. (default: \
                follow the server's backupsKept, but keep as many daily backups as the destination \
                has now)
                """)
        var keep: Int?

        @Flag(help: "Take over the destination, after a restore, recovery or rollback.")
        var takeOver = false

        @Option(help: "How fast to read, in MiB/s.") var rate = 32
        @OptionGroup var secrets: Secrets
        @OptionGroup var access: OperatorAccess.Options
        @OptionGroup var consent: Consent

        /// What the survey has found.
        private struct Plan {
            let server: OperatorAccess
            /// The server's directory, if it is on this machine.
            let data: String?
            /// The place lies in the directory of this very server, so it needs no handing over.
            var isServersOwn = false
            var terms = BackupTerms()
            var keeping = Keeping.days(1)
            var doomed: [BackupName] = []
            /// The usual rule would delete them too, so a nightly job needs no `--yes`.
            var isRoutine: Bool = true
            /// The backups of the line of history that loses the place.
            var displaced: [BackupName] = []
        }

        private var place: BackupPlace { secrets.place(out) }

        func validate() throws {
            guard keep ?? 1 > 0, (1...10_000).contains(rate) else {
                throw ValidationError("--keep is at least 1, and --rate from 1 to 10000")
            }
        }

        func survey() async throws -> Destruction {
            let server = try await access.find()
            // Without patience: a wrong URL is no restart.
            try await server.ask(ClusterCalls.nodes())
            let data = Self.directory(of: server) ?? access.directory
            let plan = try await Blocking.run { try self.plan(for: server, beside: data) }
            var lines: [String] = []
            if let last = plan.displaced.last {
                lines.append(
                    "The server that made \(counted(plan.displaced.count, "backup")) there, up to "
                        + "\(last), loses the place: its next backup is refused.")
            }
            if !plan.doomed.isEmpty {
                lines += BackUp.lines("Once the new backup is complete, this deletes", plan.doomed)
            }
            return Destruction(
                losses: lines, question: "Back up?",
                destroysData: !plan.displaced.isEmpty || !plan.isRoutine,
                perform: {
                    try await Blocking.run { try report(backUp(plan), plan) }
                })
        }

        /// The nodes of a cluster and its restored copies share a token, so the port decides.
        private static func directory(of server: OperatorAccess) -> String? {
            let servers = RunningServer.all().filter { $0.token == server.token }
            let url = URLComponents(string: server.url)
            let port = url?.port ?? (url?.scheme == "https" ? 443 : 80)
            return (servers.first { $0.sockets.contains { $0.port == port } } ?? servers.first)?
                .directory
        }

        private func plan(for server: OperatorAccess, beside data: String?) throws -> Plan {
            var plan = Plan(server: server, data: data, terms: try Self.terms(of: server))
            plan.isServersOwn = server.isProven && place.liesIn(data)
            var entries: [BackupEntry] = []
            if try !place.isNew() {
                let repository = try place.open(isWriting: false)
                entries = try repository.entries()
                if let origin = plan.terms.origin, let owner = try repository.owner() {
                    try repository.admit(origin, isTakingOver: takeOver || plan.isServersOwn)
                    if !owner.isOfLine(origin), !plan.isServersOwn {
                        plan.displaced = try repository.backups(inLineOf: owner)
                    }
                }
            }
            let usual = Keeping.days(max(plan.terms.kept, Keeping.days(of: entries).count))
            plan.keeping = keep.map(Keeping.newest) ?? usual
            let name = BackupName(
                number: (entries.last?.name.number ?? 0) + 1,
                atMs: plan.terms.origin?.atMs ?? LinuxClock().wallMilliseconds())
            let epoch = plan.terms.origin?.epoch ?? entries.last?.epoch
            entries.append(BackupEntry(name, epoch: epoch, isWhole: true))
            plan.doomed = plan.keeping.surplus(of: entries)
            plan.isRoutine = plan.doomed.allSatisfy(usual.surplus(of: entries).contains)
            return plan
        }

        private static func terms(of server: OperatorAccess) throws -> BackupTerms {
            do {
                let answer = try BackupAnswer(unpacking: patiently { try server.backUp(.terms) })
                guard case .terms(let terms) = answer else { throw CommandFailure.foreignAnswer }
                return terms
            } catch let error as ServiceError {
                throw CommandFailure("the backup failed: \(error.detail)")
            }
        }

        private func backUp(_ plan: Plan) throws -> (result: BackupResult, isEncrypted: Bool) {
            try BackUp.writing(to: place, beside: plan.data, terms: plan.terms) { repository in
                var job = BackupJob(
                    to: place, terms: plan.terms, keeping: plan.keeping, megabytesPerSecond: rate,
                    ask: plan.server.backUp)
                (job.isTakingOver, job.announced) = (
                    takeOver || plan.isServersOwn, plan.doomed
                )
                job.waiting = {
                    FileHandle.standardError.show("trying again for a minute: \($0.escaped)\n")
                }
                var progress = Progress()
                do {
                    let result = try job.run(in: repository) { run, bytes in
                        progress.bytes += UInt64(bytes)
                        progress.show { "\($0) read, \(Self.stage(of: run))" }
                    }
                    return (result, repository.isEncrypted)
                } catch {
                    throw CommandFailure("the backup failed: \(error)")
                }
            }
        }

        private static func stage(of run: BackupRun?) -> String {
            guard let run else { return "checking earlier backups" }
            return run.fileBytesLeft.map { "\(sized($0)) of files left" } ?? "copying messages"
        }

        private func report(_ made: (result: BackupResult, isEncrypted: Bool), _ plan: Plan) throws
        {
            let (result, manifest) = (made.result, made.result.manifest)
            print(
                "backup \(result.name) in \(result.place): \(manifest.summary), "
                    + "\(sized(result.writtenBytes)) new")
            for name in result.deleted { print("deleted backup \(name)") }
            if place.sharesDisk(with: plan.data) {
                say("warning: it lies on the same disk as the data, and would be lost with it")
            }
            if !made.isEncrypted {
                say("It is not encrypted: anyone who can read it has all messages and the keys.")
            }
            for fault in result.scrub.mended { say("repaired: \(fault)") }
            for fault in result.scrub.faults { say("not repaired: \(fault)") }
            for file in manifest.lacking {
                say("it lacks file \(file.blob), which no node can read")
            }
            for gap in manifest.skipped { say("it skips \(gap), which are damaged on the server") }
            for warning in result.warnings { say("warning: \(warning)") }
            if !manifest.isWhole { throw ExitCode.failure }
        }
    }
}

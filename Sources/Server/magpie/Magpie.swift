import ArgumentParser
import Bytes
import Foundation
import Platform

/// The program: exit code 0, 1 when it cannot go on, 2 on wrong usage.
@main
enum Main {
    static func main() async {
        ProcessLimits.forbidCoreDumps()
        StopSignals.prepare()
        do {
            var command = try MagpieCommand.parseAsRoot()
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
        } catch {
            let code = MagpieCommand.exitCode(for: error)
            let message = MagpieCommand.fullMessage(for: error)
            let output: FileHandle = code == .success ? .standardOutput : .standardError
            if !message.isEmpty { output.show(message + "\n") }
            exit(code == .success ? 0 : code == .failure ? 1 : 2)
        }
    }
}

/// `magpie`, with its subcommands.
struct MagpieCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "magpie",
        abstract: "A chat server with its own storage engine.",
        discussion: """
            It is a single program, and needs no database, broker, cache or object store.

            Examples:
              magpie setup chat.example.org
              magpie serve --data ./data --listen 127.0.0.1:8080
              magpie admin invite-node
              magpie cluster --nodes 3 --data ./cluster --port 8081
              magpie admin status --url http://127.0.0.1:8081
              magpie backup --out /mnt/backup/magpie
              magpie import "WhatsApp Chat with Family.zip"
              magpie serve --data /srv/magpie --domain chat.example.org
            """,
        version: Release.version,
        subcommands: [
            Serve.self, Setup.self, Join.self, Config.self, Cluster.self, RelayCommand.self,
            Admin.self,
            Health.self, Certificates.self,
            BackUp.self, Restore.self, Recover.self, RollBack.self, Import.self, ExportCommand.self,
        ])
}

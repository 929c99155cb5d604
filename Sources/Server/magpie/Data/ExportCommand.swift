import ArgumentParser
import ChatModel
import Foundation
import MagpieServer
import Platform
import WireProtocol

/// `magpie export`: messages as JSON lines with their files, in a ZIP archive.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export",
        abstract: "Export messages as JSON lines with their files, in a ZIP archive.",
        discussion: """
            Without --user and --conversation it exports everything. An export is for reading and \
            for other programs; to protect a server's data, use 'magpie backup'. The audit log \
            records each export. The archive appears under its name only when it is complete.

            Examples:
              magpie export --out everything.zip
              magpie export --user bea --out bea.zip
              magpie export --conversation ID --out hut-weekend.zip
              magpie export --out - >everything.zip
            """)

    @Option(help: "The archive to write, which must not exist; or - for standard output.")
    var out: String
    @Option(help: "Only what this user may read.") var user: String?

    @Option(
        help: "Only this conversation: its id, or its address in the web client.",
        transform: ConversationID.typed)
    var conversation: ConversationID?

    @OptionGroup var access: OperatorAccess.Options

    func validate() throws {
        if out == "-", isatty(STDOUT_FILENO) == 1 {
            throw ValidationError("--out -: send the archive to a file, not to the terminal")
        }
    }

    func run() async throws {
        let server = try await access.find()
        var reader: UserID?
        if let user { reader = try await server.ask(AccountAdminCalls.showAccount(user)).user.id }
        let attempt = TransferCalls.AttemptID(hash: SystemRandom().bytes(16))
        let file = out == "-" ? nil : try PartialFile(out)
        var progress = Progress()
        var diskFailure: (any Error)?
        do {
            try await server.download(TransferCalls.exportAny(conversation, reader, attempt)) {
                bytes in
                do {
                    try file?.write(bytes) ?? FileHandle.standardOutput.write(contentsOf: bytes)
                } catch {
                    diskFailure = error
                    throw error
                }
                progress.bytes += UInt64(bytes.count)
                progress.show { "\($0) written" }
            }
            try file?.finish()
        } catch {
            file?.discard()
            var reason = "\(error)"
            if let failure = diskFailure ?? error as? CocoaError {
                reason = "\(out) cannot be written: \(failure.localizedDescription)"
            } else if let told = try? await server.ask(TransferCalls.getExportFailure(attempt)) {
                reason = told.reason.escaped
            } else if progress.bytes > 0 {
                reason =
                    "the connection to \(server.url) broke off after \(sized(progress.bytes)); "
                    + "see the server's log, and run the command again"
            }
            throw CommandFailure("the export failed: \(reason)")
        }
        if file != nil { print("\(out): \(sized(progress.bytes))") }
    }
}

import ArgumentParser
import Bytes
import Foundation
import Logging
import MagpieServer

/// `magpie serve`: runs one node, alone or in a cluster.
struct Serve: AsyncParsableCommand, SettingScope {
    static let settings = Setting.all
    static let hasOtherSources = true
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Run a server, on its own or as a node of a cluster.",
        discussion: """
            Prints one line, "ready URL", once it serves; open the URL in a browser to chat. \
            SIGTERM and Ctrl-C stop it gracefully. Sent means stored: messages survive kill -9.

            People on other machines need an invitation, unless you give --registration open. \
            "magpie admin invite first" prints the link for the first account.

            Examples:
              magpie serve --data ./data
              magpie serve --data ./data --listen :8080 --rate-limits off
              magpie serve --data /srv/magpie --domain chat.example.org
              magpie serve --config /etc/magpie/magpie.yaml

            Every option can also be set in a configuration file or an environment variable: \
            --disk-budget becomes diskBudget or MAGPIE_DISK_BUDGET. Options override variables, \
            and variables override the file. "magpie config" checks and prints settings.
            """)

    @OptionGroup var options: ServerOptions

    /// On or off.
    enum Switch: String, ExpressibleByArgument, CaseIterable {
        case on
        case off
    }

    func run() async throws { try await Self.serve(options.source) }

    /// Runs a server in this process until it is told to stop.
    static func serve(_ source: ServerSettings.Source) async throws {
        let settings = try reportingMistakes { try source.read() }
        _ = try reportingMistakes { try settings.configuration() }
        let logger = startLog(settings)
        let server = MagpieServer(settings, from: source, logger: logger)
        do {
            try await server.run(
                onReady: { url in
                    FileHandle.standardOutput.show("ready \(url)\n")
                },
                onFirstLink: firstLinkPrinter,
                onFailure: { message in
                    logger.critical("\(message)")
                    _exit(1)
                })
        } catch {
            logger.critical("\(error)")
            throw ExitCode(1)
        }
        logger.notice("magpie has stopped")
    }

    /// Nil where standard output may be the log: a file, a pipe, the journal, or the terminal of a
    /// container's first process, which the container engine records.
    private static var firstLinkPrinter: (@Sendable (String) -> Void)? {
        guard isatty(STDOUT_FILENO) == 1, tcgetsid(STDOUT_FILENO) != 1 else { return nil }
        return { link in
            FileHandle.standardOutput.show(
                "\nMake your account, an operator's, with this link. It works once, within a "
                    + "week:\n\n\(link)\n\n")
        }
    }
}

/// Sets the log up as the settings say, and writes its first lines.
func startLog(_ settings: ServerSettings) -> Logger {
    let output = LogOutput.standardError
    output.level = settings.resolved.logLevel
    output.use(settings.resolved.logFormat)
    LoggingSystem.bootstrap { _ in output.handler() }
    let logger = Logger(label: "magpie")
    logger.notice("magpie \(Release.version) starts", metadata: settings.given)
    for warning in settings.warnings { logger.warning("\(warning)") }
    return logger
}

/// Each mistake in the settings becomes a line on standard error. The exit code is 2 when options
/// of the command line are among the mistakes, or else 1.
func reportingMistakes<Value>(_ body: () throws -> Value) throws -> Value {
    do {
        return try body()
    } catch let error as ConfigurationError {
        FileHandle.standardError.show("\(error)\n")
        throw ExitCode(error.isUsage ? 2 : 1)
    }
}

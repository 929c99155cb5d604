import ArgumentParser
import Foundation
import MagpieServer

/// `magpie config`: looks at settings without a server.
struct Config: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config",
        abstract: "Check and print the settings of a server.",
        subcommands: [Check.self, Print.self])

    private static func read(_ source: ServerSettings.Source) throws -> ServerSettings {
        let settings = try reportingMistakes { try source.read() }
        for warning in settings.warnings {
            FileHandle.standardError.show("warning: \(warning)\n")
        }
        return settings
    }

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check",
            abstract: "Check a configuration file.",
            discussion: """
                Prints each error on its own line, with its line and column. It exits with 0 if a \
                server would accept the file and could back itself up, and with 1 otherwise.
                """)

        @Argument(help: "The configuration file, YAML or JSON.")
        var file: String

        func run() throws {
            if let mistake = try Config.read(ServerSettings.Source(file: file)).backupMistake {
                throw CommandFailure("\(file): no backup can be made: \(mistake)")
            }
            print("\(file) is valid")
        }
    }

    struct Print: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "print",
            abstract: "Print each setting's value, and where it comes from.",
            discussion: """
                Takes the options of magpie serve, and reads the same environment and file.

                Examples:
                  magpie config print --config /etc/magpie/magpie.yaml
                  magpie config print --data /srv/magpie --commented > magpie.yaml
                """)

        enum Form: String, EnumerableFlag {
            case json
            case commented

            static func help(for form: Form) -> ArgumentHelp? {
                switch form {
                case .json: "For programs."
                case .commented: "As a configuration file with comments and all settings."
                }
            }
        }

        @Flag var form: Form?

        @OptionGroup(title: "Options of magpie serve") var options: ServerOptions

        func run() throws {
            let settings = try Config.read(options.source)
            switch form {
            case .json: print(settings.json, terminator: "")
            case .commented: print(settings.commentedFile, terminator: "")
            case nil: print(settings.table, terminator: "")
            }
        }
    }
}

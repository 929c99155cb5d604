import ArgumentParser
import ChatImport
import Foundation
import MagpieServer
import Platform

/// `magpie import`: brings the history of another chat program into a running server.
struct Import: DestroyingCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Import chats from WhatsApp, Telegram, Slack, Mattermost or Discord.",
        discussion: """
            The format is detected automatically. Each author gets an account, and a link to claim \
            it; --as gives an author's messages to an existing account. If an author can be \
            matched only by name, the import stops until you decide with an option. Running it \
            again adds only what is new. An import cannot be undone; --dry-run needs no server, \
            and shows what would be imported and who could read it. Without --open-public, only a \
            channel's members in the export can read its history. docs/operate/import.md says how \
            to get each export.

            Examples:
              magpie import "WhatsApp Chat with Family.zip" --time-zone Europe/Berlin --dry-run
              magpie import ChatExport/result.json --as "Anna Berg=anna"
              magpie import "WhatsApp Chat with Mum.zip" --scope annas-phone --as Anna=anna
              magpie import slack-export.zip --open-public --dry-run --left-out
              magpie import mattermost-export.zip --open-public --scope office
            """)

    @Argument(help: "The export: a file, a ZIP archive or a folder.") var file: String

    @Option(
        name: .customLong("as"),
        help: ArgumentHelp(
            "An author's name in the export, and their user name here. May be repeated.",
            valueName: "author=user"))
    var accounts: [String] = []

    @Option(
        help: "The time zone of the phone that made a WhatsApp export. (default: this machine's)")
    var timeZone: String?

    @Option(help: "The order of the parts of WhatsApp's dates, if the export is ambiguous.")
    var dateOrder: DateOrder?

    @Option(help: "Any word that keeps these authors and groups apart from namesakes elsewhere.")
    var scope: String?

    @Flag(help: "Match authors and channels by name with those of an earlier import.")
    var samePeople: Bool = false

    @Flag(help: "Create accounts for new authors, even if an existing account has their name.")
    var newAccounts: Bool = false

    @Flag(help: "Let members of WhatsApp and Telegram groups read what was said in their absence.")
    var shareHistory: Bool = false

    @Flag(
        help: """
            Import public channels as open groups, whose history all but guests and restricted \
            accounts can read.
            """)
    var openPublic: Bool = false

    @Flag(help: "List every skipped item, with its location and text.") var leftOut = false
    @OptionGroup var consent: Consent
    @OptionGroup var access: OperatorAccess.Options

    func validate() throws {
        guard accounts.allSatisfy({ $0.contains("=") }) else {
            throw ValidationError("--as: expected AUTHOR=USER, such as \"Anna Berg=anna\"")
        }
        guard zone != nil else {
            throw ValidationError("--time-zone: expected a name such as Europe/Berlin, or UTC")
        }
    }

    private var zone: TimeZone? {
        guard let timeZone else { return .current }
        let known = TimeZone.knownTimeZoneIdentifiers.first {
            $0.lowercased() == timeZone.lowercased()
        }
        return TimeZone(identifier: known ?? timeZone.uppercased())
    }

    func survey() async throws -> Destruction {
        let server = consent.dryRun ? nil : try await access.find()
        let base = try await server?.outsideURL()
        var retention: [String] = []
        if let server { retention = try await AdminRetention.limits(of: server) }
        let (transcript, survey, named) = try await Blocking.run { try read() }
        let export = transcript.export
        let rights = ImportRights(survey.people, named: named)
        for line in rights.warnings(survey, of: export.program) { print(line.escaped) }
        let openness = ImportOpenness(survey, isWanted: openPublic)
        var losses = try await openness.warnings(on: server) + survey.departures
        guard let server, let base else {
            if export.isDateOrderGuessed { print("The import itself will need --date-order.") }
            for line in losses { print(line) }
            survey.show(owners: named, rights: rights, openness: openness)
            await showNamesakes(survey, of: export.program, named: named)
            // Only a server could tell what else would be lost.
            throw ExitCode.success
        }
        if export.isDateOrderGuessed {
            throw CommandFailure("its dates can be read both ways: give --date-order")
        }
        let authors = try await Blocking.run {
            try ImportAccounts(
                survey.people, bystanders: survey.bystanders, named: named, scope: scope,
                on: server)
        }
        let namesakes = ImportNamesakes(
            survey: survey, program: export.program, accounts: authors, server: server)
        let (pending, decided) = try await Blocking.run { try questions(about: namesakes) }
        guard pending.isEmpty else {
            for line in pending { print(line.escaped) }
            throw CommandFailure(
                "nothing was changed, because names alone do not say who is who: decide with the "
                    + "options above")
        }
        losses += decided
        if !authors.earlier.isEmpty, survey.showsDepartures {
            losses.append(
                "Members from an earlier import will leave a group if this export shows them as "
                    + "gone, or does not list them.")
        }
        if !retention.isEmpty {
            losses.append("This server erases old messages or files, imported ones too:")
            losses += retention.map { "  \($0)" }
        }
        let doubles = ImportDoubles(
            survey: survey, program: export.program, accounts: authors, server: server)
        let doubled = try await Blocking.run { try doubles.warnings() }
        // An import erases nothing, but a history that it has doubled stays so.
        return Destruction(
            losses: losses + doubled, question: "An import cannot be undone. Import?",
            destroysData: !doubled.isEmpty,
            perform: {
                try await Blocking.run {
                    let importer = Importer(
                        transcript, survey, authors, rights, openness, to: server)
                    defer { importer.showResult(base: base) }
                    try importer.run()
                }
            })
    }

    /// What the options leave open about who is who, and what a scope decides that may come as a
    /// surprise. A scope says that a name is one person within it, and another outside. Blocks.
    private func questions(about namesakes: ImportNamesakes) throws -> (
        pending: [String], decided: [String]
    ) {
        var pending: [String] = []
        let earlier = samePeople || scope != nil ? [] : try namesakes.ofEarlierImports()
        if !earlier.isEmpty {
            pending = ["An earlier import had these under the same names:"] + earlier
            pending.append(
                "If they are the same, give --same-people, or name each account with --as. If "
                    + "this export is from another phone or server, give --scope WORD.")
        }
        let new = newAccounts ? [] : try namesakes.ofNewAuthors()
        if new.isEmpty { return (pending, []) }
        let lines = ["These authors are new here, and these accounts have their names:"] + new
        let remedy = #"Give --as "AUTHOR=USER" for each who is the same person"#
        if scope != nil {
            return (pending, lines + ["Under --scope they get accounts of their own. \(remedy)."])
        }
        return (
            pending + lines + ["\(remedy), and --new-accounts if the rest are other people."], []
        )
    }

    /// A dry run needs no server, so it asks only one that it was told of.
    private func showNamesakes(
        _ survey: ImportSurvey, of program: Program, named: [String: String]
    ) async {
        guard access.url != nil || access.directory != nil else {
            return print(
                "\nWith --data or --url, a dry run also lists the authors who have namesakes on "
                    + "the server.")
        }
        do {
            let server = try await access.find()
            _ = try await server.outsideURL()
            let (pending, decided) = try await Blocking.run {
                let authors = try ImportAccounts(
                    survey.people, bystanders: survey.bystanders, named: named, scope: scope,
                    on: server)
                return try questions(
                    about: ImportNamesakes(
                        survey: survey, program: program, accounts: authors, server: server))
            }
            if !pending.isEmpty { print("\nThe import itself will stop until an option decides.") }
            for line in pending + decided { print(line.escaped) }
        } catch {
            print("\n" + "The server was not checked for namesakes: \(error)".escaped)
        }
    }

    /// Reads the whole export, so that damage and wrong options show first. Blocks.
    private func read() throws -> (Transcript, ImportSurvey, named: [String: String]) {
        var export = try Export(path: file, timeZone: zone ?? .current, dateOrder: dateOrder)
        export.sharesHistory = shareHistory
        let transcript = Transcript(export)
        let survey = try ImportSurvey(listsOmissions: leftOut) {
            try consent.dryRun ? export.read($0) : transcript.record($0)
        }
        let named = try survey.owners(accounts)
        print("\(export.program.name): \(survey.summary)")
        for sentence in export.assumptions { print(sentence.escaped) }
        return (transcript, survey, named)
    }
}

extension DateOrder: ExpressibleByArgument {}

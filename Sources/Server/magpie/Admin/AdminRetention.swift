import ArgumentParser
import ChatModel
import Foundation
import WireProtocol

/// `magpie admin retention`: how long messages and files are kept.
struct AdminRetention: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "retention",
        abstract: "Show or set how long messages and files are kept.",
        discussion: """
            Examples:
              magpie admin retention
              magpie admin retention set --text 1y --files 90d
              magpie admin retention exempt ID
            """,
        subcommands: [Show.self, Change.self, Exempt.self], defaultSubcommand: Show.self)
}

extension AdminRetention {
    /// The server's retention in words; none if it keeps everything.
    static func limits(of server: OperatorAccess) async throws -> [String] {
        let answer = try await server.ask(RetentionCalls.getRetention())
        let all = [answer.policy.standard, answer.policy.maximum].flatMap { [$0.text, $0.files] }
        return all.contains { $0?.limit != nil } ? answer.lines : []
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show the default, the maximum and the conversations that are exempt.",
            discussion: """
                Example:
                  magpie admin retention show --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.show(RetentionCalls.getRetention())
        }
    }

    struct Change: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract:
                "Set the default retention of conversations, or the maximum for all of them.",
            discussion: """
                The default applies to conversations without a limit of their own. Each limit is \
                "keep", a time after sending such as 90d, 6mo or 1y, or "received": once every \
                member has read it, and after 30 days at the latest. A limit applies to earlier \
                messages too, so the command counts them and asks first. They are erased \
                permanently after a delay; until then, restoring the old limits undoes the change.

                Examples:
                  magpie admin retention set --text 1y --files 90d --dry-run
                  magpie admin retention set --max-text 2y --delay 7d --yes
                  magpie admin retention set --text keep --files keep
                """)
        @Option(help: "The default for messages.", transform: Lifetime.typed) var text: Lifetime?
        @Option(help: "The default for their files.", transform: Lifetime.typed)
        var files: Lifetime?
        @Option(help: "The maximum for messages.", transform: Lifetime.typed) var maxText: Lifetime?
        @Option(help: "The maximum for files.", transform: Lifetime.typed) var maxFiles: Lifetime?
        @Option(
            name: .customLong("delay"),
            help: ArgumentHelp(
                "The delay before a shorter limit applies, or \"none\". (default: 30min)",
                valueName: "time"),
            transform: { $0.lowercased() == "none" ? 0 : try TimeSpan($0).milliseconds })
        var givenDelayMs: Milliseconds?
        @OptionGroup var consent: Consent
        @OptionGroup var target: Admin.Target

        private var given: [(part: Part, lifetime: Lifetime)] {
            zip(AdminRetention.options, [text, files, maxText, maxFiles]).compactMap {
                option, lifetime in lifetime.map { (option.part, $0) }
            }
        }

        func validate() throws {
            if given.isEmpty {
                throw ValidationError("give --text, --files, --max-text or --max-files")
            }
        }

        func survey() async throws -> Destruction {
            let server = try await target.access.find()
            var shown = try await server.ask(RetentionCalls.getRetention())
            shown.delay = nil
            for (part, lifetime) in given { shown.policy[keyPath: part] = lifetime.limit }
            let policy = shown.policy
            var losses: [String] = []
            let delayMs = givenDelayMs ?? RetentionCalls.usualDelayMs
            if given.contains(where: { $0.lifetime.limit != nil }) {
                let forecast = try await AdminRetention.forecast(of: policy, at: server)
                losses = shown.lines + ["These limits erase \(forecast.words) as of now."]
            }
            return Destruction(
                losses: losses, question: "Erase everything that is older, now and from now on?",
                keepsOutputClean: true
            ) {
                try await target.show(RetentionCalls.setRetention(policy, delayMs))
            }
        }
    }

    struct Exempt: DestroyingCommand {
        static let configuration = CommandConfiguration(
            commandName: "exempt",
            abstract: "Exempt a conversation from all retention limits.",
            discussion: """
                Its members see the exemption, and the audit log records it. They can still erase \
                messages by hand. When the exemption ends, everything overdue expires at once, so \
                the command counts it and asks first.

                Examples:
                  magpie admin retention exempt ID
                  magpie admin retention exempt ID --end --dry-run
                  magpie admin retention exempt ID --end
                """)
        @Argument(
            help: "Its id, or its address in the web client.", transform: ConversationID.typed)
        var conversation: ConversationID

        @Flag(help: "End the exemption.") var end = false
        @OptionGroup var consent: Consent
        @OptionGroup var target: Admin.Target

        func survey() async throws -> Destruction {
            var losses: [String] = []
            if end {
                let server = try await target.access.find()
                let present = try await server.ask(RetentionCalls.getRetention())
                let forecast = try await AdminRetention.forecast(
                    of: present.policy, unexempting: conversation, at: server)
                if forecast.conversations != 0 {
                    losses = [
                        "Ending the exemption erases \(forecast.words), at once and for good."
                    ]
                }
            }
            return Destruction(
                losses: losses, question: "End the exemption?",
                keepsOutputClean: true
            ) {
                try await target.change(
                    (end ? RetentionCalls.removeExemption : RetentionCalls.addExemption)(
                        conversation),
                    saying: end ? "its retention holds again" : "nothing expires there any more")
            }
        }
    }

    fileprivate typealias Part = WritableKeyPath<RetentionPolicy, Lifetime?>

    fileprivate static var options: [(name: String, part: Part)] {
        [
            ("--text", \.standard.text), ("--files", \.standard.files),
            ("--max-text", \.maximum.text), ("--max-files", \.maximum.files),
        ]
    }

    /// All that a policy would erase now, which the server counts part by part.
    private static func forecast(
        of policy: RetentionPolicy, unexempting conversation: ConversationID? = nil,
        at server: OperatorAccess
    ) async throws -> RetentionForecast {
        var (sum, progress) = (RetentionForecast(), Progress())
        repeat {
            let request = RetentionCalls.forecastRetention(policy, conversation, sum.cursor)
            sum.add(try await server.ask(request))
            progress.show { _ in "counting: \(sum.words) so far" }
        } while sum.cursor != nil
        return sum
    }
}

extension RetentionForecast {
    fileprivate var words: String {
        "\(counted(messages, "message")) and \(counted(files, "file")) in "
            + counted(conversations, "conversation")
    }
}

/// `90 days`, `10 minutes`.
private func length(ms: Milliseconds) -> String {
    let seconds = ms / 1_000
    let units: [(String, UInt64)] = [("day", 86_400), ("hour", 3_600), ("minute", 60)]
    let (unit, length) = units.first { seconds % $0.1 == 0 } ?? ("second", 1)
    return counted(seconds / length, unit)
}

extension Lifetime {
    @Sendable fileprivate static func typed(_ text: String) throws -> Lifetime {
        switch text.lowercased() {
        case "keep": .unlimited
        case "received": Lifetime(endsWhenReceived: true)
        case let text where text.contains(/[0-9]\s*m\s*$/):
            throw ValidationError("write mo for months, or min for minutes")
        default: Lifetime(ms: try TimeSpan(text).milliseconds)
        }
    }

    /// This lifetime as a policy holds it: nil if it keeps everything.
    fileprivate var limit: Lifetime? { self == .unlimited ? nil : self }

    /// The value of an option that sets it.
    fileprivate var asTyped: String {
        if endsWhenReceived { return "received" }
        return ms.map { length(ms: $0).replacing(" ", with: "") } ?? "keep"
    }
}

extension ServerRetention: ShownAnswer {
    var lines: [String] {
        labelled([
            "text by default": words(for: policy.standard.text),
            "files by default": words(for: policy.standard.files),
            "text at most": words(for: policy.maximum.text),
            "files at most": words(for: policy.maximum.files),
        ]) + exempt.flatMap { labelled(["exempt": $0]) }
            + missing("exemptions", if: isPartial) + undoing
    }

    /// The way back from all changes that still wait.
    private var undoing: [String] {
        guard let delay else { return [] }
        let options = AdminRetention.options.compactMap { name, part in
            let earlier = delay.meanwhile[keyPath: part]
            return earlier == policy[keyPath: part] ? nil : "\(name) \(earlier?.asTyped ?? "keep")"
        }
        let minutes = (delay.remainingMs + 59_999) / 60_000
        let time = minutes == 0 ? "a few more minutes" : length(ms: minutes * 60_000)
        return [
            "The shorter limits wait \(time). Until then, undo them with:",
            "  magpie admin retention set \(options.joined(separator: " "))",
        ]
    }

    private func words(for lifetime: Lifetime?) -> String {
        if lifetime?.endsWhenReceived == true {
            return "erased once all have read it, after 30 days at the latest"
        }
        return lifetime?.ms.map { "erased after \(length(ms: $0))" } ?? "kept"
    }
}

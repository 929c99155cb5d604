import ArgumentParser
import Foundation

extension Admin {
    /// `magpie admin retention`: how long messages and files are kept.
    struct Retention: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show or set how long messages and files are kept.",
            discussion: """
                Examples:
                  magpie admin retention
                  magpie admin retention set --text 1y --files 90d
                  magpie admin retention exempt ID
                """,
            subcommands: [Show.self, Change.self, Exempt.self], defaultSubcommand: Show.self)
    }
}

extension Admin.Retention {
    /// The server's retention in words; none if it keeps everything.
    static func limits(of server: OperatorAccess) async throws -> [String] {
        let policy = try JSONDecoder().decode(
            Policy.self, from: await server.ask("/admin/retention"))
        let all = [policy.standard, policy.maximum].flatMap { [$0.text, $0.files] }
        return all.contains { $0?.isLimited == true } ? policy.lines : []
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the default, the maximum and the conversations that are exempt.",
            discussion: """
                Example:
                  magpie admin retention show --json
                """)
        @OptionGroup var target: Admin.Target

        func run() async throws { try await target.show(Policy.self, "/admin/retention") }
    }

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract:
                "Set the default for conversations that have not chosen, or the maximum for all.",
            discussion: """
                Each is "keep", a time after sending such as 90d, 6mo or 1y, or "received": once \
                every member has read it, and after 30 days at the latest. It applies to earlier \
                messages too, at once and for good, so the command asks first.

                Examples:
                  magpie admin retention set --text 1y --files 90d
                  magpie admin retention set --max-text 2y --yes
                  magpie admin retention set --text keep --files keep
                """)
        @Option(help: "The default for messages.", transform: Lifetime.init) fileprivate var text:
            Lifetime?
        @Option(help: "The default for their files.", transform: Lifetime.init) fileprivate
            var files: Lifetime?
        @Option(help: "The maximum for messages.", transform: Lifetime.init) fileprivate
            var maxText: Lifetime?
        @Option(help: "The maximum for files.", transform: Lifetime.init) fileprivate var maxFiles:
            Lifetime?
        @Flag(help: "Do not ask.") var yes = false
        @OptionGroup var target: Admin.Target

        private var given: [Lifetime] { [text, files, maxText, maxFiles].compactMap(\.self) }

        func validate() throws {
            if given.isEmpty {
                throw ValidationError("give --text, --files, --max-text or --max-files")
            }
        }

        func run() async throws {
            let present = try await target.access.find().ask("/admin/retention")
            var policy = try JSONDecoder().decode(Policy.self, from: present)
            policy.standard.text = text ?? policy.standard.text
            policy.standard.files = files ?? policy.standard.files
            policy.maximum.text = maxText ?? policy.maximum.text
            policy.maximum.files = maxFiles ?? policy.maximum.files
            if !yes, given.contains(where: \.isLimited) {
                policy.lines.forEach(say)
                try confirm(
                    "Erase everything that is older, now and from now on?", isConfirmed: yes)
            }
            try await target.show(
                Policy.self, "/admin/retention", method: "PUT",
                fields: ["standard": policy.standard.fields, "maximum": policy.maximum.fields])
        }
    }

    struct Exempt: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Let nothing expire in a conversation, whatever is set.",
            discussion: """
                Its members see that, and the audit log records it. They can still erase messages \
                by hand. When the exemption ends, all that is overdue expires at once.

                Examples:
                  magpie admin retention exempt ID
                  magpie admin retention exempt ID --end
                """)
        @Argument(help: "Its id, or its address in the web client.", transform: TypedID.init)
        var conversation: TypedID

        @Flag(help: "End the exemption.") var end = false
        @OptionGroup var target: Admin.Target

        func run() async throws {
            try await target.change(
                "/admin/retention/exempt/\(conversation)", method: end ? "DELETE" : "PUT",
                saying: end ? "its retention holds again" : "nothing expires there any more")
        }
    }
}

private struct Lifetime: Decodable, CustomStringConvertible {
    var seconds: UInt64?
    var untilReceived: Bool?

    var isLimited: Bool { seconds != nil || untilReceived == true }

    var description: String {
        if untilReceived == true {
            return "erased once all have read it, after 30 days at the latest"
        }
        guard let seconds else { return "kept" }
        let units: [(String, UInt64)] = [("day", 86_400), ("hour", 3_600), ("minute", 60)]
        let (unit, length) = units.first { seconds % $0.1 == 0 } ?? ("second", 1)
        return "erased after \(counted(seconds / length, unit))"
    }
}

extension Lifetime {
    @Sendable fileprivate init(_ text: String) throws {
        switch text.lowercased() {
        case "keep": break
        case "received": untilReceived = true
        case let text where text.contains(/[0-9]\s*m\s*$/):
            throw ValidationError("write mo for months, or min for minutes")
        default: seconds = try TimeSpan(text).milliseconds / 1_000
        }
    }
}

private struct Policy: ShownAnswer {
    struct Pair: Decodable {
        var text: Lifetime?
        var files: Lifetime?

        var fields: [String: Any] {
            ["text": text, "files": files].compactMapValues { lifetime in
                guard let lifetime, lifetime.isLimited else { return nil }
                return [
                    "seconds": lifetime.seconds ?? 0,
                    "untilReceived": lifetime.untilReceived ?? false,
                ]
            }
        }
    }

    var standard: Pair
    var maximum: Pair
    let exempt: [String]?

    var lines: [String] {
        labelled([
            "text by default": standard.text ?? Lifetime(),
            "files by default": standard.files ?? Lifetime(),
            "text at most": maximum.text ?? Lifetime(),
            "files at most": maximum.files ?? Lifetime(),
        ]) + (exempt ?? []).flatMap { labelled(["exempt": $0]) }
    }
}

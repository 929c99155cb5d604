import Foundation

/// A line of `rows.txt`, whose head explains the notation.
struct WidthRow {
    enum Role: Equatable {
        case timed, preparation
        /// It is repeated until it works.
        case waiting
    }

    /// Its parts may contain variables.
    enum Action: Equatable {
        case request(token: String, method: String, target: String, headers: [String], body: String)
        case frame(token: String, kind: String, body: String)
        /// A message, which all other open sockets mark as read. Without a pause, nobody does.
        case marks(token: String, pauseMs: Int?)
        /// With `awaited`, the program serves, and is ready when it has said these words.
        case command([String], awaited: String?)
        case kill, stop, pause
    }

    let role: Role
    let action: Action
    /// The variables that it sets, and where their values stand in the answer.
    let keeps: [(name: String, path: String)]
    /// Empty until ``WidthTable`` names the row after what it calls.
    var title: String
    /// The line itself, for errors.
    let text: String
    /// A figure is the cost of all calls, divided by this.
    private let samples: Int
    private let callsPerSample: Int?
    private let grows: Bool

    init(_ line: String) throws(UsageError) {
        text = line
        let (named, title) = Self.cut(line, at: " # ")
        let (step, kept) = Self.cut(named, at: " > ")
        let (count, rest) = Self.cut(step, at: " ")
        guard let found = count.wholeMatch(of: /\?|(\+)?(\d+)(?:x(\d+))?(\*)?/), let rest,
            let action = Self.action(rest)
        else { throw UsageError("rows.txt: this is no row: \(line)") }
        (self.action, self.title) = (action, title ?? "")
        role = count == "?" ? .waiting : found.1 == nil ? .timed : .preparation
        (samples, callsPerSample) = (found.2.flatMap { Int($0) } ?? 1, found.3.flatMap { Int($0) })
        grows = found.4 != nil
        keeps = (kept ?? "").split(separator: " ").map { keep in
            let (name, path) = Self.cut(String(keep), at: "=")
            return (name, path ?? name)
        }
    }

    func counts(at scale: Int) -> (calls: Int, samples: Int) {
        let calls = samples * (callsPerSample ?? 1) * (grows ? scale : 1)
        return (calls, callsPerSample == nil ? calls : samples)
    }

    /// Whether it changes nothing, so that it can be warmed up, or left out.
    var isReading: Bool {
        switch action {
        case .request(_, let method, _, _, _): method == "GET"
        case .frame(_, let kind, _): ["auth", "pull", "search"].contains(kind)
        case .command(let words, _): words[0] == "magpie-dump"
        case .marks, .kill, .stop, .pause: false
        }
    }

    /// Whether the server may pass it on to others later than it answers, as marks and typing.
    var isGathered: Bool {
        switch action {
        case .request(_, let method, let target, _, _):
            method == "PUT" && target.hasSuffix("/marks")
        case .frame(_, let kind, _): ["mark", "typing"].contains(kind)
        case .marks, .command, .kill, .stop, .pause: false
        }
    }

    private static func action(_ text: String) -> Action? {
        if let action = ["kill": Action.kill, "stop": .stop, "pause": .pause][text] {
            return action
        }
        guard text.hasPrefix("$") || text.hasPrefix("-") else {
            let (command, awaited) = cut(text, at: " & ")
            return .command(command.split(separator: " ").map(String.init), awaited: awaited)
        }
        var words = text.split(separator: " ").map(String.init)[...]
        guard let token = words.popFirst(), let verb = words.popFirst(), let next = words.first
        else { return nil }
        if verb == "marks", next == "none" { return .marks(token: token, pauseMs: nil) }
        if verb == "marks" { return Int(next).map { .marks(token: token, pauseMs: $0) } }
        guard verb == verb.uppercased() else {
            return .frame(token: token, kind: verb, body: words.joined(separator: " "))
        }
        let headers = words.dropFirst().prefix { $0.first?.isUppercase == true && $0.contains(":") }
        return .request(
            token: token, method: verb,
            target: next.replacing("…", with: "/v1/conversations/$conversation"),
            headers: Array(headers), body: words.dropFirst(1 + headers.count).joined(separator: " ")
        )
    }

    /// What stands before the first separator, and what follows it.
    static func cut(_ text: String, at separator: String) -> (String, String?) {
        guard let range = text.range(of: separator) else { return (text, nil) }
        return (String(text[..<range.lowerBound]), String(text[range.upperBound...]))
    }
}

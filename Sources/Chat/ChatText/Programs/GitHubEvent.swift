/// The body of one of GitHub's webhooks.
struct GitHubEvent {
    private static let commitsMax = 10

    let body: JSON

    /// Nil for an event that is not told.
    func markup(kind: String) -> String? {
        switch kind {
        case "push": return push
        case "pull_request":
            let request = body["pull_request"]
            let isMerged = action == "closed" && request["merged"].isTrue
            let done = isMerged ? "merged" : action == "synchronize" ? "updated" : action
            return line("pull request", link(request), done)
        case "issues": return line("issue", link(body["issue"]), action)
        case "issue_comment":
            return line("comment on", link(body["issue"], at: body["comment"]), action)
        case "release":
            let release = body["release"]
            let name = EventLine.text(release["name"]) ?? EventLine.text(release["tag_name"])
            return line("release", EventLine.link(name, to: release["html_url"]), action)
        case "workflow_run": return action == "completed" ? workflowRun : nil
        default: return nil
        }
    }

    private var action: String? { words(body["action"]) }

    private var push: String {
        let ref = EventLine.text(body["ref"]) ?? ""
        let isTag = ref.hasPrefix("refs/tags/")
        let name = String(ref.trimmingPrefix(isTag ? "refs/tags/" : "refs/heads/"))
        let (kind, commits) = (isTag ? "tag" : "branch", body["commits"].array)
        if body["deleted"].isTrue { return line(kind, name, "deleted") }
        let pushed = body["forced"].isTrue && !body["created"].isTrue ? "force-pushed" : "pushed"
        if isTag || commits.isEmpty {
            let done = body["created"].isTrue ? "created" : pushed
            return line(kind, EventLine.link(name, to: body["compare"]), done)
        }
        let count = commits.count == 1 ? "1 commit" : "\(commits.count) commits"
        var lines = [line(EventLine.link(count, to: body["compare"]), "\(pushed) to", name)]
        lines += commits.prefix(Self.commitsMax).map { commit in
            let id = EventLine.text(commit["id"]).map { String($0.prefix(7)) }
            return EventLine.sentence(
                in: nil, "•", EventLine.link(id, to: commit["url"]),
                EventLine.text(commit["message"]))
        }
        if commits.count > Self.commitsMax {
            lines.append("and \(commits.count - Self.commitsMax) more")
        }
        return lines.joined(separator: "\n")
    }

    private var workflowRun: String {
        let run = body["workflow_run"]
        let (dot, result): (String, String) =
            switch words(run["conclusion"]) {
            case "success": (StatusDot.green, "succeeded")
            case "failure", "startup failure": (StatusDot.red, "failed")
            case "timed out": (StatusDot.red, "timed out")
            case let other: ("", other.map { "ended as \($0)" } ?? "ended")
            }
        let names = [run["name"], run["display_title"]].compactMap(EventLine.text).distinct
        let title = EventLine.link(names.joined(separator: ": "), to: run["html_url"])
        let branch = EventLine.text(run["head_branch"]).map { " on \($0)" } ?? ""
        return Markup.joined(dot, line("workflow", title, "\(result)\(branch), started"))
    }

    /// `acme/shop: issue #7 Title opened by cleo`. The passive fits all of GitHub's actions.
    private func line(_ first: String?, _ second: String?, _ third: String?) -> String {
        EventLine.sentence(
            in: EventLine.text(body["repository"]["full_name"]), first, second, third,
            EventLine.text(body["sender"]["login"]).map { "by \($0)" })
    }

    private func link(_ issue: JSON, at page: JSON? = nil) -> String? {
        let number = issue["number"].integer.map { "#\($0)" }
        let title = EventLine.sentence(in: nil, number, EventLine.text(issue["title"]))
        return EventLine.link(title, to: (page ?? issue)["html_url"])
    }

    /// `review_requested` as two words.
    private func words(_ field: JSON) -> String? {
        EventLine.text(field)?.replacing(signs: "_", with: " ")
    }
}

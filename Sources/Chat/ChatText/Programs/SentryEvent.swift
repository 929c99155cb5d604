/// The body of a webhook of Sentry's integration platform.
struct SentryEvent {
    let body: JSON

    /// Nil for a resource that is not told, such as `installation`.
    func markup(resource: String) -> String? {
        let (data, action) = (body["data"], EventLine.text(body["action"]))
        let isByPerson = body["actor"]["type"].text == "user"
        let actor = isByPerson ? EventLine.text(body["actor"]["name"]).map { "by \($0)" } : nil
        switch resource {
        case "issue":
            return EventLine.sentence(
                in: EventLine.text(data["issue"]["project"]["slug"]), "issue", link(data["issue"]),
                action, actor)
        case "error": return link(data["error"]) ?? ""
        case "event_alert":
            return EventLine.sentence(
                in: EventLine.text(data["triggered_rule"]), link(data["event"]))
        case "metric_alert":
            let dot =
                switch action {
                case "critical": StatusDot.red
                case "warning": StatusDot.yellow
                case "resolved": StatusDot.green
                default: ""
                }
            let title = EventLine.link(
                EventLine.text(data["description_title"]), to: data["web_url"])
            return title.map { Markup.joined(dot, $0) } ?? ""
        case "comment":
            // This resource has neither a title nor an address.
            return EventLine.sentence(
                in: EventLine.text(data["project_slug"]), "comment",
                EventLine.text(data["comment"]).map { "“\($0)”" },
                EventLine.text(data["issue_id"]).map { "on issue \($0)" }, action, actor)
        default: return nil
        }
    }

    private func link(_ subject: JSON) -> String? {
        let address = subject[subject["web_url"].exists ? "web_url" : "permalink"]
        return EventLine.link(EventLine.text(subject["title"]), to: address)
    }
}

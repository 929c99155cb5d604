import Testing

/// The bodies have the fields that each sender's source or documentation gives them.
@Suite struct SenderTests {
    @Test("Alertmanager's title becomes a link, and its fallback is not repeated")
    func alertmanager() {
        let body = #"""
            {"username": "Alertmanager", "attachments": [{"title": "[FIRING:1] DiskFull (db1) ",
             "title_link": "https://am.example.org/#/alerts?receiver=chat", "callback_id": "",
             "text": "db1 is \u003e 95% full", "footer": "", "color": "danger",
             "fallback": "[FIRING:1] DiskFull (db1) | https://am.example.org/#/alerts",
             "fields": [{"title": "Severity", "value": "page", "short": false}],
             "actions": [{"type": "button", "text": "Silence :no_bell:",
              "url": "https://am.example.org/#/silences/new?filter={job=\"a (b)\"}"}],
             "mrkdwn_in": ["fallback", "pretext", "text"]}]}
            """#
        #expect(
            posted(body) == """
                🔴 *[[FIRING:1] DiskFull (db1)](https://am.example.org/#/alerts?receiver=chat)*
                db1 is > 95% full
                *Severity:* page
                [Silence 🔕](https://am.example.org/#/silences/new?\
                filter=%7Bjob=%22a%20%28b%29%22%7D)
                """)
    }

    @Test("Grafana's alert keeps its labels and its picture's address")
    func grafana() {
        let body = #"""
            {"channel": "#ops", "username": "Grafana", "attachments": [{"color": "#36a64f",
             "title": "[RESOLVED] Load", "title_link": "http://grafana:3000/alerting/list",
             "text": "**Resolved**\n\nValue: A=0\nLabels:\n - at = 10:100:5\nSource: \#
            http://grafana:3000/a?b=:x:\n",
             "fallback": "[RESOLVED] Load", "image_url": "https://e.org/panel.png",
             "ts": 1710500400,
             "footer": "Grafana v11", "footer_icon": "https://e.org/icon.png"}]}
            """#
        #expect(
            posted(body) == """
                🟢 *[[RESOLVED] Load](http://grafana:3000/alerting/list)*
                **Resolved**

                Value: A=0
                Labels:
                 - at = 10:100:5
                Source: http://grafana:3000/a?b=:x:
                https://e.org/panel.png
                Grafana v11
                """)
    }

    @Test("Gitea's body is Slack's, although it comes with GitHub's header")
    func gitea() {
        let body = #"""
            {"channel": "#dev", "unfurl_links": 0, "link_names": 0, "icon_url": "",
             "text": "[<https://e.org/a/b|a/b>:<https://e.org/m|main>] <https://e.org/c|1 new \#
            commit> pushed by cleo",
             "attachments": [{"fallback": "", "color": "", "title": "https://e.org/a/b",
              "title_link": "https://e.org/a/b",
             "text": "<https://e.org/5|5e1f5e1>: Use &lt;T&gt; - Cleo"}]}
            """#
        #expect(
            posted(body, gitHub: "push") == """
                [[a/b](https://e.org/a/b):[main](https://e.org/m)] [1 new commit](https://e.org/c) \
                pushed by cleo
                *https://e.org/a/b*
                [5e1f5e1](https://e.org/5): Use <T> - Cleo
                """)
    }

    @Test("GitLab's push has a grey bar, which gets no dot")
    func gitLab() {
        let json = #"""
            {"username": "", "fallback": "summary",
             "text": "Cleo (cleo) pushed to branch <https://e.org/m|main> \#
            (<https://e.org/c|Compare changes>)",
             "attachments": [{"text": "<https://e.org/5|5e1f5e1f>: Mend - Cleo",
             "color": "#334455"}]}
            """#
        #expect(
            posted(form(json)) == """
                Cleo (cleo) pushed to branch [main](https://e.org/m) ([Compare \
                changes](https://e.org/c))
                [5e1f5e1f](https://e.org/5): Mend - Cleo
                """)
    }

    @Test("Jenkins says everything in a field without a title")
    func jenkins() {
        let json = #"""
            {"channel": "#ci", "link_names": "1", "attachments": [{"fallback": "same",
             "color": "warning",
             "fields": [{"short": false, "value": "c++ - #7 Unstable (<https://e.org/7|Open>)"}]}]}
            """#
        #expect(posted(form(json)) == "🟡 c++ - #7 Unstable ([Open](https://e.org/7))")
    }

    @Test("Uptime Kuma has blocks in an attachment")
    func uptimeKuma() {
        let body = #"""
            {"text": "[Shop] [🔴 Down] timeout <!channel>", "attachments": [{"color": "#e01e5a",
             "blocks": [
             {"type": "header", "text": {"type": "plain_text", "text": "Uptime Kuma Alert"}},
             {"type": "section", "fields": [{"type": "mrkdwn", "text": "*Time (UTC)*\n12:00:05"}]},
             {"type": "actions", "elements": [{"type": "button", "value": "Uptime-Kuma",
              "text": {"type": "plain_text", "text": "Visit"},
             "url": "https://e.org/dashboard/1"}]}]}]}
            """#
        #expect(
            posted(body) == """
                [Shop] [🔴 Down] timeout @everybody
                🔴 *Uptime Kuma Alert*
                *Time (UTC)*
                12:00:05
                [Visit](https://e.org/dashboard/1)
                """)
    }

    private func form(_ json: String) -> String {
        "payload="
            + json.utf8.map { $0 == 0x20 ? "+" : "%\($0 < 16 ? "0" : "")\(String($0, radix: 16))" }
            .joined()
    }
}

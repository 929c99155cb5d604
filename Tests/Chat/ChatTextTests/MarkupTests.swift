import ChatText
import Testing

@Suite struct MarkupTests {
    @Test(
        "Slack's signs become Magpie's",
        arguments: [
            (
                "<https://e.org?a=1&amp;b|#7> 1 &lt; 2 &amp;lt;",
                "[#7](https://e.org?a=1&b) 1 < 2 &lt;"
            ),
            (
                "<https://e.org/a_(b)> <https://e.org/a b|c\nd>",
                "https://e.org/a_%28b%29 [c d](https://e.org/a%20b)"
            ),
            ("<https://e.org|a] [b] [c>", "[a］ [b] ［c](https://e.org)"),
            ("<http://[::1]:9093/[a]|b>", "[b](http://[::1]:9093/%5Ba%5D)"),
            ("<mailto:a@e.org|a@e.org> <mailto:a@e.org|Ann>", "a@e.org [Ann](mailto:a@e.org)"),
            ("<javascript:alert(1)|a> <|b> <https://|c> <http://e.org:port|d>", "a b c d"),
            (
                "<#C1|general> <!subteam^S1|@ops> <!date^1^{date} {time}|today><!x>",
                "general @ops today@x"
            ),
            (":tada::+1::skin-tone-3: :own::x: ok:x:", "🎉👍🏼 :own:❌ ok❌"),
            ("# Title\n## *Own*\n#7 stays", "**Title**\n*Own*\n#7 stays"),
            ("`<http://a.py|a.py> &lt; :x: <https://e.org|e>`", "`a.py < :x: e (https://e.org)`"),
        ])
    func slack(source: String, wanted: String) { #expect(ProgramMessage(source).shown == wanted) }

    @Test("A style before a command or a path gets two signs, since one would be shown")
    func styleBeforePath() {
        func styled(_ text: String, _ style: TextStyle) -> String {
            var writer = MarkupWriter()
            writer.write(text: text, style: style)
            return Markup.plainest(writer.finish())
        }
        #expect(styled("/deploy\n.env\nnow", .bold) == "**/deploy**\n**.env**\n*now*")
        #expect(styled("/a", [.bold, .italic, .struck]) == "**_~~/a~~_**")
    }

    @Test(
        "what only resembles markup stays",
        arguments: [
            "*b* **b** _i_ ~s~\n> q\n- l", "Wrote <stdin> & left", "a < b | c > d", "Result<A|B>",
            "<!DOCTYPE html> <ns:tag>", "std::x::y a:x:b 10:100:5 db8:x::1",
            "https://e.org/:x:/@bea",
            "```\n# a :x: @bea <a|b>\n```", "a@e.org",
        ])
    func unchanged(text: String) {
        let message = ProgramMessage(text)
        #expect(message.shown == text && message.people.isEmpty)
    }

    @Test("Markdown has other signs for italic and for links")
    func markdown() {
        let source =
            "# A\n*b* ***c*** **d** 2*3*4 ![`e`](<https://e.org/f_(g)> \"h\") *[i](https://e.org)*"
        #expect(
            ProgramMessage(source, field: "markdown_text").shown
                == "**A**\n_b_ **_c_** **d** 2*3*4 [`e`](https://e.org/f_%28g%29) "
                + "_[i](https://e.org)_"
        )
    }

    @Test("mentions count outside code, and show the name, the label or the key")
    func mentions() {
        let message = ProgramMessage("<@U1> <@U2|cy> <@U3> @Bea. <@U1> `<@U4> @di <!here>` @beaé")
        #expect(message.people == ["U1", "U2", "U3", "Bea.", "Bea"] && !message.mentionsEverybody)
        #expect(
            message.text(names: ["U1": "ada", "Bea": "bea"], bytesMax: 99)
                == "@ada @cy @U3 @bea. @ada `@U4 @di @everybody` @beaé")
        #expect(ProgramMessage("<!here|here>").mentionsEverybody)
        #expect(ProgramMessage((0..<300).map { "@u\($0) " }.joined()).people.count == 200)
    }

    @Test("each kind of block has its lines")
    func blocks() {
        let body = #"""
            {"text": "summary", "blocks": [{"type": "divider"}, null, 5,
             {"type": "section", "text": {"type": "plain_text", "text": "<@U1> [a](https://e.org)"},
              "accessory": {"type": "button", "text": {"text": "Go"}, "url": "https://e.org"}},
             {"type": "context", "elements": [{"type": "image", "image_url": "https://e.org/i"},
              {"type": "mrkdwn", "text": "b"}, {"type": "plain_text", "text": 42}]},
             {"type": "actions", "elements": [{"type": "button", "text": {"text": "No address"}}]},
             {"type": "image", "image_url": "https://e.org/p", "alt_text": "Plot"},
             {"type": "markdown", "text": "*c*"}, {"type": "new", "text": {"text": "d"}},
             {"type": "table", "rows": [[{"type": "raw_text", "text": "e"}, {"type": "rich_text",
              "elements": [{"elements": [{"type": "user", "user_id": "U1"}]}]}]]},
             {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [
              {"type": "text", "text": "f &amp; :x: ", "style": {"bold": true, "italic": true}},
              {"type": "link", "url": "https://e.org", "text": "g"}]}]}],
             "attachments": [{"color": "good"}, {"color": "f00", "fallback": "> h"}]}
            """#
        #expect(
            posted(body, names: ["U1": "ada"]) == """
                <@U1> \\[a](https://e.org)
                [Go](https://e.org)
                b 42
                [Plot](https://e.org/p)
                _c_
                d
                e | @ada
                *_f &amp; :x:_* [g](https://e.org)
                🔴
                > h
                """)
    }

    @Test("only the bytes tell the form of a body")
    func bodies() {
        let cases = [
            ("\u{FEFF} \r\n{\"text\": \"a\", \"blocks\": [{}]}", "a"), ("{\"text\": 1.50}", "1.50"),
            ("x=1&payload=+%7B%22text%22:%22100%+%2B%22%7D&y=", "100% +"),
            ("payload={\"text\": \"a %26 b\"}", "a & b"), ("[done] a=b&c", "[done] a=b&c"),
            ("{\"text\": \"# <@U1>\", \"mrkdwn\": false}", "# <@U1>"), ("{\"text\": ", "<invalid>"),
            ("payload=%7B", "<invalid>"), ("", "<no text>"),
            ("{\"text\": \" \\u200b\"}", "<no text>"), ("{\"text\": true}", "<no text>"),
        ]
        #expect(posted("a\0b").hasPrefix("<it is not valid UTF-8"))
        for (body, wanted) in cases { #expect(posted(body) == wanted, "\(body)") }
    }

    @Test("a long text is cut between characters, and a block of code is closed")
    func cutting() {
        let text = "ab🇩🇪🇫🇷e\u{301}👨‍👩‍👧 end"
        for limit in 3..<text.utf8.count {
            let cut = ProgramMessage(text).text(names: [:], bytesMax: limit)
            let kept = Array(cut.dropLast())
            #expect(cut.hasSuffix("…") && cut.utf8.count <= limit && text.starts(with: kept))
            #expect(text.prefix(kept.count + 1).utf8.count + 3 > limit)
        }
        let log = ProgramMessage("```\n" + String(repeating: "@bea :x:\n", count: 9_000) + "```")
        #expect(log.shown.hasSuffix("```…") && !log.shown.contains("❌") && log.people.isEmpty)
        #expect(
            ProgramMessage("a" + String(repeating: "<!x>", count: 20_000) + "b").shown.hasSuffix(
                "…"))
    }

    @Test("bots get Slack's escapes, mentions and links")
    func forBots() {
        let text =
            "@Bea. @cy a@bea <b> & `@bea` https://e.org/@bea [[x] <y>](https://e.org/?a|b&c) [z](z)"
        #expect(
            TextForBots.slack(text, ids: ["bea": "U1"])
                == "<@U1>. @cy a@bea &lt;b&gt; &amp; `@bea` https://e.org/@bea "
                + "<https://e.org/?a%7Cb&amp;c|[x] &lt;y&gt;> [z](z)")
    }

    @Test("bots get a bare address in angles, without the signs around it")
    func addressesForBots() {
        let text =
            "(https://e.org/a_(b)), _http://e.org/c_ `https://e.org` https:// https://e.org/|_"
        #expect(
            TextForBots.slack(text, ids: [:], marksAddresses: true)
                == "(<https://e.org/a_(b)>), _<http://e.org/c>_ `https://e.org` https:// "
                + "<https://e.org/%7C_>")
    }

    @Test("every name of an emoji leads back to it")
    func emoji() {
        let names = [
            "tada", "+1::skin-tone-3", "-1", "heart", "flag-se", "de", "one", "thinking_face",
        ]
        for name in names + ["man-shrugging::skin-tone-6", "point_up::skin-tone-2"] {
            #expect(Emoji.named(name).flatMap(Emoji.name) == name)
        }
        #expect(Emoji.name(of: "❤") == "heart" && Emoji.name(of: "a") == nil)
        let all = (0x2000...0x1FAFF as ClosedRange<UInt32>).compactMap(Unicode.Scalar.init)
            .filter(\.properties.isEmoji).map { Emoji.qualified(String($0)) }
        #expect(all.filter { Emoji.name(of: $0).flatMap(Emoji.named) != $0 } == [])
    }
}

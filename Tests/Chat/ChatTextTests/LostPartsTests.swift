import ChatText
import Testing

/// Whatever Slack would show of a program's message leaves a name, a text or a link.
@Suite struct LostPartsTests {
    private func message(_ body: String) -> ProgramMessage {
        ProgramMessage(slack: JSON(Array(body.utf8)))
    }

    @Test(
        "a bare @channel calls all where Slack looks for names",
        arguments: [
            #"{"link_names": "1", "text": "@channel down"}"#,
            #"{"parse": "full", "text": "_@here_"}"#,
            #"{"link_names": true, "attachments": [{"fields": [{"value": "@everyone."}]}]}"#,
            #"{"blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": "@here"}}]}"#,
        ])
    func linkNames(body: String) {
        #expect(message(body).mentionsEverybody && message(body).shown.contains("@everybody"))
    }

    @Test(
        "and nowhere else",
        arguments: [
            #"{"text": "@channel"}"#, #"{"link_names": 0, "text": "@here"}"#,
            #"{"link_names": 1, "text": "`@here` a@here.org @hereford"}"#,
            #"{"blocks": [{"type": "section", "text": {"verbatim": true, "text": "@here"}}]}"#,
        ])
    func noLinkNames(body: String) { #expect(!message(body).mentionsEverybody) }

    @Test("groups, teams and dates without a label keep a name")
    func references() {
        let message = ProgramMessage(
            "<#C1> <#general> <!subteam^S1> <!date^1709287200^on {date_short} at {time}>")
        #expect(message.groups == ["C1", "general"])
        #expect(
            message.text(names: [:], groups: ["C1": "ops"], bytesMax: 99)
                == "#ops #general @S1 on 2024-03-01 at 10:00:00 UTC")
    }

    @Test("a mention does not run into its neighbours")
    func neighbours() {
        let text = ProgramMessage("<@a><@b> x<@a>y").shown
        #expect(
            ShownText(text).blocks.map(\.parts) == [
                [.name("@a"), .text(" "), .name("@b"), .text(" x"), .name("@a"), .text("y")]
            ])
    }

    @Test("bots get no word joiners")
    func forBots() {
        let text = "a\u{2060}@bo\u{2060}~https://e.org\u{2060}~ \u{2060}\\*"
        #expect(
            TextForBots.slack(text, ids: ["bo": "U1"], marksAddresses: true)
                == "a<@U1>~<https://e.org>~ *")
    }

    @Test("pictures, videos and lists that come as text are kept")
    func parts() {
        let body = #"""
            {"blocks": [{"type": "section", "text": {"text": "a"},
              "accessory": {"type": "image", "image_url": "https://e.org/1", "alt_text": "b"}},
             {"type": "context", "elements": [{"image_url": "https://e.org/2", "alt_text": "c"}]},
             {"type": "video", "title": {"text": "d"}, "video_url": "https://e.org/3"}],
             "attachments": "[{\"text\": \"e\", \"thumb_url\": \"https://e.org/4\"}]"}
            """#
        #expect(
            posted(body) == """
                a
                [b](https://e.org/1)
                [c](https://e.org/2)
                [d](https://e.org/3)
                e
                https://e.org/4
                """)
    }

    @Test(
        "forms, colour codes and plain text are read as they are meant",
        arguments: [
            ("text=disk+is+full", "disk is full"), ("text=C++ is 95% full", "C++ is 95% full"),
            ("text=a & more", "<its form has a stray &; write it as %26>"),
            ("text=C++ failed&username=ci", "C++ failed"), ("payload=hello", "payload=hello"),
            (#"payload={"text":"a?b=1&c=2"}"#, "<its form has a stray &; write it as %26>"),
            ("channel=%23a&link_names=1&text=%40here+Z%C3%A4hler", "@everybody Zähler"),
            ("level=warn msg=a&text=b", "level=warn msg=a&text=b"),
            ("\u{1B}[1;31mFAIL\u{1B}(B\u{1B}[m [0m", "FAIL [0m"),
            (#"{"text": "\u001b[31mFAIL\u001b[0m\u001b"}"#, "FAIL"),
            (
                #"{"blocks": [{"text": {"type": "plain_text", "text": "rm *tmp*"}}]}"#,
                #"rm \*tmp\*"#
            ),
        ])
    func bodies(body: String, wanted: String) { #expect(posted(body) == wanted) }

    @Test("a body is read in the charset that it names or as UTF-8, and nothing is guessed")
    func encodings() {
        func text(_ word: [UInt8], charset: String?) -> String? {
            let body = WebhookBody(
                Array(#"{"text": ""#.utf8) + word + Array(#""}"#.utf8),
                type: charset.map { "application/json; charset=\($0)" }, gitHubEvent: nil,
                sentryResource: nil)
            return if case .message(let message) = body { message.shown } else { nil }
        }
        let latin: [UInt8] = [0x5A, 0xE4, 0x68, 0x80]
        #expect(text(latin, charset: "ISO-8859-1") == "Zäh€" && text(latin, charset: nil) == nil)
        #expect(text([0xCF, 0xF0, 0xE8], charset: "windows-1251") == "При")
        #expect(text(Array("Zäh".utf8), charset: "UTF8") == "Zäh")
        #expect(text(Array("Zäh".utf8), charset: "iso-8859-1") == nil)
        #expect(
            text(Array("hi".utf8), charset: "koi8-r") == "hi"
                && text(latin, charset: "cp1252") == "Zäh€")
        // In Latin-1, "ß«" happens to be valid UTF-8.
        #expect(text([0x47, 0x72, 0xFC, 0xDF, 0xAB], charset: nil) == nil)
        #expect(text(latin, charset: "koi8-r") == nil)
    }
}

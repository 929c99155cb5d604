import ChatImport
import Testing

@Suite struct ThreadTests {
    @Test("a missing file keeps its replies, its pin and its reactions, and is else left out")
    func missingFiles() throws {
        let fields = [
            "", #""isPinned": true,"#,
            #""reactions": [{"emoji": {"name": "🎉"}, "users": [{"id": "8"}]}],"#,
            "", #""reference": {"messageId": "3"},"#,
            #""content": "re", "reference": {"messageId": "4"},"#,
        ]
        let messages = fields.enumerated().map { number, fields in
            #"""
            {\#(fields) "id": "\#(number)", "timestamp": "2024-03-15T12:00:00Z",
             "author": {"id": "7"}, "attachments": [{"url": "x", "fileName": "\#(number).png"}]}
            """#
        }
        let chat = try Imported(
            #"{"guild": {}, "channel": {}, "messages": [\#(messages.joined(separator: ","))]}"#)
        #expect(chat.texts == ["1.png", "2.png", "3.png", "4.png", "re"])
        #expect(
            chat.messages[0].isPinned && chat.messages[1].reactions.map(\.by) == [["discord:8"]])
        #expect(chat.reasons == Array(repeating: "file was not in the export", count: 6))
    }

    @Test("Mattermost's replies share a key, whatever becomes of their first post")
    func mattermost() throws {
        func thread(_ time: Int, _ fields: String) -> String {
            let replies = (1...2).map {
                #"{"user": "a", "message": "r", "create_at": \#(time + $0)}"#
            }
            return
                #"{"type": "post", "post": {"team": "t", "channel": "c", "user": "a", \#(fields), "#
                + #""create_at": \#(time), "replies": [\#(replies.joined(separator: ","))]}}"#
        }
        let lines = [
            #"{"type": "version", "version": 1}"#,
            thread(10, #""attachments": [{"path": "x/a.png"}]"#),
            thread(20, #""type": "custom_calls""#), thread(30, #""type": "custom_calls""#),
        ]
        let chat = try Imported(lines.joined(separator: "\n"))
        #expect(chat.texts == ["a.png"] + Array(repeating: "r", count: 6))
        let targets = chat.messages.dropFirst().compactMap(\.replyTo)
        #expect(targets.count == 6 && targets[0] == chat.messages[0].key && Set(targets).count == 3)
    }
}

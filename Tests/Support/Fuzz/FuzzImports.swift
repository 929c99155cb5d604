import Archive
import ChatImport
import Foundation
import TestSupport

/// Archives, and the exports of other chat programs.
package enum FuzzImports {
    /// Every entry yields the size that it states, or an error.
    package static func archive(_ input: [UInt8]) -> FuzzTarget.Outcome {
        do {
            let archive = try ZipArchive(MemoryFile("fuzz.zip", input))
            for entry in archive.entries {
                let reader = try archive.open(entry)
                var count: UInt64 = 0
                while let piece = try reader.next() { count += UInt64(piece.count) }
                precondition(count == entry.size, "an entry has the size that it states")
            }
            return .accepted
        } catch {
            precondition(error is ZipError, "a file in memory does not fail")
            return .refused
        }
    }

    /// Whatever is read keeps the promises of `Export.read`. An input that begins with a zero is a
    /// day of a Slack channel; it is put into a sound archive.
    package static func export(_ input: [UInt8]) -> FuzzTarget.Outcome {
        let bytes = input.first == 0 ? slack(day: Array(input.dropFirst())) : input
        do {
            let zone = TimeZone(identifier: "Europe/Berlin") ?? .gmt
            let export = try Export(file: MemoryFile("fuzz", bytes), timeZone: zone)
            var promises = Promises(isSorted: ![.whatsApp, .telegram].contains(export.program))
            try export.read { promises.check($0) }
            return promises.keys.isEmpty ? .refused : .accepted
        } catch {
            precondition(error is ImportError, "errors are for people")
            return .refused
        }
    }

    private struct Promises {
        let isSorted: Bool
        var people: Set<String> = []
        var members: Set<String> = []
        var isDirect = false
        var gone: Set<String> = []
        var keys: Set<String> = []
        var atMs: UInt64 = 0

        mutating func check(_ item: Item) {
            switch item {
            case .omitted: break
            case .person(let person):
                precondition(people.insert(person.key).inserted, "a person comes once")
                precondition(!person.name.isEmpty, "a person has a name")
            case .conversation(let conversation):
                (members, isDirect) = (Set(conversation.members), conversation.isDirect)
                (gone, keys, atMs) = ([], [], 0)
                precondition(members.isSubset(of: people), "members are announced")
                precondition(!isDirect || members.count <= 2, "direct means one or two")
            case .message(let message):
                let involved = [message.author] + message.reactions.flatMap(\.by)
                precondition(people.isSuperset(of: involved), "authors are announced")
                // A bot may write in a private chat.
                precondition(isDirect || members.contains(message.author), "only members write")
                precondition(!gone.contains(message.author), "a farewell is the last message")
                if message.isFarewell { gone.insert(message.author) }
                precondition(people.isSuperset(of: message.mentions), "mentions are announced")
                let renamed = message.text { _ in "\u{1}" }.utf8
                precondition(
                    zip(renamed, renamed.dropFirst()).allSatisfy { $1 != 1 || $0 == 0x40 },
                    "a mention begins behind its @")
                precondition(message.replyTo != message.key, "nothing answers itself")
                precondition(keys.insert(message.key).inserted, "keys are unique")
                precondition(!isSorted || message.atMs >= atMs, "the oldest comes first")
                precondition(!message.text.isEmpty || !message.files.isEmpty, "nothing is empty")
                atMs = message.atMs
            }
        }
    }

    private static func slack(day: [UInt8]) -> [UInt8] {
        var stream = ZipStream()
        let channels = Array(#"[{"id":"C1","name":"a","members":["U1"]}]"#.utf8)
        let users = Array(#"[{"id":"U1"}]"#.utf8)
        let files = [
            ("channels.json", channels), ("users.json", users), ("a/2024-03-15.json", day),
        ]
        return files.flatMap { name, bytes in
            stream.begin(name: name, atMs: 0) + stream.add(bytes) + stream.end()
        } + stream.finish()
    }

    /// A stored archive, and a deflated one from Python's zipfile.
    package static let archiveSeeds = [
        slack(day: Array("[]".utf8)),
        Array(
            Data(
                base64Encoded: """
                    UEsDBBQAAAAIAKQbml1l3JRKGgAAADQIAAABAAAAYctNTC/ITFXIHaVGqVFqlBqlRqlRapTCRwEA
                    UEsBAhQDFAAAAAgApBuaXWXclEoaAAAANAgAAAEAAAAAAAAAAAAAAIABAAAAAGFQSwUGAAAAAAEA
                    AQAvAAAAOQAAAAAA
                    """, options: .ignoreUnknownCharacters) ?? Data()),
    ]

    /// One export of each program.
    package static let exportSeeds: [[UInt8]] = texts.map { Array($0.utf8) }

    private static let texts = [
        """
        31.03.24, 02:30 - Ann: a 🐦\nb <This message was edited>
        27.10.24, 02:10 - +1 555 0100123: IMG-20241027-WA0001.jpg (file attached)\n@15550100123
        27.10.24, 02:11 - Ann left
        """,
        """
        [٣/١٥/٢٤, ٧:٠٠:٠٥ م] Bo: \u{200E}image omitted\r
        [3/16/24, 12:00:00\u{202F}AM] ~ Cy: @\u{2068}Bo\u{2069} \u{200E}<attached: 00000001-a.pdf>
        """,
        """
        [3/14/R6, 15:05:00] Hut: \u{200F}Ann created group “Hut”
        [3/14/6 R, 15:04:00] ~: \u{200F}התמונה הושמטה
        [3/14/R6, 15:03:00] Bo 6": \u{200F}pasted \u{200F}<ההודעה נערכה>
        [3/14/R6, 15:06:00] Bo added you to a group in the community: Alps
        """,
        "\0" + #"""
            [{"user":"U1","ts":"1710500400.1","text":"a","blocks":[{"type":"rich_text","elements":[
            {"type":"rich_text_list","style":"ordered","indent":1,"offset":2,"elements":[
            {"elements":[{"type":"text","text":"b","style":{"bold":true}},
            {"type":"user","user_id":"U2"},{"type":"link","url":"c"}]}]}]}]}]
            """#,
        #"""
        {"chats":{"list":[{"name":"A","type":"personal_chat","id":2,"messages":[
        {"id":1,"type":"message","date":"2024-03-15T12:00:00","from":"B","from_id":"user1",
        "text":["\x0B",{"type":"bold","text":"b\nc"},{"type":"mention_name",\#
        "text":"d","user_id":2}],
        "reactions":[{"emoji":"❤","count":2,"recent":[{"from_id":"user2"}]}]},
        {"id":2,"date_unixtime":"1710500400","from_id":2,"text":"\ud83d",\#
        "reply_to_message_id":1}]}]}}
        """#,
        "\0" + #"""
            [{"user":"U1","ts":"1710500400.1",\#
            "text":"<@U2> <a|b> &lt; :+1::skin-tone-2: :flag-de:"},
            {"bot_id":"B","ts":"1710500401.2","thread_ts":"1710500400.1",\#
            "attachments":[{"text":"c"}],
            "reactions":[{"name":"tada","users":["U3"]}],"files":[{"id":"F","name":"../x"}]}]
            """#,
        #"""
        {"type":"version","version":1}
        {"type":"user","user":{"username":"a","teams":[{"name":"t","channels":[{"name":"c"}]}]}}
        {"type":"post","post":{"team":"t","channel":"c","user":"b",\#
        "create_at":9,"message":"*x* @a."}}
        {"type":"direct_post","direct_post":{"channel_members":["a","b"],"replies":[\#
        {"user":"a","create_at":7,"message":"# [y](https://e.org)"}]}}
        """#,
        #"""
        {"guild":{},"channel":{"id":"1","type":"DirectTextChat"},"messages":[
        {"id":"2","timestamp":"2024-03-15T20:00:00.5+09:00","content":"@b <@3> <:c:4>",
        "author":{"id":"3","name":"a"},"mentions":[{"id":"5","name":"b"}]}]}
        """#,
    ]
}

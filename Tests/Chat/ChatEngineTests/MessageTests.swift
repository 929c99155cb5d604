import ChatEngine
import ChatModel
import Testing

@Suite struct MessageTests {
    let users = Make.users(4)

    private func author(_ index: Int, _ cid: UInt64) -> Author {
        Author(user: users[index], cid: Make.cid(cid))
    }

    @Test("Messages take dense seqs and m counts them alone")
    func dense() throws {
        var world = World()
        let group = try world.group(Array(users[..<3]))
        for number in 1...5 {
            let sent = try world.send("hello \(number)", by: users[0], to: group)
            #expect(sent.seq == UInt64(3 + number) && sent.m == UInt64(number))
        }
        let page = try #require(try world.ask.page(of: group, asker: users[1]))
        #expect(page.entries.map(\.seq) == Array(1...8))
        #expect(page.entries.map(\.m) == [0, 0, 0, 1, 2, 3, 4, 5])
    }

    @Test("A first send to a user opens the direct conversation, which begins with the message")
    func opens() throws {
        var world = World()
        let conversation = Make.conversation(9)
        let content = MessageContent(text: "hi")
        let command = Command.message(
            in: conversation, peer: users[1], by: author(0, 1), .send(content))
        guard case .sent(let sent) = try world.run(command) else { throw Stop() }
        #expect(sent.seq == 1 && sent.m == 1)
        #expect(world.told.map(\.audience) == [[users[0], users[1]].sorted()])
        let view = try #require(try world.ask.conversation(conversation, asker: users[1]))
        #expect(view.kind == .direct && view.memberCount == 2 && view.state.unread == 1)
        #expect(view.members.map(\.user) == [users[0], users[1]].sorted())
    }

    @Test("Notes to oneself are a direct conversation of one, and never unread")
    func notes() throws {
        var world = World()
        let notes = Make.conversation(8)
        for text in ["milk", "eggs"] {
            world.nowMs += 1
            let note = Command.message(
                in: notes, peer: users[0], by: author(0, world.nowMs),
                .send(MessageContent(text: text)))
            #expect(try world.run(note).code == nil)
            #expect(world.told.map(\.audience) == [[users[0]]])
        }
        let view = try #require(try world.ask.conversation(notes, asker: users[0]))
        #expect(view.kind == .direct && view.memberCount == 1 && view.state.unread == 0)
        #expect(view.state.marks.isEmpty)
        #expect(try world.ask.conversation(notes, asker: users[1]) == nil)
        var old = World()
        old.level = .first
        let early = Command.conversation(
            .createDirect(conversation: notes, by: users[0], peer: users[0]))
        #expect(try old.run(early).code == .invalidArgument, "as the first release had it")
    }

    @Test("A repeat answers the same seq and says so; other content under the cid is a conflict")
    func dedup() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let first = try world.send("once", by: users[0], to: group, cid: 5)
        let again = try world.send("once", by: users[0], to: group, cid: 5)
        #expect(again.isDuplicate && !first.isDuplicate)
        #expect(again.seq == first.seq && again.atMs == first.atMs && again.m == first.m)
        #expect(world.events.isEmpty)
        let other = try world.run(
            .message(in: group, peer: nil, by: author(0, 5), .send(MessageContent(text: "twice"))))
        #expect(other.code == .conflict)
        let sameFromOther = try world.send("twice", by: users[1], to: group, cid: 5)
        #expect(!sameFromOther.isDuplicate && sameFromOther.seq == first.seq + 1)
    }

    @Test("A repeat is known before membership and limits count, as long as sends are remembered")
    func dedupFirst() throws {
        var world = World { $0.dedupMs = 600_000 }
        let group = try world.group(Array(users[..<2]))
        let sent = try world.send("bye", by: users[1], to: group, cid: 5)
        try world.run(
            .conversation(
                .changeMembers(conversation: group, by: users[1], users: [users[1]], role: nil)))
        #expect(try world.send("bye", by: users[1], to: group, cid: 5).seq == sent.seq)
        let command = Command.message(
            in: group, peer: nil, by: author(1, 5), .send(MessageContent(text: "bye")))
        world.nowMs = sent.atMs + world.limits.dedupMs - 1
        guard case .sent(let late) = try world.run(command) else { throw Stop() }
        #expect(late.isDuplicate)
        world.nowMs += 1
        #expect(try world.run(command).code == .notFound)
    }

    @Test("A repeat inside one batch is known as well")
    func dedupInBatch() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let command = Command.message(
            in: group, peer: nil, by: author(0, 5), .send(MessageContent(text: "x")))
        let results = try world.run([command, command])
        guard case .sent(let first) = results[0], case .sent(let second) = results[1] else {
            throw Stop()
        }
        #expect(first.seq == second.seq && second.isDuplicate)
    }

    @Test("Strangers find nothing to send to, edit, erase or mark")
    func strangers() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        try world.send("secret", by: users[0], to: group)
        let content = MessageContent(text: "let me in")
        let before = world.rows
        let commands: [Command] = [
            .message(in: group, peer: nil, by: author(3, 1), .send(content)),
            .message(in: group, peer: users[0], by: author(3, 2), .send(content)),
            .message(in: group, peer: nil, by: author(3, 3), .edit(3, content)),
            .message(in: group, peer: nil, by: author(3, 4), .erase(3)),
            .mark(conversation: group, user: users[3], delivered: 1, read: 1),
            .conversation(.setTitle(conversation: group, by: users[3], title: "mine")),
            .conversation(
                .changeMembers(
                    conversation: group, by: users[3], users: [users[3]], role: .member)),
            .conversation(.createDirect(conversation: group, by: users[3], peer: users[0])),
            .message(in: Make.conversation(77), peer: nil, by: author(0, 9), .send(content)),
        ]
        for command in commands { #expect(try world.run(command).code == .notFound) }
        #expect(world.rows == before)
        #expect(try world.ask.page(of: group, asker: users[3]) == nil)
        #expect(try world.ask.conversation(group, asker: users[3]) == nil)
        #expect(try world.ask.members(of: group, asker: users[3]) == nil)
    }

    @Test("Limits refuse what is too much, and an empty text without media")
    func limits() throws {
        var world = World { limits in
            limits.textBytes = 8
            limits.mentionsPerMessage = 1
            limits.mediaPerMessage = 1
        }
        let group = try world.group(Array(users[..<2]))
        let item = MediaReference(blob: Make.blob(1), name: "a.png")
        let rows: [(MessageContent, ErrorCode?)] = [
            (MessageContent(text: "12345678"), nil),
            (MessageContent(text: "123456789"), .tooLarge),
            (MessageContent(text: ""), .invalidArgument),
            (MessageContent(text: "", media: [item]), nil),
            (MessageContent(text: "", media: [item, item]), .invalidArgument),
            (MessageContent(text: "x", mentions: users), .invalidArgument),
            (MessageContent(text: "x", replyTo: 0), .invalidArgument),
            (MessageContent(text: "x", replyTo: 99), .invalidArgument),
            (MessageContent(text: "x", replyTo: 3), nil),
        ]
        for (index, (content, code)) in rows.enumerated() {
            let command = Command.message(
                in: group, peer: nil, by: author(0, UInt64(index)), .send(content))
            #expect(try world.run(command).code == code, "row \(index)")
        }
    }

    @Test(
        "From level 3 on, only messages are answered", arguments: [ShardLevel.second, .third])
    func replyToMembership(level: ShardLevel) throws {
        var world = World()
        world.level = level
        let group = try world.group(Array(users[..<2]))
        let reply = MessageContent(text: "welcome", replyTo: 2)
        let result = try world.run(.message(in: group, peer: nil, by: author(0, 1), .send(reply)))
        #expect(result.code == (level == .third ? .invalidArgument : nil))
    }

    @Test("An edit rewrites the message, stands in the log, and moves the revision")
    func edit() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let item = MediaReference(blob: Make.blob(1), name: "a.png", type: "image/png", size: 4)
        let sent = try world.send("hello", by: users[0], to: group, media: [item])
        let command = Command.message(
            in: group, peer: nil, by: author(0, 50), .edit(sent.seq, MessageContent(text: "hallo")))
        guard case .sent(let edit) = try world.run(command) else { throw Stop() }
        #expect(edit.seq == sent.seq + 1 && edit.m == sent.m)
        guard case .sent(let repeated) = try world.run(command) else { throw Stop() }
        #expect(repeated.isDuplicate && repeated.seq == edit.seq)
        let page = try #require(try world.ask.page(of: group, asker: users[1], limit: 2))
        guard case .message(let message) = page.entries[0].body,
            case .edit(let target, let content) = page.entries[1].body
        else { throw Stop() }
        #expect(message.content.text == "hallo" && message.revision == edit.seq)
        #expect(message.editedAtMs == edit.atMs && message.content.media == [item])
        #expect(target == sent.seq && content.text == "hallo" && content.media == [item])
        let bare = Command.message(
            in: group, peer: nil, by: author(0, 51), .edit(sent.seq, MessageContent(text: "")))
        #expect(try world.run(bare).code == nil, "what is left is the picture")
        #expect(try world.text(group, sent.seq, asker: users[1]) == "")
    }

    @Test("Only the sender edits, only messages, only what is there")
    func editRefusals() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let sent = try world.send("hello", by: users[0], to: group)
        let content = MessageContent(text: "x")
        func edit(_ index: Int, _ target: EntrySequence, _ cid: UInt64) -> Command {
            .message(in: group, peer: nil, by: author(index, cid), .edit(target, content))
        }
        #expect(try world.run(edit(1, sent.seq, 1)).code == .permissionDenied)
        #expect(try world.run(edit(0, 1, 2)).code == .invalidArgument)
        #expect(try world.run(edit(0, sent.seq + 1, 3)).code == .notFound)
        #expect(try world.run(edit(0, 0, 4)).code == .notFound)
        let nothing = Command.message(
            in: group, peer: nil, by: author(0, 8), .edit(sent.seq, MessageContent(text: "")))
        #expect(try world.run(nothing).code == .invalidArgument)
        try world.run(.message(in: group, peer: nil, by: author(0, 5), .erase(sent.seq)))
        #expect(try world.run(edit(0, sent.seq, 6)).code == .gone)
        let erase = Command.message(in: group, peer: nil, by: author(0, 7), .erase(sent.seq))
        #expect(try world.run(erase).code == .gone)
    }

    @Test("Erasing leaves a tombstone that keeps m, and blanks every edit of the message")
    func erase() throws {
        var world = World()
        let group = try world.group(Array(users[..<2]))
        let item = MediaReference(blob: Make.blob(1), name: "secret.png")
        let sent = try world.send("secret one", by: users[0], to: group, media: [item])
        let other = try world.send("other", by: users[0], to: group)
        for (number, text) in ["secret two", "secret three"].enumerated() {
            for (offset, target) in [sent.seq, other.seq].enumerated() {
                let cid = UInt64(100 + number * 2 + offset)
                try world.run(
                    .message(
                        in: group, peer: nil, by: author(0, cid),
                        .edit(target, MessageContent(text: target == sent.seq ? text : "fine"))))
            }
        }
        try world.run(.message(in: group, peer: nil, by: author(0, 7), .erase(sent.seq)))
        let page = try #require(try world.ask.page(of: group, asker: users[1]))
        guard case .message(let message) = page.entries[Int(sent.seq) - 1].body else {
            throw Stop()
        }
        #expect(message.isErased && message.content == MessageContent(text: ""))
        #expect(message.revision == page.entries.last?.seq)
        #expect(page.entries[Int(sent.seq) - 1].m == sent.m)
        let stored = world.rows.keyspaces.flatMap { $0 }.flatMap(\.value)
        let needle = Array("secret".utf8)
        #expect(!stored.indices.contains { stored[$0...].starts(with: needle) })
        #expect(try world.text(group, other.seq, asker: users[1]) == "fine")
        #expect(try !world.ask.blobs.mayAttach(users[1], item.blob))
    }

    @Test("A message is edited so many times and no more, and can still be erased")
    func editsMax() throws {
        var world = World { $0.editsPerMessage = 3 }
        let group = try world.group(Array(users[..<2]))
        let sent = try world.send("secret", by: users[0], to: group)
        let other = try world.send("other", by: users[0], to: group)
        func edit(_ target: EntrySequence, _ cid: UInt64) -> Command {
            .message(
                in: group, peer: nil, by: author(0, cid),
                .edit(target, MessageContent(text: "secret \(cid)")))
        }
        for cid in 1...3 as ClosedRange<UInt64> {
            #expect(try world.run(edit(sent.seq, cid)).code == nil)
        }
        #expect(try world.run(edit(sent.seq, 4)).code == .conflict)
        #expect(try world.run(edit(sent.seq, 3)).code == nil, "a repeat is known first")
        #expect(try world.run(edit(other.seq, 5)).code == nil, "each message counts its own")
        let erase = Command.message(in: group, peer: nil, by: author(0, 7), .erase(sent.seq))
        #expect(try world.run(erase).code == nil)
        #expect(try world.run(edit(sent.seq, 8)).code == .gone)
        for seq in [sent.seq, other.seq + 1, other.seq + 2, other.seq + 3] {
            let page = try world.ask.page(
                of: group, asker: users[1], anchor: .around(seq), limit: 1)
            switch page?.entries.first?.body {
            case .message(let message)?: #expect(message.content.text.isEmpty && message.isErased)
            case .edit(sent.seq, let content)?: #expect(content.text.isEmpty)
            default: Issue.record("entry \(seq)")
            }
        }
    }

    @Test("A question knows a repeat as well as the log does, its media by id and name alone")
    func recall() throws {
        var world = World { $0.dedupMs = 1_000 }
        let group = try world.group(Array(users[..<2]))
        let item = MediaReference(blob: Make.blob(1), name: "a.png", type: "image/png", size: 4)
        let sent = try world.send("x", by: users[0], to: group, cid: 5, media: [item])
        func recall(_ text: String, _ cid: UInt64) throws -> Sent? {
            let bare = MediaReference(blob: Make.blob(1), name: "a.png")
            return try world.ask.recall(
                .send(MessageContent(text: text, media: [bare])), by: author(0, cid), in: group)
        }
        var expected = sent
        expected.isDuplicate = true
        #expect(try recall("x", 6) == nil)
        #expect {
            try recall("y", 5)
        } throws: { ($0 as? ServiceError)?.code == .conflict }
        for (wait, answer) in [(999, expected), (1, nil)] as [(UInt64, Sent?)] {
            world.nowMs += wait
            _ = try world.run([])
            #expect(try recall("x", 5) == answer, "\(wait) ms later")
        }
        let edit = MessageChange.edit(sent.seq, MessageContent(text: "z"))
        for (cid, change) in [(8, edit), (9, .erase(sent.seq))] as [(UInt64, MessageChange)] {
            let command = Command.message(in: group, peer: nil, by: author(0, cid), change)
            guard case .sent(var made) = try world.run(command) else { throw Stop() }
            made.isDuplicate = true
            #expect(try world.ask.recall(change, by: author(0, cid), in: group) == made)
        }
    }

    @Test("Admins erase others' messages in a group; nobody does in a direct conversation")
    func moderators() throws {
        var world = World()
        let group = try world.group(users)
        let direct = try world.direct(users[0], users[1])
        for (cid, (conversation, index, code)) in [
            (group, 1, ErrorCode.permissionDenied), (group, 0, nil),
            (direct, 0, ErrorCode.permissionDenied), (direct, 1, nil),
        ].enumerated() {
            let by = conversation == group ? users[2] : users[1]
            let sent = try world.send("x", by: by, to: conversation)
            let command = Command.message(
                in: conversation, peer: nil, by: author(index, UInt64(cid)), .erase(sent.seq))
            #expect(try world.run(command).code == code)
        }
    }
}

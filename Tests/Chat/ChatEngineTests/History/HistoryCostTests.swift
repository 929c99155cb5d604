import ChatEngine
import ChatModel
import Testing

/// Each test builds a history of some size and one of ten times that size, checks the answers, and
/// compares the rows that are read.
@Suite struct HistoryCostTests {
    private let ann = Make.user(1)
    private let ben = Make.user(2)
    private let cleo = Make.user(3)
    private let dan = Make.user(4)
    private let group = Make.conversation(1)
    private let readAll = MarkChange.conversation(delivered: 0, read: .max)

    private func expectNoGrowth(
        from size: Int, sourceLocation: SourceLocation = #_sourceLocation,
        _ rowsRead: (inout World, Int) throws -> [Int]
    ) throws {
        let counts = try [size, 10 * size].map { size in
            var world = World()
            _ = try world.group([ann, ben, cleo])
            return try rowsRead(&world, size)
        }
        #expect(
            zip(counts[0], counts[1]).allSatisfy { 10 * $1 <= 12 * $0 }, "rows read: \(counts)",
            sourceLocation: sourceLocation)
    }

    /// What a list and a new connection read of the group.
    private func listing(_ world: World, as user: UserID, shows counts: [UInt64]) throws -> Int {
        #expect(try world.counts(of: user, in: group) == counts)
        return try world.rowsRead {
            _ = try $0.conversation(group, asker: user)
            _ = try $0.changed(group, asker: user)
        }
    }

    /// Ann writes so many messages, and Ben answers each in its thread.
    private func threads(_ count: Int, _ world: inout World) throws -> [EntrySequence] {
        let roots = try world.submit(count, in: group) { _ in (ann, .text()) }
        try world.submit(count, in: group) { (ben, .reply(to: roots[$0])) }
        return roots
    }

    @Test func markingOneThreadAmongThoseThatAreRead() throws {
        try expectNoGrowth(from: 300) { world, size in
            let roots = try threads(size, &world)
            try world.run(.mark(conversation: group, user: ann, delivered: 0, read: .max))
            try world.submit(100, in: group) { (ben, .reply(to: roots[$0])) }
            let reads = try [readAll, .thread(roots[0], read: .max, isFollowing: nil)].map {
                try world.rowsRead(marking: $0, by: ann, in: group)
            }
            return reads + [try listing(world, as: ann, shows: [0, 0, 99, 0])]
        }
    }

    @Test func markingAndListingAmongUnreadThreads() throws {
        try expectNoGrowth(from: 300) { world, size in
            let roots = try threads(size, &world)
            let reads = try [readAll, .thread(roots[0], read: .max, isFollowing: nil)].map {
                try world.rowsRead(marking: $0, by: ann, in: group)
            }
            return try reads + [
                listing(world, as: ann, shows: [0, 0, 100, 0]),
                listing(world, as: cleo, shows: [UInt64(size), 0, 0, 0]),
            ]
        }
    }

    /// Ann ignores the first threads. With 100 of them, only her mentions can still be settled.
    @Test("What is left unread makes nothing count that was read since", arguments: [1, 100])
    func leftUnread(count: Int) throws {
        try expectNoGrowth(from: 128) { world, size in
            let roots = try world.submit(count + size, in: group) { _ in (ann, .text()) }
            try world.submit(count, in: group) {
                (ben, .reply(to: roots[$0], naming: $0 == 0 ? [ann] : []))
            }
            for start in stride(from: count, to: roots.count, by: 64) {
                let seqs = try world.submit(64, in: group) {
                    (ben, .reply(to: roots[start + $0], naming: [ann]))
                }
                try world.read(threads: roots[start..<start + 64], by: ann, in: group)
                try world.mark(.conversation(delivered: 0, read: seqs[63]), by: ann, in: group)
            }
            let listed = try listing(world, as: ann, shows: [0, 0, UInt64(count), 1])
            let first = MarkChange.thread(roots[0], read: .max, isFollowing: nil)
            let marked = try world.rowsRead(marking: first, by: ann, in: group)
            #expect(try world.counts(of: ann, in: group) == [0, 0, UInt64(count - 1), 0])
            return count == 1 ? [listed, marked] : [listed]
        }
    }

    @Test func markingBehindManyOwnReplies() throws {
        try expectNoGrowth(from: 300) { world, size in
            let roots = try threads(2, &world)
            try world.read(threads: roots[...], by: ann, in: group)
            try world.submit(size, in: group) { _ in (ann, .reply(to: roots[0])) }
            try world.submit(2, in: group) { (ben, .reply(to: roots[$0])) }
            let reads = try [readAll, .thread(roots[1], read: .max, isFollowing: nil)].map {
                try world.rowsRead(marking: $0, by: ann, in: group)
            }
            #expect(try world.counts(of: ann, in: group) == [0, 0, 1, 0])
            return reads
        }
    }

    @Test func aMarkFarBehindOwnMessages() throws {
        try expectNoGrowth(from: 4_100) { world, size in
            let seqs = try world.submit(size, in: group) { _ in (ben, .text()) }
            try world.write(by: ann, to: group)
            let middle = MarkChange.conversation(delivered: 0, read: seqs[size / 2 - 1])
            let read = try world.rowsRead(marking: middle, by: ann, in: group)
            #expect(try world.counts(of: ann, in: group) == [UInt64(size / 2), 0, 0, 0])
            return [read]
        }
    }

    @Test func repliesThatAreAlsoInTheConversation() throws {
        try expectNoGrowth(from: 1_100) { world, size in
            let root = try world.write(by: ann, to: group)
            try world.submit(size, in: group) { _ in (ben, .reply(to: root, also: true)) }
            return try [
                listing(world, as: ann, shows: [0, 0, 100, 0]),
                listing(world, as: cleo, shows: [UInt64(size + 1), 0, 0, 0]),
                world.rowsRead {
                    let threads = try $0.threads.threads(of: [root], in: group, asker: cleo)
                    #expect(threads.map(\.unread) == [0])
                },
            ]
        }
    }

    @Test("Mentions in one place hide none in the other", arguments: [false, true])
    func mentions(areHidden: Bool) throws {
        try expectNoGrowth(from: 300) { world, size in
            let root = try world.write(by: ann, to: group)
            let kinds: [MessageChange] = [.text(naming: [cleo]), .reply(to: root, naming: [cleo])]
            let seqs = try world.submit(size + 1, in: group) {
                (ben, kinds[($0 < size) == areHidden ? 1 : 0])
            }
            #expect(try world.ask.changed(group, asker: cleo)?.unreadMentions == 100)
            let counts: [UInt64] = areHidden ? [2, 1, 100, 100] : [UInt64(size + 1), 100, 1, 1]
            return try [
                listing(world, as: cleo, shows: counts),
                world.rowsRead {
                    let page = try $0.mentions.mentions(
                        in: group, asker: cleo, anchor: .newest, limit: 30, areUnread: true)
                    #expect(page?.unread == Array(seqs.suffix(30)))
                    let threads = try $0.threads.threads(of: [root], in: group, asker: cleo)
                    #expect(threads.map(\.unreadMentions) == [areHidden ? 100 : 1])
                },
            ]
        }
    }

    @Test func erasedMessages() throws {
        try expectNoGrowth(from: 600) { world, size in
            let kept = try world.write(by: ben, to: group)
            let seqs = try world.submit(size, in: group) { ($0 % 2 == 0 ? ben : cleo, .text()) }
            try world.submit(size, in: group) { (ann, .erase(seqs[$0])) }
            try world.write(by: cleo, to: group)
            #expect(try world.text(group, kept, asker: ann) == "hello")
            return try [
                listing(world, as: ann, shows: [2, 0, 0, 0]),
                listing(world, as: cleo, shows: [1, 0, 0, 0]),
            ]
        }
    }

    @Test("A thread's page for somebody who came after its first reply, or in its middle")
    func latecomer() throws {
        try expectNoGrowth(from: 300) { world, size in
            let root = try world.write(by: ann, to: group)
            let late = Make.user(5)
            for (user, count) in [(dan, 1), (late, size)] {
                try world.submit(count, in: group) { _ in (ben, .reply(to: root)) }
                try world.run(
                    .conversation(
                        .changeMembers(conversation: group, by: ann, users: [user], role: .member)))
            }
            try world.submit(size, in: group) { _ in (ben, .reply(to: root)) }
            return try [(dan, 2 * size), (late, 100)].map { user, count in
                try world.rowsRead {
                    let page = try $0.threads.thread(root, in: group, asker: user)
                    #expect(page?.entries.count == 50)
                    #expect(page?.threads.map(\.replyCount) == [UInt64(count)])
                }
            }
        }
    }

    @Test("Changes bury neither a page nor a preview", arguments: [false, true])
    func buried(hasReplies: Bool) throws {
        try expectNoGrowth(from: 600) { world, size in
            let seqs = try world.submit(300, in: group) { _ in (ben, .text()) }
            let (newest, better) = (seqs[299], MessageContent(text: "better"))
            try world.submit(size, in: group) { number in
                let (round, kind) = number.quotientAndRemainder(dividingBy: 5)
                return switch kind {
                case 0: (ben, .edit(seqs[299 - round % 2], better))
                case 1: (ben, hasReplies ? .reply(to: newest) : .edit(seqs[round % 2], better))
                default: (cleo, .toggle(newest, 3 * round + kind))
                }
            }
            let pin = try world.submit(1, in: group) { _ in
                (ann, .annotate(newest, .pin(isRemoved: false)))
            }
            try world.submit(size + 1, in: group) { (ann, .toggle(newest, $0)) }
            let filter = EntryFilter(hasReplies: false, hasChanges: false)
            let page = try world.rowsRead {
                let found = try $0.page(of: group, asker: ann, filter: filter)
                let page = try #require(found)
                #expect(page.entries.map(\.seq) == seqs.suffix(49) + pin)
                let message = try #require(page.entries[48].livingMessage)
                #expect(message.content.text == "better")
                #expect(message.reactions.map(\.isMine) == [true])
            }
            // A bisection finds the message, so ten times the entries take seven more steps.
            let preview = try world.rowsRead {
                let state = try $0.changed(group, asker: ben)
                #expect(state?.lastMessage?.seq == newest)
            }
            #expect(preview < 100)
            return [page]
        }
    }
}

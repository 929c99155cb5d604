import ChatEngine
import ChatModel
import Testing

@Suite struct ThreadListTests {
    private let ann = Make.user(1)
    private let ben = Make.user(2)
    private let cleo = Make.user(3)
    private let dan = Make.user(4)
    private let group = Make.conversation(1)

    /// Ann writes so many messages, and Ben answers each in its thread, the oldest last.
    private func world(threads count: Int, level: ShardLevel = .newest) throws -> (
        World, roots: [EntrySequence]
    ) {
        var world = World()
        world.level = level
        _ = try world.group([ann, ben, cleo])
        let roots = try world.submit(count, in: group) { _ in (ann, .text()) }
        try world.submit(count, in: group) { (ben, .reply(to: roots[count - 1 - $0])) }
        world.level = .newest
        return (world, roots)
    }

    private func listed(_ world: World, for user: UserID, limit: Int, areFollowed: Bool = false)
        throws -> [EntrySequence]
    {
        var (roots, before): ([EntrySequence], EntrySequence?) = ([], nil)
        while let page = try world.ask.threads.list(
            in: group, asker: user, before: before, limit: limit, areFollowed: areFollowed)
        {
            #expect(page.threads.count <= limit)
            roots += page.threads.map(\.root)
            guard page.hasMoreBefore else { break }
            before = try #require(page.covered).lowerBound
        }
        return roots
    }

    @Test("Threads are listed by their newest reply", arguments: [ShardLevel.previous, .newest])
    func order(level: ShardLevel) throws {
        var (world, roots) = try world(threads: 7, level: level)
        let reply = try world.reply(to: roots[4], by: cleo, in: group)
        roots.insert(roots.remove(at: 4), at: 0)
        for limit in [1, 3, 7, 8] { #expect(try listed(world, for: cleo, limit: limit) == roots) }
        #expect(try listed(world, for: ann, limit: 2, areFollowed: true) == roots)
        #expect(try listed(world, for: cleo, limit: 2, areFollowed: true) == [roots[0]])
        let page = try #require(try world.ask.threads.list(in: group, asker: ann, limit: 1))
        #expect(page.entries.map(\.seq) == [roots[0], reply] && page.threads.map(\.unread) == [2])
    }

    @Test func nobodyLearnsOfThreadsOutOfTheirSight() throws {
        var (world, roots) = try world(threads: 3)
        #expect(try world.ask.threads.list(in: group, asker: dan) == nil)
        for (user, role) in [(dan, Role.member), (cleo, nil)] {
            try world.run(
                .conversation(
                    .changeMembers(conversation: group, by: ann, users: [user], role: role)))
        }
        let reply = try world.reply(to: roots[1], by: ben, in: group)
        let page = try #require(try world.ask.threads.list(in: group, asker: dan))
        #expect(page.threads.map(\.root) == [roots[1]] && page.entries.map(\.seq) == [reply])
        #expect(try listed(world, for: cleo, limit: 5) == [])
    }

    @Test func manyFollowedThreadsAreFoundBehindManyOthers() throws {
        var (world, roots) = try world(threads: 1_500)
        try world.submit(300, in: group) { (cleo, .reply(to: roots[$0])) }
        try world.submit(1_200, in: group) { (ben, .reply(to: roots[300 + $0])) }
        #expect(
            try listed(world, for: cleo, limit: 70, areFollowed: true) == roots[..<300].reversed())
    }

    @Test func aListOfTenThousandThreadsCostsAtMostTwiceThatOfAHundred() throws {
        let costs = try [100, 10_000].map { count in
            var (world, roots) = try world(threads: count)
            let middle = roots[count - 1] + UInt64(count / 2)
            try world.mark(.thread(roots[0], read: 0, isFollowing: true), by: cleo, in: group)
            let questions: [(UserID, before: EntrySequence?, areFollowed: Bool, found: Int)] = [
                (ann, nil, false, 30), (cleo, nil, false, 30), (cleo, middle, false, 30),
                (ann, nil, true, 30), (cleo, nil, true, 1),
            ]
            return try questions.map { user, before, areFollowed, found in
                try world.rowsRead {
                    let page = try $0.threads.list(
                        in: group, asker: user, before: before, limit: 30, areFollowed: areFollowed)
                    #expect(page?.threads.count == found)
                }
            }
        }
        #expect(zip(costs[0], costs[1]).allSatisfy { $1 <= 2 * $0 }, "rows read: \(costs)")
    }

    @Test func aHiddenReplyLeavesTheShownTime() throws {
        var (world, roots) = try world(threads: 1)
        func shownAtMs(for user: UserID) throws -> Milliseconds? {
            try world.ask.conversation(group, asker: user)?.shownAtMs
        }
        let sent = try world.send("x", by: ann, to: group)
        #expect(try shownAtMs(for: cleo) == nil)
        world.nowMs += 1_000
        let joinedMs = world.nowMs
        try world.run(
            .conversation(.changeMembers(conversation: group, by: ann, users: [dan], role: .member))
        )
        world.nowMs += 1_000
        try world.reply(to: roots[0], by: ben, in: group)
        try world.submit(1, in: group) { _ in (ben, .toggle(sent.seq, 0)) }
        #expect(try shownAtMs(for: cleo) == sent.atMs && shownAtMs(for: dan) == joinedMs)
        try world.reply(to: roots[0], by: ben, in: group, also: true)
        #expect(try shownAtMs(for: cleo) == nil)
    }
}

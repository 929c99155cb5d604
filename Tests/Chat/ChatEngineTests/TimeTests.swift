import ChatModel
import Testing

@testable import ChatEngine

/// What a wrong clock does, and that it is over with it.
@Suite struct TimeTests {
    private static let hour: Milliseconds = 3_600_000
    private let users = Make.users(3)

    private func stamp(_ world: World) throws -> StampRow {
        try #require(try world.rows.row(.meta, KeySchema.stamp(shard: 3), StampRow.self))
    }

    @Test(
        "People see the time again as soon as the clock is right",
        arguments: [3, 24, 2 * 8_766, -3, -24, -8_766])
    func shown(hours: Int64) throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        let right = world.nowMs
        world.nowMs = Milliseconds(Int64(right) + hours * Int64(Self.hour))
        let wrong = try world.send("x", by: users[0], to: group)
        #expect(wrong.atMs == world.nowMs)
        world.nowMs = right + 60_000
        let after = try world.send("y", by: users[0], to: group)
        #expect(after.atMs == world.nowMs && after.seq == wrong.seq + 1)
        // What is dated ahead was written before the clock was put right.
        let page = try #require(try world.ask.page(of: group, asker: users[1]))
        #expect(page.entries.allSatisfy { $0.atMs <= world.nowMs })
        #expect(try world.ask.conversation(group, asker: users[1])?.lastAtMs == after.atMs)
        // When that date comes, nothing changes.
        let shown = page.entries.map(\.atMs)
        for _ in 0..<max(0, min(hours, 30) * 3) {
            world.nowMs += Self.hour / 3
            _ = try world.run([])
        }
        #expect(try world.ask.page(of: group, asker: users[1])?.entries.map(\.atMs) == shown)
    }

    @Test("What was said before a clock fell by mistake keeps its time when that is mended")
    func fellByMistake() throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        let before = try world.send("right", by: users[0], to: group)
        for hours in [3, 24, 8_766] as [Milliseconds] {
            world.nowMs -= hours * Self.hour
            _ = try world.send("wrong", by: users[0], to: group)
            world.nowMs += hours * Self.hour + 60_000
            let after = try world.send("right again", by: users[0], to: group)
            let entries = try #require(try world.ask.page(of: group, asker: users[1])).entries
            #expect(entries.first { $0.seq == before.seq }?.atMs == before.atMs)
            #expect(entries.last?.atMs == after.atMs && after.atMs == world.nowMs)
        }
    }

    @Test("What was dated ahead does not return to the future when its fall is forgotten")
    func forgottenFall() throws {
        var world = World()
        world.nowMs = 1_790_000_000_000 + Self.hour
        let group = try world.group(users)
        _ = try world.send("an hour ahead", by: users[0], to: group)
        world.nowMs -= Self.hour
        _ = try world.run([])
        // The leadership goes back and forth between a right clock and one that is behind.
        for _ in 0..<10 {
            world.nowMs -= Self.hour
            _ = try world.run([])
            world.nowMs += Self.hour + 1_000
            _ = try world.run([])
            let page = try #require(try world.ask.page(of: group, asker: users[1]))
            #expect(page.entries.allSatisfy { $0.atMs <= world.nowMs })
        }
    }

    @Test(
        "A server that was off until after a wrong date does not believe it",
        arguments: [3, 10, 24 * 365] as [Milliseconds])
    func off(hours: Milliseconds) throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        world.nowMs += 2 * Self.hour
        let ahead = try world.send("ahead", by: users[0], to: group)
        world.nowMs -= 2 * Self.hour
        let after = try world.send("right", by: users[0], to: group)
        world.nowMs += hours * Self.hour
        _ = try world.run([])
        let entries = try #require(try world.ask.page(of: group, asker: users[1])).entries
        #expect(try #require(entries.first { $0.seq == ahead.seq }).atMs <= after.atMs)
    }

    @Test(
        "A server that begins in the past, until it hears the time, changes no earlier date",
        arguments: [0, 1, 10, 24 * 30] as [Milliseconds])
    func beginsInThePast(hoursOff: Milliseconds) throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        for _ in 0..<3 {
            let before = try world.send("before", by: users[0], to: group)
            let off = world.nowMs + (hoursOff + 1) * Self.hour
            world.nowMs = 1_582_000_000_000
            _ = try world.run([])
            world.nowMs = off
            let after = try world.send("after", by: users[0], to: group)
            let entries = try #require(try world.ask.page(of: group, asker: users[1])).entries
            #expect(entries.first { $0.seq == before.seq }?.atMs == before.atMs)
            #expect(entries.last?.atMs == after.atMs)
        }
    }

    @Test(
        "A clock that comes back in steps, or not quite, restores dates up to the present",
        arguments: [[-26_000_000, -3_000_000, 1], [-26_000_000, -2], [-1_440, 0], [-180, -2]])
    func comesBack(minutes: [Int64]) throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        // The server was off for a day.
        world.nowMs += 24 * Self.hour
        let before = try world.send("before", by: users[0], to: group)
        for minute in minutes {
            world.nowMs = Milliseconds(Int64(before.atMs) + minute * 60_000)
            _ = try world.run([])
        }
        let shown = try world.ask.page(of: group, asker: users[1])?.entries.last?.atMs
        #expect(shown == min(before.atMs, world.nowMs))
    }

    @Test(
        "Times of a server that began ahead stay healed after a night",
        arguments: [3, 24, 8_766] as [Milliseconds], [ShardLevel.first, .newest])
    func staysHealed(hours: Milliseconds, level: ShardLevel) throws {
        var world = World()
        let right: Milliseconds = 1_790_000_000_000
        (world.level, world.nowMs) = (level, right + hours * Self.hour)
        let group = try world.group(users)
        world.level = .newest
        for nowMs in [right, right + 10 * Self.hour] {
            world.nowMs = nowMs
            _ = try world.run([])
        }
        let entries = try #require(try world.ask.page(of: group, asker: users[1])).entries
        #expect(entries.allSatisfy { $0.atMs <= right })
    }

    @Test("A conversation and a shard remember the last falls of a clock, not all")
    func manyFalls() throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        for _ in 0..<50 {
            world.nowMs += 3 * Self.hour
            _ = try world.send("ahead", by: users[0], to: group)
            world.nowMs -= 3 * Self.hour - 70_000
            _ = try world.send("right", by: users[0], to: group)
        }
        let entries = try #require(try world.ask.page(of: group, asker: users[1])).entries
        #expect(entries.allSatisfy { $0.atMs <= world.nowMs })
        #expect(try stamp(world).encoded().count < 130)
        #expect(try #require(try world.rows.head(group)).encoded().count < 120)
    }

    @Test("What expires goes by a time that neither falls nor leaps")
    func inner() throws {
        var world = World()
        world.nowMs = 1_790_000_000_000
        let group = try world.group(users)
        let sent = try world.send("once", by: users[0], to: group, cid: 7)
        let before = try stamp(world).innerMs
        for years in [2, 0, 10, 0, 1] as [Milliseconds] {
            world.nowMs = 1_790_000_000_000 + years * 8_766 * Self.hour + 5_000
            let inner = try stamp(world).innerMs
            let again = try world.send("once", by: users[0], to: group, cid: 7)
            #expect(again.isDuplicate && again.seq == sent.seq, "after \(years) years")
            #expect(try stamp(world).innerMs >= inner)
        }
        #expect(try stamp(world).innerMs - before < 2 * Self.hour)
        // An idle shard gets a batch every ten minutes.
        let start = try stamp(world).innerMs
        for _ in 0..<12 {
            world.nowMs += Self.hour / 6
            _ = try world.run([])
        }
        #expect(try stamp(world).innerMs == start + 2 * Self.hour)
    }

    @Test("Rows of the first release that are years ahead heal with the first batch of this one")
    func heals() throws {
        var world = World()
        world.level = .first
        let right: Milliseconds = 1_790_000_000_000
        world.nowMs = right + 2 * 8_766 * Self.hour
        let group = try world.group(users)
        let quiet = try world.group(users, number: 5)
        let old = try world.send("from the future", by: users[0], to: group, cid: 7)
        try world.workOff()
        world.nowMs = right
        #expect(try world.send("still", by: users[0], to: group).atMs == old.atMs, "as it was")
        world.level = .newest
        let new = try world.send("now", by: users[0], to: group)
        #expect(new.atMs == world.nowMs)
        #expect(try world.send("from the future", by: users[0], to: group, cid: 7).isDuplicate)
        let page = try #require(try world.ask.page(of: group, asker: users[1]))
        #expect(page.entries.allSatisfy { $0.atMs <= world.nowMs })
        let list = try world.ask.list.conversations(of: users[1]).items
        #expect(list.map(\.state.conversation) == [group, quiet])
        #expect(list.allSatisfy { $0.lastAtMs <= world.nowMs })
    }

    @Test("Last seen and the use of a device heal, too")
    func people() throws {
        var world = World()
        let (user, device) = (users[0], Make.device(1))
        world.nowMs = 1_790_000_000_000 + 8_766 * Self.hour
        try world.run(
            .user(
                .createAccount(
                    NewAccount(
                        user: user, name: "ann", displayName: "", credential: [1], device: device,
                        deviceName: "phone"))))
        try world.run(.user(.setLastSeen(user: user, atMs: world.nowMs)))
        world.nowMs = 1_790_000_000_000
        try world.run(.user(.setLastSeen(user: user, atMs: world.nowMs)))
        #expect(try world.ask.lastSeen(user, asker: user) == world.nowMs)
        #expect(try world.ask.isUseNews(user, device, nowMs: world.nowMs) == true)
        try world.run(.user(.useDevice(user: user, device: device)))
        #expect(try world.ask.isUseNews(user, device, nowMs: world.nowMs) == false)
    }
}

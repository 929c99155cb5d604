import ChatModel
import Testing

@testable import MagpieClient

/// What a core does about silent nodes and failed pulls, with the options of a ``ChatClient``.
final class ClientRecoveryTests {
    private typealias Make = ClientCoreTests
    private let room = Make.room
    private var core = ClientCore(token: "t", addressCount: 3, options: Entrance.options, seed: 0)

    @discardableResult
    private func connect(
        _ ready: ServerFrame = Make.ready(), atMs: Milliseconds = 1
    ) -> [ClientCore.Action] {
        if core.phase == .live { _ = core.socketLost(reason: "x", closeCode: nil) }
        _ = core.start() + core.timerFired(.reconnect(epoch: core.socketEpoch))
        let hello = Hello(
            version: 1, node: "n", serverTimeMs: atMs, heartbeatSeconds: 40, limits: Limits())
        let auth = Make.frames(core.received(.hello(hello), id: nil))
        return core.received(ready, id: auth.first?.id)
    }

    private func waits(_ actions: [ClientCore.Action]) -> [Duration] {
        actions.compactMap { if case .schedule(_, let time) = $0 { time } else { nil } }
    }

    /// Fires the timers that the actions have set, except heartbeats.
    private func fire(_ actions: [ClientCore.Action]) -> [ClientCore.Action] {
        actions.flatMap { action -> [ClientCore.Action] in
            guard case .schedule(let timer, _) = action,
                timer != .heartbeat(epoch: core.socketEpoch)
            else { return [] }
            return core.timerFired(timer)
        }
    }

    private func pulls(_ actions: [ClientCore.Action]) -> [ClientFrame] {
        Make.frames(actions).filter { if case .pull = $0.body { true } else { false } }
    }

    /// Lets time pass without a word from the server; returns when the socket was given up.
    private func silence(after first: [ClientCore.Action]) -> Duration? {
        var (actions, time) = (first, Duration.zero)
        for _ in 0..<100 {
            time += Watchdog.interval
            actions = fire(actions)
            if actions.contains(.close(isClean: false)) { return time }
        }
        return nil
    }

    // MARK: Nodes

    @Test("a node that ignores a message and a ping is left, and a slow line gets more time")
    func silentNode() {
        connect()
        #expect(silence(after: core.submit(Make.send(1)).actions) == .seconds(5))
        #expect(core.addressIndex == 1)
        let again = connect()
        #expect(Make.frames(again).map(\.body) == [.message(Make.send(1))])
        #expect(silence(after: again) == .seconds(9))
    }

    @Test("a node that is slow but answers pings is kept, and an idle socket is not watched")
    func slowNode() {
        connect()
        var (number, actions) = core.submit(Make.send(1))
        for _ in 0..<30 {
            actions = fire(actions)
            for ping in Make.frames(actions) {
                _ = core.received(.pong(serverTimeMs: 1, position: .start), id: ping.id)
            }
        }
        #expect(core.phase == .live)
        _ = core.received(.sent(Make.sent(1, 1)), id: String(number))
        #expect(fire(actions).isEmpty)
    }

    @Test("the client pauses only after a round of all addresses")
    func rounds() {
        _ = core.start()
        let pauses = (0..<6).map { _ in
            let lost = core.socketLost(reason: "refused", closeCode: nil)
            _ = fire(lost)
            return waits(lost) != [.zero]
        }
        #expect(pauses == [false, false, true, false, false, true])
    }

    @Test("a move repeats the message that was under way")
    func move() {
        connect()
        _ = core.submit(Make.send(1))
        #expect(core.move(to: 0).isEmpty)
        #expect(core.move(to: 2).contains(.open(addressIndex: 2)))
        #expect(Make.frames(connect()).map(\.body) == [.message(Make.send(1))])
    }

    @Test("a change is repeated only while the server knows its cid", arguments: [28, 30])
    func forgottenID(days: UInt64) {
        connect()
        let (tried, _) = core.submit(Make.send(1))
        _ = core.submit(Make.send(2))
        let actions = connect(atMs: days * 24 * 3_600_000)
        let isGone = actions.contains {
            if case .resolve(tried, .failure(let error)) = $0 { error.code == .gone } else { false }
        }
        #expect(isGone == (days == 30))
        #expect(Make.frames(actions).map(\.body) == [.message(Make.send(isGone ? 2 : 1))])
    }

    // MARK: What failed to load

    @Test(
        "a pull that fails for the moment is repeated without further news",
        arguments: [ErrorCode.unavailable, .noQuorum, .rateLimited, .internal, .notFound])
    func refusedPull(code: ErrorCode) {
        connect()
        core.follow(room, from: 2)
        var asked = pulls(core.received(.gap(room, head: 4), id: nil))
        for _ in 0..<3 {
            asked = pulls(fire(core.received(.error(ServiceError(code, "x")), id: asked.first?.id)))
        }
        guard code != .notFound else { return #expect(asked.isEmpty) }
        let page = Make.page(3...4, hasMore: false)
        #expect(Make.seqs(core.received(page, id: asked.first?.id)) == [3, 4])
    }

    @Test("a pull that was lost with its socket is repeated, although the resume lists nothing")
    func lostPull() {
        connect()
        core.follow(room, from: 2)
        _ = core.received(.gap(room, head: 4), id: nil)
        #expect(pulls(fire(connect())).map(\.body) == [.pull(room, .after(2), limit: 200)])
    }

    @Test("messages that were missed in a conversation that was not followed are delivered")
    func firstMessage() {
        connect(Make.ready([Make.view(7)]))
        connect(Make.ready([Make.view(9), Make.view(1, in: Make.other)]))
        let new = pulls(core.received(.gap(Make.other, head: 1), id: nil))
        #expect(new.map(\.body) == [.pull(Make.other, .after(0), limit: 200)])
        let old = pulls(core.received(.gap(room, head: 9), id: nil))
        #expect(old.map(\.body) == [.pull(room, .after(7), limit: 200)])
        let page = Make.page(8...9, hasMore: false)
        #expect(Make.seqs(core.received(page, id: old.first?.id)) == [8, 9])
        // A program that answers `changed` with `follow` does not get them again.
        #expect(core.follow(room, from: 7).isEmpty)
    }

    @Test("news that a socket lists just before it ends is pulled", arguments: [false, true])
    func lostTail(isFollowed: Bool) {
        connect(Make.ready([Make.view(7)]))
        if isFollowed { core.follow(room, from: 7) }
        connect(Make.ready([Make.view(9)]))
        #expect(pulls(fire(connect())).map(\.body) == [.pull(room, .after(7), limit: 200)])
    }

    @Test("a first list that breaks off does not turn history into news")
    func brokenList() {
        connect(Make.ready([], isComplete: false))
        connect(Make.ready([Make.view(7)]))
        #expect(core.received(.gap(room, head: 7), id: nil).isEmpty)
    }

    @Test("the history of an imported conversation is delivered only to those who follow it")
    func importedHistory() {
        connect(atMs: 3_600_003)
        let asked = pulls(core.received(.gap(room, head: 4), id: nil))
        let page = Make.page(1...4, hasMore: false)
        #expect(Make.seqs(core.received(page, id: asked.first?.id)) == [3, 4])
        let again = pulls(core.follow(room, from: 0))
        #expect(Make.seqs(core.received(page, id: again.first?.id)) == [1, 2, 3, 4])
    }

    @Test("following a conversation loads what it has already")
    func lateFollow() {
        connect(Make.ready([Make.view(7)]))
        #expect(
            pulls(core.follow(room, from: 5)).map(\.body) == [.pull(room, .after(5), limit: 200)])
    }

    @Test("a page from before the user joined is followed by one from there on")
    func belowFloor() {
        connect()
        core.follow(room, from: 0)
        let asked = pulls(core.received(.gap(room, head: 501), id: nil))
        let history = PageView(
            conversation: room, entries: [Make.entry(1)], hasMore: true, hasMoreBefore: false,
            hasMoreAfter: true, floor: 500)
        let next = pulls(core.received(.page(history), id: asked.first?.id))
        #expect(next.map(\.body) == [.pull(room, .after(499), limit: 200)])
    }
}

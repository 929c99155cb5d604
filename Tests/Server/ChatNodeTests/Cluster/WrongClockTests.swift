import ChatModel
import Platform
import Session
import Simulation
import Testing

@testable import ChatNode

/// A node that ran with a wrong clock.
struct WrongClockTests {
    @Test(
        "After a restart with the right time, no message is dated in the future",
        arguments: [3, 24, 24 * 40, 8_766 * 2])
    func restart(hours: Int64) throws {
        let world = SimulatedNode(seed: 1)
        world.machineClock.jump(milliseconds: hours * 3_600_000)
        #expect(world.boot())
        let users = try (0..<8).map { try #require(world.register("user\($0)")) }
        #expect(world.send("ahead", to: .user(users[0].user), by: users[0], cid: 1) != nil)
        world.stop()
        world.machineClock.jump(milliseconds: -hours * 3_600_000)
        #expect(world.boot())
        for user in users {
            let before = world.machineClock.wallMilliseconds()
            let sent = try #require(world.send("now", to: .user(user.user), by: user, cid: 2))
            let after = world.machineClock.wallMilliseconds()
            #expect((before...after).contains(sent.atMs))
            #expect(world.entries(sent.conversation, for: user).allSatisfy { $0.atMs <= after })
        }
        world.stop()
    }
}

import ChatModel
import NodeFeatures
import Routing
import Session
import Simulation
import Testing
import WireProtocol

@testable import ChatNode

/// Which names a node takes, what its identifiers reveal, and how long devices stay signed in.
@Suite struct AccountRulesTests {
    private static let dayMs: Int64 = 86_400_000

    @Test("Names, titles and file names that break lines or reverse the text are refused")
    func harmfulNames() throws {
        let world = try SimulatedNode.started(seed: 81)
        let ann = try #require(world.register("ann"))
        for name in ["Ann\nBea", "\u{1B}[2J", "a\u{202E}fdp.exe"] {
            let profile = ProfileRequest(displayName: name)
            let renamed = world.call {
                $0.routes.call(ProfileCalls.updateMe, profile, by: ann, answer: $1)
            }
            #expect(renamed?.error?.code == .invalidArgument)
            let founded = world.change(.createGroup(members: [], title: name, cid: nil), by: ann)
            #expect(founded?.error?.code == .invalidArgument)
            let file = MediaReference(blob: BlobID(high: 1, low: 2), name: name, type: "", size: 1)
            let content = MessageContent(text: "look", media: [file])
            let sent = world.change(.send(content, to: .user(ann.user), cid: 1), by: ann)
            #expect(sent?.error?.code == .invalidArgument)
        }
        world.stop()
    }

    @Test("One name has different identifiers on two servers")
    func identifiers() throws {
        var users: Set<UserID> = []
        for seed in [82, 84] as [UInt64] {
            let world = try SimulatedNode.started(seed: seed)
            let ann = try #require(world.register("ann"))
            users.insert(ann.user)
            world.stop()
        }
        #expect(users.count == 2)
    }

    @Test("An unused device is signed out after 180 days, and not before", arguments: [179, 181])
    func unusedDevice(days: Int) throws {
        let world = try SimulatedNode.started(seed: 85)
        let ann = try #require(world.register("ann"))
        let token = try #require(world.token(for: ann))
        world.machineClock.jump(milliseconds: Int64(days) * Self.dayMs)
        let identity = world.call {
            $0.signIns.authenticate(.token(token), reading: nil, answer: $1)
        }
        if days < 180 {
            #expect((try? identity?.get())?.user == ann.user)
        } else {
            #expect(identity?.error?.code == .unauthenticated)
        }
        world.stop()
    }
}

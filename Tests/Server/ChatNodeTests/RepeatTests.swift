import ChatModel
import FanOut
import NodeFeatures
import Session
import Simulation
import Testing

@testable import ChatNode
@testable import NodeCore

/// A repeat of a send that is kept is answered, whatever would refuse a new one.
@Suite struct RepeatTests {
    @Test("Over the limit on sends a repeat is answered, a new send and other content are not")
    func overTheLimit() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 21) {
            $0.limits.isRateLimited = true
            $0.limits.sendsPerWindow = 4
        }
        let group = try world.group(of: [bob.user], by: ann)
        func send(_ text: String, cid: UInt64) -> Result<CommandResult, ServiceError>? {
            world.change(.send(.init(text: text), to: .conversation(group), cid: cid), by: ann)
        }
        let first = try #require(send("once", cid: 1)?.sent)
        let edit = ChangeRequest.edit(first.seq, in: group, to: "twice", cid: 2)
        let edited = try #require(world.change(edit, by: ann)?.sent)
        for cid in 5...8 as ClosedRange<UInt64> { _ = send("twice", cid: cid) }
        #expect(send("twice", cid: 4)?.refusal?.code == .rateLimited)

        let again = try #require(send("once", cid: 1)?.sent)
        #expect(again.isDuplicate && again.seq == first.seq && again.atMs == first.atMs)
        let editedAgain = try #require(world.change(edit, by: ann)?.sent)
        #expect(editedAgain.isDuplicate && editedAgain.seq == edited.seq)
        #expect(send("twice", cid: 1)?.refusal?.code == .conflict)
        world.stop()
    }

    @Test("A blob that its sender may not show any more does not turn a repeat away")
    func blobGone() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 22)
        let group = SendTarget.conversation(try world.group(of: [bob.user], by: ann))
        let elsewhere = SendTarget.conversation(try world.group(of: [bob.user], by: ann))
        let blob = try world.upload([1, 2, 3], type: "image/png", by: ann, tellsSize: false).blob
        let content = MessageContent(text: "", media: [MediaReference(blob: blob, name: "a.png")])
        let shown = try #require(world.change(.send(content, to: group, cid: 1), by: ann)?.sent)
        // A blob is looked for in the conversations that bob's list has heard of.
        world.pass(.seconds(1))
        let passOn = ChangeRequest.send(content, to: elsewhere, cid: 2)
        let passedOn = try #require(world.change(passOn, by: bob)?.sent)
        for (cid, made) in [(UInt64(10), shown), (11, passedOn)] {
            let erase = ChangeRequest.erase(made.seq, in: made.conversation, cid: cid)
            #expect(world.change(erase, by: ann)?.sent != nil)
        }
        let new = world.change(.send(content, to: elsewhere, cid: 3), by: bob)
        #expect(new?.refusal?.code == .notFound)
        let again = try #require(world.change(passOn, by: bob)?.sent)
        #expect(again.isDuplicate && again.seq == passedOn.seq)
        world.stop()
    }

    @Test("A group that grows large stays in its members' changes")
    func largeGroup() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 23) {
            $0.limits.smallGroupMembers = 2
        }
        let group = try world.group(of: [bob.user], by: ann)
        let eve = try #require(world.register("eve"))
        world.pass(.seconds(1))
        let join = ChangeRequest.changeMember(group, user: eve.user, role: .member)
        #expect(world.change(join, by: ann)?.refusal == nil)
        world.pass(.seconds(1))
        func changes(_ since: FeedPosition) throws -> FeedChanges {
            try #require(
                world.call {
                    $0.ports.sockets.changes(since: since, after: nil, for: bob, answer: $1)
                }
            )
            .get()
        }
        let before = try changes(.start)
        let made = try #require(world.send("hi", to: .conversation(group), by: ann, cid: 1))
        world.pass(.seconds(1))
        let after = try changes(before.position)
        #expect(after.position != before.position && after.isComplete)
        #expect(after.changed.map(\.conversation) == [group])
        #expect(after.changed.first?.head == made.seq)
        world.stop()
    }

    @Test("A socket too many is told so, and a device that was signed out gets no changes")
    func turnedAway() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 24)
        let inbox = Inbox()
        for slot in 1...66 as ClosedRange<UInt64> {
            world.node?.ports.sockets.tell(
                .attach(ann), from: SessionEndpoint(loop: inbox, slot: slot))
        }
        world.pass(.milliseconds(100))
        let closed = (1...66).filter { inbox.bodies($0).contains(.closed(.rateLimited)) }
        #expect(closed == [65, 66])

        let done = world.call { $0.signIns.signOut(ann, device: ann.device, answer: $1) }
        #expect((try? done?.get()) != nil)
        let changes = world.call {
            $0.ports.sockets.changes(since: .start, after: nil, for: ann, answer: $1)
        }
        #expect(changes?.error?.code == .unauthenticated)
        world.stop()
    }
}

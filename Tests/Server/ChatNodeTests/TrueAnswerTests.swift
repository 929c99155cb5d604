import ChatEngine
import ChatModel
import NodeFeatures
import Routing
import Session
import Simulation
import Testing
import WireProtocol

@testable import ChatNode
@testable import ClusterControl
@testable import NodeCore

/// Calls of several steps, of which a later one cannot be taken.
@Suite("Refused means that nothing has changed") struct TrueAnswerTests {
    @Test("A registration on a full disk does not use up its invitation")
    func invitation() throws {
        let (world, _, _) = try SimulatedNode.withAnnAndBob(seed: 1)
        var terms = Invitation.Terms()
        terms.uses = 1
        let made = world.call {
            $0.routes.call(InvitationCalls.addInvite, terms, by: nil, answer: $1)
        }
        guard case .success(let view)? = made else {
            throw ServiceError.invitationOver
        }
        func enter(_ name: String) -> ServiceError? {
            var request = Registration(name)
            (request.mode, request.invite) = (.closed, "\(view.invitation.id)")
            return world.call { $0.registrations.register(request, answer: $1) }?.error
        }
        fillDisk(of: world)
        #expect(enter("cyd") == .diskIsFull)
        world.files.setCapacity(1 << 40)
        world.pass(.seconds(10))
        #expect(enter("dan") == nil)
        world.stop()
    }

    @Test("Who loses the race for a name is not told that their invitation is untouched")
    func race() throws {
        let (world, _, _) = try SimulatedNode.withAnnAndBob(seed: 6)
        let requests = try (0..<2).map { _ in
            var terms = Invitation.Terms()
            terms.uses = 1
            let made = world.call {
                $0.routes.call(InvitationCalls.addInvite, terms, by: nil, answer: $1)
            }
            guard case .success(let view)? = made else {
                throw ServiceError.invitationOver
            }
            var request = Registration("cyd")
            (request.mode, request.invite) = (.closed, "\(view.invitation.id)")
            return request
        }
        let codes = Box<[ErrorCode?]>([])
        for request in requests {
            world.node?.registrations.register(request) { result in
                codes.change { $0.append(result.error?.code) }
            }
        }
        world.run { codes.value.count == 2 }
        #expect(Set(codes.value) == [nil, .noQuorum])
        for request in requests {
            let repeated = world.call { $0.registrations.register(request, answer: $1) }
            #expect(repeated?.error?.code == .conflict)
        }
        world.stop()
    }

    @Test("Commands side by side are refused only if none was applied")
    func together() throws {
        let (world, ann, bob) = try SimulatedNode.withAnnAndBob(seed: 2)
        let room = try world.group(of: [], by: ann)
        let rename = Command.user(
            .updateProfile(user: ann.user, change: .init(displayName: "Anna")))
        let addition = Command.conversation(
            .createDirect(conversation: room, by: ann.user, peer: bob.user))
        func propose(_ commands: [Command]) -> ErrorCode? {
            let result: Result<Void, ServiceError>? = world.call { node, answer in
                node.shards.propose(together: commands, orRefuse: answer) { _ in
                    answer(.success(()))
                }
            }
            return result?.error?.code
        }
        fillDisk(of: world)
        #expect(propose([addition]) == .readOnly)
        #expect(propose([rename, addition]) == .noQuorum)
        world.stop()
    }

    @Test("A picture that is refused leaves the password as it was")
    func picture() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 3)
        let blob = try world.upload([1, 2, 3], type: "image/png", by: ann).blob
        let condemn = Command.blob(.setFate(blob, BlobFate(step: 2, .condemned)))
        #expect(world.call { $0.shards.propose(condemn, answer: $1) } == .success(.done))
        #expect(changePassword(of: ann, avatar: "\(blob)", in: world)?.code == .notFound)
        #expect(changePassword(of: ann, in: world) == nil)
        world.stop()
    }

    @Test("A new password is confirmed on a disk without a byte left")
    func password() throws {
        let (world, ann, _) = try SimulatedNode.withAnnAndBob(seed: 4)
        fillDisk(of: world)
        fillDisk(of: world)
        #expect(world.node?.reports.storage().disk.room == .exhausted)
        #expect(changePassword(of: ann, in: world) == nil)
        world.stop()
    }

    /// The first time, the node gives up its ballast. The second time, no room is left.
    private func fillDisk(of world: SimulatedNode) {
        world.pass(.seconds(5))
        world.files.setCapacity(world.files.usedBytes)
        world.pass(.seconds(3))
    }

    private func changePassword(
        of person: Identity, avatar: String? = nil, in world: SimulatedNode
    ) -> ServiceError? {
        let request = ProfileRequest(
            avatar: avatar, password: "another password", currentPassword: "a good password")
        return world.call {
            $0.routes.call(ProfileCalls.updateMe, request, by: person, answer: $1)
        }?.error
    }
}

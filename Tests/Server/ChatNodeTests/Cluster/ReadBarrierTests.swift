import ChatModel
import NodeFeatures
import Session
import Simulation
import Testing

@testable import ChatNode

/// How often a request waits for the leaders.
@Suite struct ReadBarrierTests {
    @Test("After its token is checked, a request needs no other node; a socket's question does")
    func once() throws {
        let cluster = SimulatedCluster.started(seed: 92)
        let proof = AuthProof.token(try cluster.register("ann").token)
        func identity(reading scope: ReadScope?) throws -> Identity {
            let answer = cluster.call(2) {
                $0.signIns.authenticate(proof, reading: scope, answer: $1)
            }
            return try #require(answer).get()
        }
        let socket = try identity(reading: nil)
        let founded = cluster.call(1) {
            $0.changes.submit(
                .createGroup(members: [], title: "t", cid: nil), by: socket, answer: $1)
        }
        let group = try #require(founded?.conversation)
        let request = try identity(reading: .slots([group.slot]))
        cluster.kill(1)
        cluster.kill(3)
        func page(for identity: Identity) -> PageView? {
            let page = cluster.call(2) {
                $0.conversations.page(group, .newest, limit: 1, for: identity, answer: $1)
            }
            return try? page?.get()
        }
        #expect(page(for: request)?.entries.count == 1)
        #expect(page(for: socket) == nil)
    }

    @Test("A message that is wrong in itself gets that refusal, also without a quorum")
    func refusalWithoutQuorum() throws {
        let cluster = SimulatedCluster.started(seed: 93)
        let ann = try cluster.register("ann").identity
        cluster.kill(1)
        cluster.kill(3)
        let file = MediaReference(blob: BlobID(high: 1, low: 2), name: "a\nb", type: "", size: 0)
        let send = ChangeRequest.send(.init(text: "", media: [file]), to: .user(ann.user), cid: 1)
        let answer = cluster.call(2) { $0.changes.submit(send, by: ann, answer: $1) }
        let error = #expect(throws: ServiceError.self) { try answer?.get() }
        #expect(error?.code == .invalidArgument)
    }
}

import ChatModel
import Session
import Simulation
import Testing

@testable import ChatNode

/// How often a request waits for the leaders.
@Suite struct ReadBarrierTests {
    @Test("After its token is checked, a request needs no other node; a socket's question does")
    func once() throws {
        let cluster = SimulatedCluster(seed: 92)
        for number in cluster.numbers { cluster.start(number) }
        #expect(cluster.run { cluster.numbers.allSatisfy { cluster.isReady($0) } })
        let account = Registration(
            username: "ann", password: "a good password", displayName: nil, deviceName: "test")
        let registered = cluster.call(1) { $0.register(account, answer: $1) }
        let proof = AuthProof.token(try #require(registered).get().token)
        func identity(reading scope: ReadScope?) throws -> Identity {
            let answer = cluster.call(2) { $0.authenticate(proof, reading: scope, answer: $1) }
            return try #require(answer).get()
        }
        let socket = try identity(reading: nil)
        let founded = cluster.call(1) {
            $0.submit(.createGroup(members: [], title: "t", cid: nil), by: socket, answer: $1)
        }
        guard case .success(.conversation(let group, _))? = founded else {
            Issue.record("no group: \(String(describing: founded))")
            return
        }
        let request = try identity(reading: .slots([group.slot]))
        cluster.kill(1)
        cluster.kill(3)
        func page(for identity: Identity) -> PageView? {
            let page = cluster.call(2) {
                $0.page(group, .newest, limit: 1, for: identity, answer: $1)
            }
            return try? page?.get()
        }
        #expect(page(for: request)?.entries.count == 1)
        #expect(page(for: socket) == nil)
    }
}

import ClusterModel
import RaftCore
import TestSupport
import Testing

@testable import ShardStore

@Suite struct GroupKeeperTests {
    private func ids(_ nodes: [UInt16]) -> [ReplicaID] {
        nodes.map { ReplicaName.replica(of: 1, node: $0, incarnation: 1) }
    }

    /// Node 1 leads; 1 to 3 vote, and 4 and 5 learn.
    private func step(_ sites: String, wanted: [UInt16], filled: [UInt16], dead: [UInt16] = [])
        -> GroupKeeper.Step?
    {
        let present = ids([1, 2, 3, 4, 5].filter { !dead.contains($0) })
        return GroupKeeper(
            map: ClusterMap(sites: sites), wanted: wanted,
            configuration: Configuration(voters: ids([1, 2, 3]), learners: ids([4, 5])),
            leader: ids([1])[0], present: present, isUpToDate: { present.contains($0) },
            knowsMap: { _ in true },
            mayBecomeVoter: { filled.contains($0) }, isStillServing: { _ in false }
        ).nextStep
    }

    @Test("Three voters in zones become five at once, and without zones one by one")
    func growth() {
        let all: [UInt16] = [1, 2, 3, 4, 5]
        #expect(step("a b c a b", wanted: all, filled: [4]) == nil)
        #expect(
            step("a b c a b", wanted: all, filled: [4, 5])
                == .change(voters: ids(all), learners: []))
        #expect(
            step("- - - - -", wanted: all, filled: [4])
                == .change(voters: ids([1, 2, 3, 4]), learners: ids([5])))
    }

    @Test("A voter keeps its vote until its heir has the files, and hands its shard over first")
    func exchange() {
        #expect(step("a b c a b", wanted: [1, 3, 5], filled: []) == nil)
        #expect(
            step("a b c a b", wanted: [1, 3, 5], filled: [5])
                == .change(voters: ids([1, 3, 5]), learners: ids([2, 4])))
        #expect(step("a b c a b", wanted: [2, 3, 4], filled: [4]) == .handOver)
    }

    @Test("The replica of a lost disk does not stay as a learner beside its successor")
    func superseded() {
        let (voters, old) = (ids([1, 2, 3]), ReplicaName.replica(of: 1, node: 2, incarnation: 7))
        let keeper = GroupKeeper(
            map: ClusterMap(sites: "a b c"), wanted: [1, 2, 3],
            configuration: Configuration(voters: voters, learners: [old]), leader: voters[0],
            present: voters, isUpToDate: { $0 != old }, knowsMap: { _ in true },
            mayBecomeVoter: { _ in true }, isStillServing: { _ in false })
        #expect(keeper.nextStep == .change(voters: voters, learners: []))
    }

    @Test("A newcomer gets no vote while a voter that stays has not heard of it")
    func unknownNewcomer() {
        func step(wanted: [UInt16]) -> GroupKeeper.Step? {
            GroupKeeper(
                map: ClusterMap(sites: "- - - -"), wanted: wanted,
                configuration: Configuration(voters: ids([1, 2, 3]), learners: ids([4])),
                leader: ids([1])[0], present: ids([1, 2, 4]), isUpToDate: { $0 != ids([3])[0] },
                knowsMap: { _ in true }, mayBecomeVoter: { _ in true },
                isStillServing: { _ in false }, isAcquainted: { voter, _ in voter != 3 }
            ).nextStep
        }
        #expect(step(wanted: [1, 2, 3, 4]) == nil)
        #expect(step(wanted: [1, 2, 4]) == .change(voters: ids([1, 2, 3, 4]), learners: []))
    }

    @Test("No vote is taken away if the rest would have no majority")
    func majority() { #expect(step("a b c a b", wanted: [1, 2], filled: [], dead: [2]) == nil) }
}

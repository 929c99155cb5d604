import RaftCore
import RecordLog
import ShardStore
import Testing

@testable import MagpieDump
@testable import Replication

@Suite struct RepairPositionsTests {
    @Test("A start keeps the entries behind a position from a log that begins in an older term")
    func termOfPosition() throws {
        let entries = (1...9 as ClosedRange<LogIndex>).map {
            Entry(index: $0, term: $0 < 5 ? 1 : 2, kind: .command, payload: [1])
        }
        let header = GroupState(
            group: 1, replica: 7, hardState: HardState(term: 2), baseIndex: 6, baseTerm: 2,
            voters: [7])
        var log = LogCoverage(replica: 7)
        log.apply(.entries(1, 7, entries), at: LogPosition(segment: 1, offset: 0))
        log.apply(.states([header]), at: LogPosition(segment: 2, offset: 0))

        let position = try #require(RepairPositions.position(1, [1: log]))
        #expect(position.index == 6 && position.term == 2)
        #expect(log.lastIndex(after: LogBase(index: position.index, term: position.term)) == 9)
    }
}

import ChatModel
import Testing

@testable import ClusterControl
@testable import MagpieServer

@Suite struct LoadAdviceTests {
    private func advice(_ report: LoadReport, loads: [Double] = [0]) -> LoadAdvice {
        let nodes = loads.enumerated().map { place, load in
            NodeReport(
                number: UInt16(place + 1), url: "", peerAddress: "", isSelf: place == 0,
                isConnected: true, isReady: true, load: load, groupsLed: 0)
        }
        return LoadAdvice(report: report, nodes: nodes)
    }

    private func findings(_ texts: [String]) -> [Substring] {
        texts.map { $0.prefix { $0 != "." && $0 != "," } }
    }

    @Test("A saturated lane gets advice at once, and a warning after five minutes")
    func saturation() {
        var report = LoadReport()
        (report.busyRatio, report.saturatedSeconds) = (0.8, 299)
        #expect(
            findings(advice(report, loads: [0.8]).all) == [
                "This node is near its limit of messages"
            ])
        #expect(advice(report).warnings.isEmpty)
        report.saturatedSeconds = 300
        #expect(
            findings(advice(report).warnings) == [
                "The server has been near its limit of messages for 5 minutes"
            ])
    }

    @Test("A large shard matters only in a cluster")
    func largeShard() {
        var report = LoadReport()
        report.shards = [
            .init(shard: 1, tableBytes: 50_000_000_000),
            .init(shard: 2, tableBytes: 51_000_000_000),
        ]
        #expect(advice(report).warnings.isEmpty)
        #expect(findings(advice(report, loads: [0, 0, 0]).warnings) == ["Shard 2 holds 51 GB"])
    }

    @Test(
        "A dominant conversation is named, but not on a quiet server or in a warning",
        arguments: [2.0, 200.0])
    func dominance(rate: Double) {
        var report = LoadReport()
        let id = ConversationID(high: 1, low: 2)
        report.shards = [.init(shard: 1, tableBytes: 0, commandsPerSecond: rate * 1.5)]
        report.conversations = [
            .init(conversation: id, shard: 1, changesPerSecond: rate, deliveriesPerSecond: 0)
        ]
        let isNamed = advice(report).all.contains { $0.hasSuffix(id.description) }
        #expect(isNamed == (rate > 10))
        #expect(advice(report).warnings.isEmpty)
    }

    @Test("A quiet cluster with a dead node is not called healthy")
    func absence() {
        var nodes = advice(LoadReport(), loads: [0, 0, 0]).nodes
        #expect(LoadAdvice(report: LoadReport(), nodes: nodes).all.isEmpty)
        nodes[2].isReady = false
        let found = findings(LoadAdvice(report: LoadReport(), nodes: nodes).all)
        #expect(found == ["Not all nodes serve clients"])
    }

    @Test("Uneven load and a full machine have different remedies")
    func nodes() {
        let uneven = advice(LoadReport(), loads: [0.1, 0.6, 0.1])
        #expect(findings(uneven.all) == ["Node 2 is much busier than the average"])
        #expect(
            findings(advice(LoadReport(), loads: [0.9]).all) == ["Node 1 has little capacity left"])
    }
}

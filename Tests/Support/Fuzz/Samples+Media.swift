import BlobStore
import ChatEngine
package import ChatMedia
import ChatModel

extension Samples {
    static var mediaCommands: [Command] {
        let look = Look(thumbnail: id(4), preview: Array(0..<48))
        let content = MessageContent(text: "", media: [.init(blob: id(3), name: "a", look: look)])
        let states: [BlobFate.State] = [.kept(sinceMs: 300), .condemned, .due([1, 300]), .deleted]
        let send = Command.message(
            in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)), .send(content))
        return states.map { .blob(.setFate(id(3), BlobFate(step: 2, $0))) } + [
            .held(untilMs: 300, send)
        ]
    }

    /// One of each frame about files.
    package static var mediaFrames: [MediaFrame] {
        let record = BlobRecord(
            blob: id(3), contentHash: Array(0..<32), uploader: id(1), type: "text/plain", size: 70)
        var report = MediaReport()
        report.isCompared = true
        for (number, count) in MediaReport.counts.enumerated() {
            report[keyPath: count.path] = UInt64(number + 1)
        }
        return [
            .ask(number: 7, names: [record.name] + record.formerNames, range: 300..<1_000),
            .piece(number: 7, [1, 2, 3]), .piece(number: 7, nil), .offer(record),
            .reply(id(3), .held), .report(report), .verify,
            .stock(StockReport(epoch: 2, capacityBytes: 300, surplusBytes: 70, lacks: [.init()])),
            .inquiry(number: 7, epoch: 2, [record]), .confirmation(number: 7, epoch: 2, [id(3)]),
        ]
    }
}

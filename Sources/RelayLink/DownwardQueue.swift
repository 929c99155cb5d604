import Bytes
import ChatModel
import FanOut
import Session

/// What waits to go to a relay, in one order: a feed position never passes the events before it.
///
/// A full queue drops events and says `missed` in their place, and refuses long answers.
struct DownwardQueue {
    /// A frame, and for an answer the socket that asked.
    typealias Item = (frame: DownwardFrame, asker: UInt64?)

    private var incoming: [Item] = []
    /// In reverse order.
    private var outgoing: [Item] = []
    /// No answer stands behind the last `missed`, so that one also covers the next loss.
    private var isLossTold = false
    private(set) var bytes = 0
    private(set) var droppedCount: UInt64 = 0

    /// Adds a frame that must arrive.
    mutating func append(_ frame: DownwardFrame, asker: UInt64? = nil) {
        bytes += frame.estimatedBytes
        #if PlantedBugs
            if PlantedBug.positionOvertakes.isOn, case .answer(_, .feedPosition) = frame {
                return outgoing.append((frame, asker))
            }
        #endif
        incoming.append((frame, asker))
    }

    mutating func append(_ delivery: Delivery) {
        guard bytes > LinkLimits.hintBytesMax else {
            return append(.event(delivery.event.body, sockets: delivery.slots))
        }
        droppedCount += 1
        if !exchange(&isLossTold, with: true) { append(.missed) }
    }

    mutating func append(_ answer: SessionAnswer, to question: UInt64, of socket: UInt64) {
        let fits =
            bytes <= LinkLimits.answerBytesMax || WireSize.of(answer) <= LinkLimits.questionOverhead
        append(.answer(to: question, fits ? answer : .failure(.linkIsFull)), asker: socket)
        isLossTold = false
    }

    mutating func popFirst() -> Item? {
        if outgoing.isEmpty { outgoing = exchange(&incoming, with: []).reversed() }
        guard let item = outgoing.popLast() else { return nil }
        bytes -= item.frame.estimatedBytes
        if case .missed = item.frame { isLossTold = false }
        return item
    }
}

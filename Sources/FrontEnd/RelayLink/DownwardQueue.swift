import Bytes
import ChatModel
import FanOut
import Session

/// What waits to go to a relay, in one order: a feed position never passes the events before it.
///
/// A full queue drops events and says `missed` in their place, and refuses long answers.
struct DownwardQueue {
    /// A frame, and for an answer the socket that asked and its user.
    typealias Item = (frame: DownwardFrame, asker: UInt64?, user: UserID?)

    private var incoming: [Item] = []
    /// In reverse order.
    private var outgoing: [Item] = []
    /// No answer stands behind the last `missed`, so that one also covers the next loss.
    private var isLossTold = false
    private var userBytes: [UserID: Int] = [:]
    private(set) var bytes = 0
    private(set) var droppedCount: UInt64 = 0

    /// Adds a frame that must arrive.
    mutating func append(_ frame: DownwardFrame, asker: UInt64? = nil, user: UserID? = nil) {
        count(frame.estimatedBytes, for: user)
        #if PlantedBugs
            if PlantedBug.positionOvertakes.isOn, case .answer(_, .feedPosition) = frame {
                return outgoing.append((frame, asker, user))
            }
        #endif
        incoming.append((frame, asker, user))
    }

    mutating func append(_ delivery: Delivery) {
        // Signals leave room for the events whose loss makes every socket of the relay catch up.
        if bytes > LinkLimits.hintBytesMax / 2, case .frame(.signal) = delivery.event.body {
            droppedCount += 1
            return
        }
        guard bytes > LinkLimits.hintBytesMax else {
            return append(.event(delivery.event.body, sockets: delivery.slots))
        }
        droppedCount += 1
        if !exchange(&isLossTold, with: true) { append(.missed) }
    }

    /// One user's answers fill only a part of the queue, so that nobody's events are dropped.
    mutating func append(
        _ answer: SessionAnswer, to question: UInt64, of socket: UInt64, user: UserID?
    ) {
        let ownBytes: Int = user.flatMap { userBytes[$0] } ?? 0
        let isFull = bytes > LinkLimits.answerBytesMax || ownBytes > LinkLimits.userAnswerBytesMax
        let isRefused = isFull && WireSize.of(answer) > LinkLimits.questionOverhead
        append(
            .answer(to: question, isRefused ? .failure(.linkIsFull) : answer), asker: socket,
            user: user)
        isLossTold = false
    }

    mutating func popFirst() -> Item? {
        if outgoing.isEmpty { outgoing = exchange(&incoming, with: []).reversed() }
        guard let item = outgoing.popLast() else { return nil }
        count(-item.frame.estimatedBytes, for: item.user)
        if case .missed = item.frame { isLossTold = false }
        return item
    }

    private mutating func count(_ change: Int, for user: UserID?) {
        bytes += change
        guard let user else { return }
        let ownBytes = userBytes[user, default: 0] + change
        userBytes[user] = ownBytes > 0 ? ownBytes : nil
    }
}

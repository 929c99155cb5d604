import Bytes
import ChatModel
import FanOut
import Session

/// The sockets of one relay as its node knows them, and what they are still to hear.
///
/// The relay is not trusted to end a socket. Once the node has ended one, nothing more leaves for
/// it, not even what is queued.
struct RemoteSockets {
    private struct Socket {
        let identity: Identity
        /// The number of the frame that attached it.
        var attachedAt: UInt64?
        /// A sign-out between proof and attachment makes no event for this socket. The first list
        /// of changes finds it, so a socket that gets none by this time is ended.
        var probationEndMs: Milliseconds?

        var isAttached: Bool { attachedAt != nil }

        func isEntitled(wallMs: Milliseconds) -> Bool {
            isAttached && wallMs < identity.expiresAtMs
        }
    }

    private var sockets: [UInt64: Socket] = [:]
    private(set) var queue = DownwardQueue()
    /// Ended sockets that the hub has yet to let go of.
    private var ended: [(socket: UInt64, isClean: Bool)] = []

    init(of node: NodeFacts) {
        queue.append(.welcome(node: node.id, epoch: node.epoch, node.limits))
    }

    var count: Int { sockets.count }

    mutating func takeEnded() -> [(socket: UInt64, isClean: Bool)] { exchange(&ended, with: []) }

    /// The identity of a socket that is attached and whose token holds.
    func identity(of number: UInt64, wallMs: Milliseconds) -> Identity? {
        guard let socket = sockets[number], socket.isEntitled(wallMs: wallMs)
        else { return nil }
        return socket.identity
    }

    /// A second attachment could reach the hub behind the socket's end, and undo it.
    mutating func attach(_ number: UInt64, at frame: UInt64) throws {
        if sockets[number]?.isAttached == true { throw LinkError("a socket is attached twice") }
        sockets[number]?.attachedAt = frame
    }

    mutating func detach(_ number: UInt64, isClean: Bool) {
        if sockets.removeValue(forKey: number)?.isAttached == true {
            ended.append((number, isClean))
        }
    }

    mutating func detachAll() {
        for number in sockets.keys.sorted() { detach(number, isClean: false) }
        queue = DownwardQueue()
    }

    mutating func end(_ number: UInt64, _ code: CloseCode) {
        queue.append(.event(.closed(code), sockets: [number]))
        #if PlantedBugs
            if PlantedBug.relayKeepsRevoked.isOn { return }
        #endif
        detach(number, isClean: !code.isResumable)
    }

    mutating func expire(wallMs: Milliseconds) {
        let due = sockets.filter {
            wallMs >= min($1.identity.expiresAtMs, $1.probationEndMs ?? .max)
        }
        for (number, socket) in due.sorted(by: { $0.key < $1.key }) {
            end(number, wallMs >= socket.identity.expiresAtMs ? .tokenExpired : .drain)
        }
    }

    mutating func take(_ delivery: Delivery) {
        switch delivery.event.body {
        case .frame, .marks, .typingInGroup, .listed, .missed: queue.append(delivery)
        case .deviceRevoked(let device): end(delivery.slots, .deviceRevoked) { $0.device == device }
        case .accountDisabled(let user): end(delivery.slots, .accountDisabled) { $0.user == user }
        case .closed(let code): end(delivery.slots, code) { _ in true }
        }
    }

    private mutating func end(
        _ numbers: [UInt64], _ code: CloseCode, where isMeant: (Identity) -> Bool
    ) {
        for number in numbers {
            if let socket = sockets[number], isMeant(socket.identity) { end(number, code) }
        }
    }

    mutating func take(
        _ answer: SessionAnswer, to question: UInt64, of number: UInt64, wallMs: Milliseconds
    ) {
        var answer = answer
        switch answer {
        case .identity(let identity) where sockets[number] == nil && count < LinkLimits.socketsMax:
            sockets[number] = Socket(
                identity: identity, probationEndMs: wallMs + LinkLimits.probationMs)
        case .identity: answer = .failure(.linkIsFull)
        case .changes:
            // An earlier socket with the same number may have asked.
            let isOwn = sockets[number]?.attachedAt.map { $0 < question } == true
            if isOwn { sockets[number]?.probationEndMs = nil }
        case .failure(.socketEnded): end(number, .drain)
        case .failure(let error) where error.code == .unauthenticated:
            end([number], .deviceRevoked) { _ in true }
        default: break
        }
        queue.append(answer, to: question, of: number, user: sockets[number]?.identity.user)
    }

    /// The next frame, for the sockets that are still entitled to it.
    mutating func nextFrame(wallMs: Milliseconds) -> DownwardFrame? {
        while let (frame, asker, _) = queue.popFirst() {
            switch frame {
            case .welcome, .missed, .event(.closed, _), .answer(_, .identity), .answer(_, .result),
                .answer(_, .failure):
                return frame
            case .answer(let question, _):
                let isEntitled = asker.flatMap { identity(of: $0, wallMs: wallMs) } != nil
                return isEntitled ? frame : .answer(to: question, .failure(.socketEnded))
            case .event(let body, let numbers):
                let entitled = numbers.filter { sockets[$0]?.isEntitled(wallMs: wallMs) == true }
                if !entitled.isEmpty { return .event(body, sockets: entitled) }
            }
        }
        return nil
    }
}

import ChatEngine
import ChatModel
import ShardStore

/// A node's link to one source, with the commands and requests that wait for their answers.
final class SourceLink {
    /// A request of a read.
    struct Call {
        let read: UInt64
        let asker: UserID?
        var request: SourceRequest
        let sinceMs: Milliseconds
        /// Called for each part into which the request was divided.
        let answer: (SourceRequest, Result<[UInt8], ServiceError>) -> Void

        func fail(_ error: ServiceError) { answer(request, .failure(error)) }
    }

    var end: SourceLinkEnd<NoteToSource>
    /// The shards of which each read has a snapshot at this source.
    private(set) var pins: [UInt64: [ShardID]] = [:]
    /// How many unanswered commands each slot has.
    private(set) var slots: [Slot: Int] = [:]
    private var commands: [UInt64: (command: RemoteCommand, sinceMs: Milliseconds)] = [:]
    private var calls: [UInt64: Call] = [:]
    private var unsent: ArraySlice<Call> = []
    private var gathering = CommandGathering()
    private var weight = 0
    private var lastNumber: UInt64 = 0

    init(_ end: SourceLinkEnd<NoteToSource>) { self.end = end }

    var isIdle: Bool { pins.isEmpty && commands.isEmpty && calls.isEmpty }

    func send(_ command: RemoteCommand, of shard: ShardID, nowMs: Milliseconds) {
        lastNumber += 1
        commands[lastNumber] = (command, nowMs)
        slots[command.slot, default: 0] += 1
        gathering.add(lastNumber, bytes: command.bytes.count, for: shard)
    }

    /// Puts the commands that need not gather any longer into the next frame.
    func sendDueCommands() {
        for number in gathering.takeDue(isAnswered: { commands[$0] == nil }) {
            guard let command = commands[number]?.command else { continue }
            end.say(.command(number: number, command.slot, command.bytes))
        }
    }

    func finish(command number: UInt64, _ result: Result<CommandResult, ServiceError>) {
        guard let command = commands.removeValue(forKey: number)?.command else { return }
        slots[command.slot] = slots[command.slot].flatMap { $0 > 1 ? $0 - 1 : nil }
        command.answer(result)
    }

    func send(_ call: Call) {
        if case .rows(_, isFirst: true) = call.request.body {
            pins[call.read, default: []] += call.request.shards.map(\.shard)
        }
        unsent.append(call)
        sendCalls()
    }

    func finish(call number: UInt64, _ reply: Result<[UInt8], ServiceError>) {
        guard let call = calls.removeValue(forKey: number) else { return }
        weight -= call.request.weight
        call.answer(call.request, reply)
        sendCalls()
    }

    private func sendCalls() {
        while weight < SourceLimits.linkWeightMax, let call = unsent.popFirst() {
            lastNumber += 1
            calls[lastNumber] = call
            weight += call.request.weight
            end.say(.request(number: lastNumber, read: call.read, asker: call.asker, call.request))
        }
        if unsent.isEmpty { unsent = [] }
    }

    func release(_ read: UInt64) {
        if pins.removeValue(forKey: read) != nil { end.say(.release(read: read)) }
    }

    /// Stops waiting for what began before a time.
    func giveUp(before ms: Milliseconds, with error: ServiceError) {
        while let call = unsent.first, call.sinceMs < ms { unsent.removeFirst().fail(error) }
        for number in calls.filter({ $1.sinceMs < ms }).keys.sorted() {
            finish(call: number, .failure(error))
        }
        for number in commands.filter({ $1.sinceMs < ms }).keys.sorted() {
            finish(command: number, .failure(.unknownOutcome))
        }
    }
}

import ChatModel
import Platform
import Secrets
import Session
import Simulation
import Testing

@testable import NodeCore

extension NodeConfiguration {
    /// Small enough for a few messages to fill segments and memtables; without rate limits.
    static var small: NodeConfiguration {
        var configuration = NodeConfiguration(directory: "/magpie")
        configuration.passwordCost = .weak
        configuration.segmentBytes = 64 << 10
        configuration.pinnedSegmentsMax = 8
        configuration.memoryBudget = 256 << 10
        configuration.limits.isRateLimited = false
        return configuration
    }
}

extension NodeSeams {
    static func simulated(
        _ files: any FileSystem, _ scheduler: SimulatedScheduler = SimulatedScheduler(seed: 1)
    ) -> NodeSeams {
        NodeSeams(
            fileSystem: files, clock: scheduler.clock, random: SimulatedRandom(seed: 1),
            scheduler: scheduler)
    }
}

extension SimulatedFileSystem {
    /// Flips a bit in the first block of the table that has the messages, and returns its path.
    @discardableResult
    func damageLargestTable() throws -> String {
        let tables = paths.filter { $0.hasSuffix(".sst") }
        let path = try #require(tables.max { contents($0)?.count ?? 0 < contents($1)?.count ?? 0 })
        flipBit(path, offset: 5, bit: 1)
        return path
    }
}

extension Registration {
    init(_ name: String) {
        self.init(username: name, password: "a good password", displayName: nil, deviceName: "test")
    }
}

extension SignedIn {
    var identity: Identity { Identity(user: user.id, device: device, expiresAtMs: expiresAtMs) }
}

extension ChangeRequest {
    static func send(_ content: MessageContent, to target: SendTarget, cid: UInt64) -> Self {
        .message(.send(target, cid: id(cid), content: content))
    }

    static func edit(_ seq: UInt64, in room: ConversationID, to text: String, cid: UInt64) -> Self {
        .message(.edit(room, target: seq, cid: id(cid), content: .init(text: text)))
    }

    static func erase(_ seq: UInt64, in room: ConversationID, cid: UInt64) -> Self {
        .message(.erase(room, target: seq, cid: id(cid)))
    }

    private static func id(_ number: UInt64) -> ClientMessageID { .init(high: 0x8000, low: number) }
}

extension Result {
    var error: Failure? { if case .failure(let error) = self { error } else { nil } }
}

extension Result<CommandResult, ServiceError> {
    var sent: Sent? { if case .success(.sent(let sent)) = self { sent } else { nil } }

    var conversation: ConversationID? {
        if case .success(.conversation(let id, _)) = self { id } else { nil }
    }

    /// Why the change was not made, whether the node or the engine refused it.
    var refusal: ServiceError? { if case .success(.refused(let why)) = self { why } else { error } }
}

extension Entry {
    var text: String? { if case .message(let message) = body { message.content.text } else { nil } }
}

extension SearchView {
    var texts: [String] { hits.map { $0.entry.text ?? "" } }
}

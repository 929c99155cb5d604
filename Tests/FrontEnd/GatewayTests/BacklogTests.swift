import ChatModel
import FanOut
import NIOCore
import NIOPosix
import Session
import Synchronization
import Testing
import WebSocketCodec

@testable import Gateway

/// What waits in connections, and what becomes of those who cause it.
@Suite(.timeLimit(.minutes(2)))
struct BacklogTests {
    // The test and the event loop take turns with it.
    private final class Connection: ConnectionBacklogs.Holder, @unchecked Sendable {
        var entry: ConnectionBacklogs.Entry?
        var backlog: ConnectionBacklogs.Backlog = (0, 0)
        var isClosed = false

        func measureBacklog() -> ConnectionBacklogs.Backlog { backlog }
        func abort() { isClosed = true }
    }

    private static func patientNode(budgetBytes: Int) -> FakeNode {
        FakeNode(budgetBytes: budgetBytes) {
            ($0.stalledMs, $0.silenceMs, $0.isRateLimited) = (3_600_000, 7_200_000, false)
        }
    }

    private static func longSend(_ number: Int) -> String {
        let cid = ClientMessageID(high: 0x8000, low: UInt64(number))
        let text = String(repeating: "x", count: 16_000)
        return #"{"id":"m\#(number)","send":{"conversation":"\#(FakeNode.conversation)","#
            + #""cid":"\#(cid)","text":"\#(text)"}}"#
    }

    private func wait(_ gateway: Running, until condition: () -> Bool) async throws {
        while !condition() { try await gateway.pass(milliseconds: 5) }
    }

    @Test("The shares of a budget add up to it", arguments: [64, 256, 512, 65_536])
    func shares(megabytes: Int) {
        let budget = BacklogBudget(memoryBytes: megabytes << 20)
        let shares = [budget.connections, budget.answers, budget.changes].map(\.bytesMax)
        #expect(shares.allSatisfy { $0 >= 2 << 20 })
        #expect(shares.reduce(3 * budget.commandBytesMax, +) == max(32, megabytes / 4 - 32) << 20)
    }

    @Test("Those who have gone longest without progress are closed, until the rest fit")
    func order() async throws {
        let budget = BacklogBudget(bytes: 2_000)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let list = ConnectionBacklogs(budget, shortage: Shortage("", logger: .silent))
        let connections = (0..<5).map { _ in Connection() }
        func note(_ number: Int, bytes: Int, progress: Int = 0) async throws {
            connections[number].backlog = (bytes, progress)
            try await loop.submit {
                list.note((bytes, progress), of: connections[number], on: loop)
            }.get()
            // Each connection that is looked at takes one job of the loop.
            for _ in connections { try await loop.submit {}.get() }
        }
        for number in 0..<4 { try await note(number, bytes: 250) }
        #expect(budget.connections.bytes == 1_000 && !connections.contains { $0.isClosed })
        try await note(0, bytes: 250, progress: 1)
        // The list has not heard that this one has moved on.
        connections[1].backlog.progress = 1
        try await note(4, bytes: 250)
        #expect(connections.map(\.isClosed) == [false, false, true, false, false])
        #expect(budget.connections.bytes == 1_000)
        for number in 0..<5 { try await note(number, bytes: 0) }
        #expect(budget.connections.bytes == 0 && connections.allSatisfy { $0.entry == nil })
    }

    @Test("Sockets that stop reading share one budget, and a reader notices nothing")
    func stalledSockets() async throws {
        let (node, book) = (Self.patientNode(budgetBytes: 1 << 20), LogBook())
        let share = node.budget.connections
        node.change { $0.entries = (1...8).map(FakeNode.longEntry) }
        let pull = #"{"id":"p","pull":{"conversation":"\#(FakeNode.conversation)"}}"#
        try await withGateway(node: node, logger: book.logger) { gateway in
            let reader = try await gateway.session("reader")
            var phones: [TestConnection] = []
            for number in 0..<40 {
                let phone = try await gateway.session("phone\(number)")
                try await phone.pause()
                for _ in 0..<100 { phone.say(pull) }
                phones.append(phone)
            }
            try await wait(gateway) { node.seen { $0.detaches } >= 10 }
            reader.say(pull)
            _ = try await reader.text(containing: #""page""#)
            #expect(gateway.gateway.figures.connectionsWithoutMemory >= 10)
            #expect(book.all.filter { $0.contains("too much data waited") }.count == 1)
            #expect(gateway.gateway.warnings.first?.contains(#"setting "memory""#) == true)
            for connection in phones + [reader] { connection.close() }
            try await wait(gateway) { gateway.gateway.figures.sockets == 0 }
            try await wait(gateway) { node.budget.answers.bytes == 0 }
            #expect(share.bytes == 0)
        }
    }

    @Test("An answer of which the system has taken a part counts with its whole buffer")
    func partlyTakenAnswer() async throws {
        let node = Self.patientNode(budgetBytes: 32 << 20)
        node.change { $0.entries = (1...7).map(FakeNode.longEntry) }
        let pull = #"{"id":"p","pull":{"conversation":"\#(FakeNode.conversation)"}}"#
        try await withGateway(node: node) { gateway in
            let phone = try await gateway.session("phone")
            try await phone.pause()
            while node.budget.connections.bytes == 0 {
                let sent = gateway.gateway.figures.framesSent
                phone.say(pull)
                try await wait(gateway) { gateway.gateway.figures.framesSent > sent }
            }
            #expect(node.budget.connections.bytes > 128 << 10)
            phone.close()
        }
    }

    @Test("Requests that never end count too")
    func unfinishedRequests() async throws {
        let node = Self.patientNode(budgetBytes: 512 << 10)
        try await withGateway(node: node) { gateway in
            var held: [TestConnection] = []
            for _ in 0..<10 {
                let connection = try await gateway.connect()
                connection.send(
                    "POST /v1/accounts HTTP/1.1\r\nHost: a\r\nContent-Length: 70000\r\n\r\n"
                        + String(repeating: " ", count: 60_000))
                held.append(connection)
            }
            try await wait(gateway) { gateway.gateway.figures.connectionsWithoutMemory >= 5 }
            #expect(node.budget.connections.bytes <= 256 << 10)
            for connection in held { connection.close() }
            try await wait(gateway) { node.budget.connections.bytes == 0 }
        }
    }

    @Test("Frames that never end count too")
    func unfinishedFrames() async throws {
        let node = Self.patientNode(budgetBytes: 512 << 10)
        try await withGateway(node: node) { gateway in
            var sockets: [TestConnection] = []
            for number in 0..<10 {
                let socket = try await gateway.session("trickler\(number)")
                let frame = socket.frame(.text, [UInt8](repeating: 32, count: 60_000))
                socket.send(Array(frame.dropLast()))
                sockets.append(socket)
            }
            // Four of them fit.
            try await wait(gateway) { gateway.gateway.figures.sockets <= 4 }
            #expect(node.budget.connections.bytes <= 256 << 10)
            for socket in sockets { socket.close() }
        }
    }

    @Test(
        "A socket is not read while too many bytes of its changes wait for the node",
        arguments: [(false, 33), (true, 1)])
    func unansweredChanges(isTight: Bool, taken: Int) async throws {
        let node = Self.patientNode(budgetBytes: 32 << 20)
        node.change { $0.unanswered = [] }
        if isTight { node.budget.changes.add(2 << 20) }
        try await withGateway(node: node) { gateway in
            let (writer, other) = (try await gateway.session("ada"), try await gateway.session("b"))
            for number in 1...50 { writer.say(Self.longSend(number)) }
            try await wait(gateway) { node.seen { $0.unanswered?.count ?? 0 } >= taken }
            for _ in 0..<20 {
                other.say(#"{"id":"p","ping":{}}"#)
                _ = try await other.text(containing: "pong")
            }
            let waiting = node.state.withLock { $0.unanswered.take() ?? [] }
            #expect(waiting.count == taken)
            for answer in waiting { answer(.result(.done)) }
            _ = try await writer.text(containing: #""m50""#)
            for connection in [writer, other] { connection.close() }
        }
    }

    @Test("Long events that an event loop cannot take are dropped, and short ones are not")
    func longEvents() async throws {
        let node = FakeNode(budgetBytes: 1 << 20)
        let events = MultiThreadedEventLoopGroup.singleton.next()
        let loop = SocketLoop(
            eventLoop: events, node: node, host: FakeHost(),
            configuration: GatewayConfiguration(host: "localhost", port: 0),
            audit: Audit(logger: .silent, clock: { 0 }),
            backlogs: ConnectionBacklogs(node.budget, shortage: Shortage("", logger: .silent)))
        let entries = [FakeNode.longEntry(1), FakeNode.entry(2, MessageContent(text: "short"))]
        let batch = entries.flatMap {
            Array(
                repeating: Delivery(event: SharedEvent(.frame(.entry($0))), slots: [1]), count: 100)
        }
        for round in 1...2 as ClosedRange<UInt64> {
            loop.deliver(batch)
            // 33 of the long ones fill 512 KiB.
            #expect(loop.figures.eventsDropped == round * 67)
            try await events.submit {}.get()
        }
    }

    @Test("A full server answers probes and operators, also behind silent connections")
    func spareConnections() async throws {
        let book = LogBook()
        let configure = { (configuration: inout GatewayConfiguration) in
            configuration.fitOpenFiles(connections: 1)
            configuration.headerTimeout = .hours(1)
        }
        try await withGateway(configure: configure, logger: book.logger) { gateway in
            var held = [try await gateway.session("first")]
            #expect(gateway.gateway.warnings.isEmpty)
            for _ in 0..<80 { held.append(try await gateway.connect()) }
            for path in ["/healthz", "/readyz?writes=1", "/metrics", "/status"] {
                let answer = try await gateway.request("GET", path)
                #expect(answer.status == 200 && answer["connection"] == "close", "\(path)")
            }
            #expect(try await gateway.request("GET", "/admin/nothing").status == 404)
            #expect(try await gateway.request("GET", "/").status == 503)
            #expect(book.all.filter { $0.contains("all 1 connections") }.count == 1)
            #expect(gateway.gateway.warnings.first?.contains("LimitNOFILE=") == true)
            for connection in held { connection.close() }
        }
    }
}

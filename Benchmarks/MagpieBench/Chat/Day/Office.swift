import NIOCore

/// The clients of all who are online during the working day.
///
/// All stored variables are touched on the load generator's loop only.
final class Office: LinkSource, @unchecked Sendable {
    /// The web client pings after 60 to 90 % of the 45 seconds that the server asks for.
    private static let pingPause: TimeAmount = .milliseconds(33_750)

    private let day: WorkingDay
    private let server: any ChatServer
    private var clients: [DayClient] = []

    init(_ day: WorkingDay, server: any ChatServer) {
        self.day = day
        self.server = server
    }

    func makeLink(
        _ index: Int, attempt: Int, on loop: any EventLoop, report: @escaping (LinkEvent) -> Void
    ) -> Link {
        if index == clients.count { clients.append(DayClient(person: index, day: day, on: loop)) }
        return server.makeLink(for: clients[index], attempt: attempt, on: loop, report: report)
    }

    /// The clients ping in turn, by the clock and not by the pace.
    func startPinging(on loop: any EventLoop) -> RepeatedTask {
        let pause = TimeAmount.nanoseconds(Self.pingPause.nanoseconds / Int64(day.online))
        let turn = NIOLoopBoundBox(0, eventLoop: loop)
        return loop.scheduleRepeatedTask(initialDelay: pause, delay: pause) { [self] _ in
            clients[turn.value % clients.count].link?.ping()
            turn.value += 1
        }
    }

    /// Does what the script has between this message and the next.
    func act(after number: UInt64, _ load: LoadGenerator) {
        for (person, act) in day.acts(after: number) {
            switch act {
            case .open(let conversation, let loads):
                clients[person].open(conversation, loads: loads)
            case .type(let conversation): clients[person].link?.type(in: conversation)
            case .reconnect: load.reconnect(person)
            }
        }
    }

    /// What all clients have heard since the last call.
    func takeHeard() -> [DayClient.Signal: Int] {
        defer { for client in clients { client.heard = [:] } }
        return clients.reduce(into: [:]) { $0.merge($1.heard, uniquingKeysWith: +) }
    }
}

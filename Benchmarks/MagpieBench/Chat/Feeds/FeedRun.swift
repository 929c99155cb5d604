import NIOCore

/// Measures the requests of users who come back, on one node with one data shard.
final class FeedRun {
    /// The figures of one request, for each size.
    typealias Row = [[Figure]]

    /// Conversations that get a message while the user is away.
    static let changes = 5
    /// Others write to so many groups.
    static let othersGroups = 1_000
    private static let startsMax = 3

    private let start: () throws -> MagpieNodes
    private let port: Int
    private let loop: any EventLoop
    private let repetitions: Int
    private var nodes: MagpieNodes
    /// One for each size, with a position at which they know everything.
    private var users: [(reader: FeedReader, cursor: FeedLink.Cursor)] = []

    /// Calls `start` for each start of the node, which must keep its data.
    init(
        port: Int, loop: any EventLoop, repetitions: Int, start: @escaping () throws -> MagpieNodes
    ) throws {
        (self.port, self.loop, self.repetitions, self.start) = (port, loop, repetitions, start)
        nodes = try start()
    }

    /// Gives a row for each request, and stops the node.
    func perform(sizes: [Int]) throws -> [Row] {
        defer { nodes.stop() }
        let progress = Progress(weights: sizes.map { Double($0 + 1_000) } + [5_000, 5_000])
        defer { progress.end() }
        for size in sizes {
            progress.step("making \(size) conversations")
            let reader = try FeedReader(
                conversations: size, pool: nodes.pools[0], port: port, loop: loop)
            users.append((reader, try reader.settledCursor()))
        }
        progress.step("requests while others write")
        let others = try Writers(
            count: 1, groups: Self.othersGroups, nodes: nodes, port: port, loop: loop)
        let rows = try others.write(inFlight: 1, during: whileOthersWrite)
        progress.step("first requests after a start")
        return try rows + [
            afterStart("Resume, nothing changed") { try $0.visit($1).resume },
            afterStart("First page of the list") { reader, _ in try reader.list() },
        ]
    }

    private typealias Request = (FeedReader, FeedLink.Cursor) throws -> FeedLink.Exchange

    private func whileOthersWrite(_ load: LoadGenerator) throws -> [Row] {
        func row(_ name: String, _ request: Request) throws -> Row {
            var results: Row = []
            let (window, seconds) = try load.measure {
                results = try medians(name, of: repetitions, request)
                // A few requests can be over before a slow server has answered one message.
                try load.awaitAcknowledgement()
            }
            let rate = Double(window.acknowledged) / seconds
            return results.map { $0 + [Figure("\(name): others' messages a second", "", rate)] }
        }
        // The first message waits until the writer has got the list of all their groups.
        try load.awaitAcknowledgement()
        var rows = try [
            row("Ping") { try $0.visit($1).ping },
            row("Resume, nothing changed") { try $0.visit($1).resume },
        ]
        for (reader, _) in users {
            for group in reader.groups.prefix(Self.changes) { try reader.receive(in: group) }
        }
        rows.append(
            try row("Resume, \(Self.changes) conversations changed") { try $0.visit($1).resume })
        var count = 0
        for (name, limit) in [("First page of the list", nil), ("First 10 of the list", 10)] {
            rows.append(
                try row(name) { reader, _ in
                    // The order must differ from that of the request before.
                    count += 1
                    try reader.receive(in: reader.groups[count / users.count % reader.groups.count])
                    return try reader.list(limit: limit)
                })
        }
        users = try users.map { ($0.reader, try $0.reader.visit($0.cursor).resume.cursor) }
        // A position that is still the newest at the start would spare a resume its reads.
        try load.ask { $0.beginWindow() }
        Pause.seconds(1)
        try load.awaitAcknowledgement()
        return rows
    }

    private func afterStart(_ name: String, _ request: Request) throws -> Row {
        try medians(name + ", after a start", of: min(repetitions, Self.startsMax)) {
            nodes.stop()
            nodes = try start()
            var reader = $0
            reader.pool = nodes.pools[0]
            return try request(reader, $1)
        }
    }

    /// The users take turns, so that a slow moment of the machine hits all alike.
    private func medians(_ name: String, of count: Int, _ request: Request) throws -> Row {
        let rounds = try (0..<count).map { _ in
            try users.map { user in
                // The server finishes with the last socket meanwhile.
                Pause.milliseconds(20)
                return try request(user.reader, user.cursor)
            }
        }
        return users.indices.map { index in
            let all = rounds.map { $0[index] }
            return [
                Figure(name, "ms", all.map { Double($0.nanoseconds) / 1e6 }.median),
                Figure("\(name): answer", "B", all.map { Double($0.bytes) }.median),
                Figure("\(name): listed", "", all.map { Double($0.conversations) }.median),
            ]
        }
    }
}

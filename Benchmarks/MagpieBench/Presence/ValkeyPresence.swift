import ChatModel
import NIOCore

/// A Valkey or Redis of the benchmark's own, with one expiring key for each user.
final class ValkeyPresence: PresenceStore {
    static let settings =
        "keys of 16 bytes, values of 7, SET with EX and GET in pipelines of \(depth) over a Unix "
        + "socket, no persistence; for expiry, notifications with \(eagerExpiry); only the "
        + "server's processor time counts"

    private static let depth = 256
    /// Both are the highest that Valkey takes. By default it leaves up to a tenth of keys overdue.
    private static let eagerExpiry = "active-expire-effort 10 hz 500"
    /// The value has room for a state and a last seen time.
    private static let value = bulk("present")
    private static let channel = "__keyevent@0__:expired"

    private let server: ChildProcess
    private let commands: ValkeySocket
    private let events: ValkeySocket

    init(program: String, directory: String) throws {
        let path = directory + "/valkey"
        let arguments = [
            "--port", "0", "--unixsocket", path, "--dir", directory, "--save", "",
            "--client-output-buffer-limit", "pubsub", "0", "0", "0",
        ]
        let server = try ChildProcess.server(program, arguments, log: path + ".log")
        _ = Pause.until(10) { !server.isRunning || (try? ValkeySocket(path: path)) != nil }
        do {
            (commands, events) = try (ValkeySocket(path: path), ValkeySocket(path: path))
        } catch {
            server.kill()
            throw EngineError("\(program) did not start: \(server.lastWords)")
        }
        self.server = server
    }

    var process: Int32 { server.identifier }

    func refresh(_ users: some Sequence<UserID>) throws {
        let rest = Self.value + Self.bulk("EX") + Self.bulk("300")
        try pipeline("*5\r\n" + Self.bulk("SET"), users, answer: "+OK\r\n") { _ in rest }
    }

    func lookUp(_ users: some Sequence<UserID>) throws {
        try pipeline("*2\r\n" + Self.bulk("GET"), users, answer: Self.value) { _ in "" }
    }

    func schedule(_ wave: ExpiryWave) throws {
        try pipeline("*3\r\n" + Self.bulk("PEXPIREAT"), wave.users, answer: ":1\r\n") {
            Self.bulk(String(wave.deadlineMs(of: $0)))
        }
        // These settings come last, so that they cost the other measures nothing.
        try commands.call(
            ByteBuffer(string: "CONFIG SET notify-keyspace-events Ex \(Self.eagerExpiry)\r\n"),
            expecting: ByteBuffer(string: "+OK\r\n"))
        try events.call(
            ByteBuffer(string: "SUBSCRIBE \(Self.channel)\r\n"),
            expecting: ByteBuffer(string: Self.head(of: "subscribe") + ":1\r\n"))
    }

    func listen(_ wave: inout ExpiryWave) throws {
        let headBytes = (Self.head(of: "message") + "$16\r\n").utf8.count
        var input = ByteBuffer()
        while !wave.isOver {
            guard try events.receive(into: &input, withinMs: 100) else { continue }
            let nowMs = ExpiryWave.nowMs
            while let message = input.readSlice(length: headBytes + 18),
                let number: UInt64 = message.getInteger(at: headBytes + 8)
            {
                wave.noteExpiry(of: UserID(number: number), atMs: nowMs)
            }
            input.discardReadBytes()
        }
    }

    func close() { server.kill() }

    /// Sends a command for each user: `head`, the user's key, and `rest`.
    private func pipeline(
        _ head: String, _ users: some Sequence<UserID>, answer: String, rest: (UserID) -> String
    ) throws {
        var (batch, answers) = (ByteBuffer(), ByteBuffer())
        for (place, user) in users.enumerated() {
            batch.writeString(head)
            batch.writeStaticString("$16\r\n")
            batch.writeMultipleIntegers(user.high, user.low)
            batch.writeStaticString("\r\n")
            batch.writeString(rest(user))
            answers.writeString(answer)
            guard (place + 1) % Self.depth == 0 else { continue }
            try commands.call(batch, expecting: answers)
            batch.clear()
            answers.clear()
        }
        try commands.call(batch, expecting: answers)
    }

    private static func head(of event: String) -> String { "*3\r\n" + bulk(event) + bulk(channel) }

    private static func bulk(_ text: String) -> String { "$\(text.utf8.count)\r\n\(text)\r\n" }
}

import NIOCore
import Testing
import WebSocketCodec
import WireProtocol

@testable import MagpieBench

private let millisecond: UInt64 = 1_000_000

@Suite struct TallyTests {
    /// Messages 1 to 100 in one second, between two people.
    private var pair = Tally(Scene(kind: .direct, people: 2), numbers: 1..<101, rate: 100, start: 0)

    private mutating func deliver(_ numbers: Range<UInt64>, at time: (UInt64) -> UInt64) {
        for number in numbers { pair.deliver(number, to: Int(number + 1) % 2, at: time(number)) }
    }

    @Test("Every message that was due during a stall counts its wait")
    mutating func stall() {
        deliver(1..<101) { max(($0 - 1) * 10 + 1, 800) * millisecond }
        #expect(pair.isSustained)
        #expect(pair.latencies.summary.maxUs == 800_000)
        #expect(abs(pair.latencies.summary.p50Us - 300_000) < 3_000)
    }

    @Test("A server that delivers everything at half the rate does not sustain it")
    mutating func backlog() {
        deliver(1..<101) { $0 * 20 * millisecond }
        #expect(pair.lost == 0)
        #expect(pair.deliveredRate == 50)
        #expect(!pair.isSustained)
    }

    @Test("A rate that is not sustained has an endless latency, and so have the higher ones")
    mutating func unsustained() {
        deliver(1..<101) { $0 * 20 * millisecond }
        let meter = ServerMeter(servers: [], directory: "/")
        let usage = ServerUsage(from: meter, to: meter, seconds: 2)
        let report = Report("chat")
        report.add(
            [Delivery(tally: pair, usage: usage)], of: .magpie,
            rates: [100, 2_000], seconds: 1, archived: [UInt8](repeating: 1, count: 101))
        #expect(report.values("100/s for 1 s", "p99") == [.infinity])
        #expect(report.values("2,000/s for 1 s", "p99") == [.infinity])
        #expect(report.values("100/s for 1 s", "processor time").isEmpty)
        #expect(report.values("100/s for 1 s", "lost") == [0])
        #expect(report.values("any rate for 1 s", "most messages delivered") == [50])
    }

    @Test("A refused message is not lost, and neither may be missing from a sustained rate")
    mutating func refusal() {
        deliver(1..<99) { $0 * 10 * millisecond }
        pair.refuse(99, at: 990 * millisecond)
        #expect(pair.lost == 1)
        #expect(!pair.isSustained)
    }

    @Test("Late, missing and refused deliveries all count against the one in a hundred")
    mutating func onTime() {
        deliver(1..<99) { ($0 * 10 + 39) * millisecond }
        pair.refuse(100, at: 990 * millisecond)
        #expect(!pair.isOnTime)
        var slower = pair
        deliver(99..<100) { ($0 * 10 + 39) * millisecond }
        slower.deliver(99, to: 0, at: (990 + 40) * millisecond)
        #expect(pair.isOnTime)
        #expect(!slower.isOnTime)
        #expect(slower.onTimeShare == 0.98)
    }

    @Test("A trial ends as soon as too many deliveries are late, and a measurement goes on")
    mutating func trial() {
        deliver(1..<2) { _ in 100 * millisecond }
        #expect(!pair.isOver(at: 100 * millisecond, isTrial: true))
        deliver(2..<3) { _ in 100 * millisecond }
        #expect(pair.isOver(at: 100 * millisecond, isTrial: true))
        #expect(!pair.isOver(at: 100 * millisecond, isTrial: false))
    }

    @Test("Only delivered messages can be missing from the archive")
    mutating func archive() {
        deliver(1..<4) { $0 * 10 * millisecond }
        let verdict = pair.compare(archived: [0, 1, 0, 2] + [UInt8](repeating: 0, count: 97))
        #expect(verdict == (missing: 1, repeated: 1))
    }

    @Test("In a group, neither the sender's echo nor a repeat stands in for a member")
    func group() {
        var tally = Tally(Scene(kind: .group, people: 3), numbers: 1..<2, rate: 1, start: 0)
        for person in [1, 0, 0] { tally.deliver(1, to: person, at: millisecond) }
        #expect([tally.deliveries, tally.repeated, tally.lost] == [1, 1, 1])
        tally.deliver(1, to: 2, at: 7 * millisecond)
        #expect(tally.isSustained)
        #expect(tally.completions.summary.p50Us == 7_000)
    }
}

/// Skims the frames that begin with an "s".
private final class SkimmingSocket: MagpieSocket {
    var frames: [String] = []
    var taken = 0

    override func skim(_ frame: UnsafeRawBufferPointer) -> Bool {
        guard frame.first == UInt8(ascii: "s") else { return false }
        frames.append(String(decoding: frame, as: UTF8.self))
        return true
    }

    override func take(_ frame: ByteBuffer) throws {
        frames.append(String(buffer: frame))
        taken += 1
    }
}

@Suite struct ChatLinkTests {
    @Test(
        "Each frame is skimmed or taken once, in order, at any split",
        arguments: [1, 2, 5, 6, 7, 999])
    func skimming(step: Int) throws {
        let link = SkimmingSocket(.json, port: 1, seed: 1) { _ in }
        let bench = try Bench(link)
        let words = String(decoding: try bench.written(), as: UTF8.self)
            .split(whereSeparator: \.isWhitespace)
        let key = words[try #require(words.firstIndex(of: "Sec-WebSocket-Key:")) + 1]
        let accept = WebSocketHandshake.accept(forKey: String(key))
        var bytes = Array("HTTP/1.1 101 OK\r\nSec-WebSocket-Accept: \(accept)\r\n\r\n".utf8)
        // "ā" ends in the byte with which a text frame begins.
        let frames = ["skim", String(repeating: "s", count: 300), "take", "tā\u{2}ss", "", "skim"]
        for frame in frames {
            bytes += WebSocketFrame.encode(.text, ByteBuffer(string: frame)).readableBytesView
        }
        try bench.hear(bytes, step: step)
        #expect(link.frames == frames)
        if step > bytes.count { #expect(link.taken == 3) }
    }

    @Test("An XMPP link joins the room and hears messages at any split", arguments: [1, 7, 4_096])
    func xmpp(step: Int) throws {
        let heard = Heard()
        let scene = Scene(kind: .group, people: 3)
        let bench = try Bench(
            XMPPLink(
                person: 2, scene: scene, seats: ["all@conference.localhost/user2"],
                report: heard.note))
        let stream = "<?xml version='1.0'?><stream:stream id='1'>"
        let greeting = """
            \(stream)<stream:features><mechanisms><m>PLAIN</m></mechanisms></stream:features>\
            <success/>\(stream)<stream:features><bind/></stream:features> \
            <iq type='result'><bind><jid>user2@localhost/a</jid></bind></iq><presence/>
            """
        try bench.hear(Array(greeting.utf8), step: step)
        #expect(heard.events.isEmpty)
        let written = ByteBuffer(bytes: try bench.written())
        #expect(written.index(after: "to='all@conference.localhost/user2'") != nil)
        let room = """
            <presence><x><status code='110'/></x></presence><message><subject/></message>\
            <message id='bench-000000000000002a'><body>a &lt; b</body></message>\
            <message type='error' id='bench-000000000000002b'><error/></message>\
            <stream:error><conflict/></stream:error>
            """
        try bench.hear(Array(room.utf8), step: step)
        #expect(heard.events == ["opened", "delivered 42", "refused 43", "closed"])
    }

    @Test("A link to Magpie pulls what a gap announces, and takes nothing beyond it from the page")
    func gap() throws {
        func message(_ build: (inout ByteBuffer) -> Void) -> [UInt8] {
            var bytes = ByteBuffer()
            build(&bytes)
            return Array(bytes.readableBytesView)
        }
        func entry(_ seq: Int) -> [UInt8] {
            message {
                $0.writeField(1, [0x63])
                $0.writeField(2, seq)
                $0.writeField(4, UInt64(seq).hexDigits)
                $0.writeField(7, [])
            }
        }
        let heard = Heard()
        let user = MagpieLink.User(token: "", conversations: [])
        let link = ReceivingLink(user: user, port: 1, seed: 1, report: heard.note)
        let bench = try Bench(link)
        _ = try bench.written()
        try link.take(ByteBuffer(bytes: message { $0.writeField(6, entry(1)) }))
        #expect(try bench.written().isEmpty)
        // A gap starts like an entry.
        try link.take(ByteBuffer(bytes: message { $0.writeField(7, entry(3)) }))
        #expect(try !bench.written().isEmpty)
        let page = message { page in
            page.writeField(1, [0x63])
            for seq in 2...4 { page.writeField(2, entry(seq)) }
        }
        let frame = message {
            $0.writeField(1, Array("to 3".utf8))
            $0.writeField(11, page)
        }
        try link.take(ByteBuffer(bytes: frame))
        #expect(heard.events == ["delivered 1", "delivered 2", "delivered 3"])
    }

    @Test("A message that only one of two archives holds is missing")
    func copies() throws {
        let rows = ["1", "1", "2", "3", "3", "3"]
        #expect(try XMPPServer.count(rows, last: 4) { _ in 2 } == [0, 1, 0, 2, 0])
        #expect(throws: EngineError.self) { try XMPPServer.count(["5"], last: 4) { _ in 1 } }
    }
}

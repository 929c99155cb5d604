import NIOCore
import NIOEmbedded
import Testing

@testable import MagpieBench

private let corpus = ["hi", String(repeating: "four", count: 10), "a\u{1}b"]
private let day = WorkingDay(people: 1_000, corpus: corpus, seed: 1)

@Suite struct WorkingDayTests {
    @Test("The script follows from its seed")
    func seeds() {
        func script(_ seed: UInt64) -> [WorkingDay.Message] {
            (1...100).map(WorkingDay(people: 1_000, corpus: corpus, seed: seed).message)
        }
        #expect(script(1) == script(1))
        #expect(script(1) != script(2))
    }

    @Test("Any cycle of messages has the same mix of conversations", arguments: [1, 77, 1 << 40])
    func mix(first: UInt64) {
        var sizes: [Int: Int] = [:]
        for number in first..<first + UInt64(WorkingDay.cycle) {
            let message = day.message(number)
            let members = day.members[message.conversation]
            sizes[members.count, default: 0] += 1
            #expect(members.contains(message.writer) && message.writer < 500)
            let others = members.filter { $0 < 500 && $0 != message.writer }
            #expect(message.reader.map(others.contains) ?? others.isEmpty)
            let scene = Scene(kind: .day, people: 1_000, day: day)
            #expect(scene.receivers(of: number) == others.count)
        }
        #expect(sizes == [2: 25, 5: 10, 10: 6, 20: 5, 50: 3, 200: 1])
    }

    @Test("A writer opens the conversation, and then types once for every 15 bytes")
    func typing() throws {
        let number = try #require((100..<103).first { day.text($0).count == 40 })
        let message = day.message(number)
        let acts = (number - 40..<number).flatMap(day.acts).filter { $0.person == message.writer }
        let typing = WorkingDay.Act.type(conversation: message.conversation)
        let opening = WorkingDay.Act.open(conversation: message.conversation, loads: false)
        #expect(
            acts.map(\.act).filter { $0 == typing || $0 == opening } == [
                opening, typing, typing, typing,
            ])
    }

    @Test("Texts have no characters that XML cannot carry")
    func texts() { #expect((0..<3).map(day.text).contains(Array("a b".utf8))) }

    @Test(
        "The search ends within a quarter of the highest pace, after few trials",
        arguments: [0, 2, 3, 19, 20, 21, 700, 5_000, 9_000])
    func search(limit: Int) {
        var search = PaceSearch(in: 2...5_000)
        var tried = [20]
        search.note(20, hasPassed: 20 <= limit)
        while let pace = search.next {
            tried.append(pace)
            search.note(pace, hasPassed: pace <= limit)
        }
        #expect(tried.count <= 8 && tried == tried.distinct)
        #expect((min(limit, 5_000) * 4 / 5...min(limit, 5_000)).contains(search.passed ?? 0))
    }
}

private final class NotedLink: Link, DayLink {
    var said: [String] = []

    func show(_ conversation: Int, leaving previous: Int?) { said.append("show \(conversation)") }
    func load(_ conversation: Int) { said.append("load \(conversation)") }
    func type(in conversation: Int) {}
    func mark(_ conversations: [Int]) { said.append("mark \(conversations)") }
    func react(to number: UInt64, at position: UInt64, in conversation: Int) {
        said.append("react \(position)")
    }
    func ping() {}
}

@Suite struct DayClientTests {
    private let link = NotedLink { _ in }

    @Test("Entries of one pause share a mark, which says read only once the conversation is open")
    func marks() {
        let loop = EmbeddedEventLoop()
        let client = DayClient(person: 0, day: day, on: loop)
        client.attach(link)
        client.advance(7, to: 1)
        client.advance(8, to: 1)
        client.advance(9, to: 1, isOwn: true)
        loop.advanceTime(by: .milliseconds(149))
        client.advance(7, to: 2)
        #expect(link.said.isEmpty)
        loop.advanceTime(by: .milliseconds(1))
        #expect(client.marks[7] == DayClient.Marks(delivered: 2, read: 0))
        client.open(7, loads: true)
        loop.advanceTime(by: .seconds(1))
        client.open(7, loads: false)
        loop.advanceTime(by: .seconds(1))
        #expect(client.marks[7] == DayClient.Marks(delivered: 2, read: 2))
        #expect(link.said == ["mark [7, 8]", "show 7", "load 7", "mark [7]"])
    }

    @Test("Marks that were due while offline leave with the next connection")
    func offline() {
        let loop = EmbeddedEventLoop()
        let client = DayClient(person: 0, day: day, on: loop)
        client.attach(link)
        link.close()
        client.advance(7, to: 1)
        loop.advanceTime(by: .seconds(1))
        let next = NotedLink { _ in }
        client.attach(next)
        #expect([link.said, next.said] == [[], ["mark [7]"]])
    }

    @Test("A message that comes again in a page is no news, and gets one reaction")
    func repeats() throws {
        let loop = EmbeddedEventLoop()
        let number = try #require((1..<1_000).first { day.message($0).reactor != nil })
        let client = DayClient(
            person: try #require(day.message(number).reactor), day: day, on: loop)
        client.attach(link)
        let news = [client.receive(number, at: 5), client.receive(number, at: 5)]
        loop.advanceTime(by: .seconds(1))
        #expect(news == [true, false])
        #expect(link.said == ["mark [\(day.message(number).conversation)]", "react 5"])
    }
}

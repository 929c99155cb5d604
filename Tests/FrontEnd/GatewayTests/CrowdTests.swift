import ChatModel
import NIOCore
import Testing

@testable import Gateway

/// What one network, one connection and one request may take of the front end.
struct CrowdTests {
    private func crowd(_ change: (inout GatewayConfiguration) -> Void = { _ in }) -> Crowd {
        var configuration = GatewayConfiguration(host: "127.0.0.1", port: 0)
        change(&configuration)
        return Crowd(configuration)
    }

    @Test("one network has half of all connections, and one that ends makes room")
    func connections() {
        let crowd = crowd { $0.connectionsMax = 20 }
        #expect((0..<12).filter { _ in crowd.enter("192.0.2.1") }.count == 10)
        #expect(crowd.enter("192.0.2.2"))
        crowd.leave("192.0.2.1")
        #expect(crowd.enter("192.0.2.1"))
        #expect((0..<40).allSatisfy { _ in crowd.enter("") }, "the machine itself, and proxies")
    }

    @Test("a flood of requests from one network is refused, with a time, and others are not")
    func requests() throws {
        let crowd = crowd()
        let refusals = (0..<25_000).compactMap { _ in crowd.refusal(ofRequestFrom: "192.0.2.1") }
        #expect((4_000...5_000).contains(refusals.count))
        #expect(try #require(refusals.first?.retryAfterMs) > 0)
        #expect(crowd.refusal(ofRequestFrom: "192.0.2.2") == nil)
        #expect(crowd.refusals.requests == UInt64(refusals.count))
        let open = self.crowd { $0.rateFactor = nil }
        #expect((0..<25_000).allSatisfy { _ in open.refusal(ofRequestFrom: "192.0.2.1") == nil })
    }

    @Test("a body may rest for half a minute, then it must bring 1 KB a second")
    func pace() {
        var pace = BodyPace(grace: .seconds(30))
        var now = NIODeadline.now()
        func wait(_ seconds: Int64, thenTake bytes: Int) -> Bool {
            pace.wait(now)
            now = now + .seconds(seconds)
            return pace.took(bytes, now)
        }
        #expect(wait(29, thenTake: 1))
        // The disk here was busy for an hour: no fault of the client's.
        now = now + .hours(1)
        let isGoodAfterwards = pace.took(1, now)
        #expect(isGoodAfterwards)
        #expect(wait(10, thenTake: 10_240))
        #expect(wait(70, thenTake: 102_400))
        #expect(!wait(200, thenTake: 1))
    }

    @Test("who sends a body byte by byte is let go")
    func slowBody() async throws {
        try await withGateway(configure: { $0.bodyGrace = .milliseconds(200) }) { gateway in
            let connection = try await gateway.connect()
            let start = ContinuousClock.now
            connection.send("POST /v1/sessions HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n")
            for _ in 0..<10 {
                connection.send(" ")
                try await gateway.pass(milliseconds: 50)
            }
            #expect(await !connection.hasRead(1))
            // Idle connections end after a minute anyway.
            #expect(ContinuousClock.now - start < .seconds(30))
            connection.close()
        }
    }

    @Test("frames of one who has asked for too much wait, and those of others don't")
    func rest() async throws {
        try await withGateway(configure: { $0.restMsMax = 3_600_000 }) { gateway in
            let eager = try await gateway.session("eager")
            let greedy = try await gateway.session("greedy")
            let other = try await gateway.session("other")
            gateway.node.change {
                $0.rests[FakeNode.user("eager")] = 300
                $0.rests[FakeNode.user("greedy")] = 3_600_000
            }
            func ask(_ connection: TestConnection, _ id: String) async throws {
                connection.say(#"{"id":"\#(id)","activity":{"active":true}}"#)
                _ = try await connection.text(containing: id)
            }
            try await ask(greedy, "first")
            greedy.say(#"{"id":"last","search":{"q":"x"}}"#)
            try await ask(other, "second")

            let start = ContinuousClock.now
            try await ask(eager, "third")
            try await ask(eager, "fourth")
            #expect(ContinuousClock.now - start >= .milliseconds(300))
            #expect(gateway.node.seen { $0.searches.isEmpty })
            for connection in [eager, greedy, other] { connection.close() }
        }
    }

    @Test("being told to slow down takes its time")
    func pause() async throws {
        let body = #"{"username":"eager","password":"a good password"}"#
        try await withGateway(configure: { $0.refusalPause = .milliseconds(600) }) { gateway in
            let start = ContinuousClock.now
            let refused = try await gateway.request("POST", "/v1/sessions", json: body)
            #expect(refused.status == 429)
            #expect(ContinuousClock.now - start >= .milliseconds(300))
        }
    }
}

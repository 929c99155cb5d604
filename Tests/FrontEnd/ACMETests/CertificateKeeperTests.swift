import Foundation
import Logging
import NIOPosix
import Secrets
import Synchronization
import Testing

@testable import ACME

@Suite struct CertificateKeeperTests {
    private static let day: Int64 = 86_400

    /// A server with a folder of its own, whose names all lead to it.
    private final class Server: Sendable {
        let authority: TestAuthority
        let folder = NSTemporaryDirectory() + "acme-" + UUID().uuidString
        private let shown = Mutex<[(chain: String, key: String)]>([])

        init(_ authority: TestAuthority) { self.authority = authority }

        deinit { try? FileManager.default.removeItem(atPath: folder) }

        /// What each certificate says that was shown since the last look.
        func certificates() -> [CertificateFacts] {
            let pairs = shown.withLock { shown in
                defer { shown = [] }
                return shown
            }
            let facts = pairs.compactMap { try? CertificateFacts(chain: $0.chain, key: $0.key) }
            #expect(facts.count == pairs.count, "a certificate was shown that can't be used")
            return facts
        }

        /// Runs the server until the machine's time is up; gives what it had to say.
        func run(
            _ domains: [String] = ["chat.example"], on machine: TestMachine,
            directory: String? = nil, generation: UInt64 = 0
        ) async -> [String] {
            let lines = Mutex<[String]>([])
            let log = LogLines { line in lines.withLock { $0.append(line) } }
            var wish = CertificateKeeper.Configuration(
                domains: domains, directory: directory ?? authority.directory,
                email: "a@chat.example", folder: folder,
                accountSeed: [UInt8](repeating: 7, count: 32))
            wish.generation = generation
            let keeper = CertificateKeeper(
                wish,
                group: MultiThreadedEventLoopGroup.singleton,
                logger: Logger(label: "acme") { _ in log },
                surroundings: machine.surroundings
            ) { chain, key in self.shown.withLock { $0.append((chain, key)) } }
            authority.setSite { keeper.answer(toChallenge: $0) }
            await keeper.run()
            // It would keep this server, and with it the folder.
            authority.setSite { _ in nil }
            return lines.withLock { $0 }
        }
    }

    private static func withServer(
        days: Int64, _ body: (Server, TestAuthority, TestMachine) async throws -> Void
    ) async throws {
        let machine = TestMachine(seconds: days * day)
        let authority = try await TestAuthority(machine)
        try await body(Server(authority), authority, machine)
        await authority.stop()
    }

    @Test("A server without a certificate gets one for all its names at once")
    func order() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            let lines = await server.run(["Chat.example", "www.chat.example"], on: machine)
            let certificates = server.certificates()
            #expect(certificates.map(\.names) == [["chat.example", "www.chat.example"]])
            #expect(authority.orderTimes == [0])
            #expect(
                lines == [
                    "notice: new certificate for chat.example, www.chat.example, valid for 90 days"
                ])
        }
    }

    @Test("The certificate is renewed when about a third of its life is left")
    func renewal() async throws {
        try await Self.withServer(days: 130) { server, authority, machine in
            _ = await server.run(on: machine)
            #expect(server.certificates().count == 3)
            let days = authority.orderTimes.map { Double($0) / Double(Self.day) }
            try #require(days.count == 3)
            #expect((55...60.1).contains(days[1]) && (55...60.1).contains(days[2] - days[1]))
        }
    }

    @Test("A clock that is weeks ahead makes no flood of orders")
    func wrongClock() async throws {
        try await Self.withServer(days: 14) { server, authority, machine in
            // What is valid for 90 days was made 60 days ago, as this machine sees it.
            authority.setValidity(from: -60 * Self.day, until: 30 * Self.day)
            _ = await server.run(on: machine)
            _ = await server.run(on: machine)
            #expect(authority.orderTimes == [0])
        }
    }

    @Test("A restart shows the kept certificate and asks nobody")
    func restart() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            _ = await server.run(on: machine)
            let first = server.certificates()
            let count = authority.requestCount
            _ = await server.run(on: machine)
            #expect(server.certificates() == first)
            #expect(authority.requestCount == count)
        }
    }

    @Test("After a new key of the cluster the certificate is replaced at once, and only once")
    func newGeneration() async throws {
        try await Self.withServer(days: 1) { server, authority, _ in
            for (generation, orders) in [(0, 1), (3, 2), (3, 2)] {
                _ = await server.run(on: TestMachine(seconds: 30), generation: UInt64(generation))
                #expect(authority.orderTimes.count == orders)
            }
        }
    }

    @Test("What is kept is for its owner's eyes only")
    func permissions() async throws {
        try await Self.withServer(days: 1) { server, _, machine in
            _ = await server.run(on: machine)
            let files = try FileManager.default.contentsOfDirectory(atPath: server.folder)
            #expect(files.sorted() == ["attempts.json", "certificate.json"])
            for file in files {
                let path = server.folder + "/" + file
                let mode = try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions]
                #expect(mode as? Int == 0o600)
            }
        }
    }

    @Test("With another name the old certificate is shown until the new one is there")
    func moreNames() async throws {
        try await Self.withServer(days: 1) { server, _, machine in
            _ = await server.run(on: machine)
            _ = server.certificates()
            let both = ["chat.example", "b.example"]
            _ = await server.run(both, on: TestMachine(seconds: Self.day))
            #expect(server.certificates().map(\.names) == [["chat.example"], both])
            _ = await server.run(["c.example"], on: TestMachine(seconds: Self.day))
            #expect(server.certificates().map(\.names) == [["c.example"]])
        }
    }

    @Test("With another authority the certificate is replaced at once")
    func anotherAuthority() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            _ = await server.run(on: machine)
            let first = server.certificates()
            _ = await server.run(on: machine, directory: authority.directory + "?other")
            let then = server.certificates()
            #expect(then.count == 2 && then.first == first.first)
            #expect(authority.orderTimes.count == 2)
        }
    }

    @Test("Failures are told with name, reason and remedy, and tried again ever more rarely")
    func failures() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            authority.setInstead { path in
                guard path == "/proof/chat.example" else { return nil }
                return TestAuthority.Reply(
                    body: """
                        {"status":"invalid","identifier":{"type":"dns","value":"chat.example"},\
                        "challenges":[{"type":"http-01","url":"x","token":"x","error":\
                        {"type":"urn:ietf:params:acme:error:connection",\
                        "detail":"10.0.0.1: Connection\\nrefused"}}]}
                        """)
            }
            let lines = await server.run(on: machine)
            let first = try #require(lines.first)
            #expect(
                first.hasPrefix(
                    """
                    warning: no new certificate for chat.example: the authority says "10.0.0.1: \
                    Connection refused": port 80 of the name must reach this server: open it in \
                    the firewall, or forward it. Next try in
                    """))
            let times = authority.orderTimes
            #expect(times.prefix { $0 < 3_600 }.count <= 5, "Let's Encrypt takes five an hour")
            let pauses = zip(times.dropFirst(), times).map { $0 - $1 }
            for (pause, shortest) in zip(pauses, [60, 180, 540, 1_620, 4_860, 14_580] as [Int64]) {
                #expect((shortest...shortest * 3 / 2).contains(pause))
            }
            #expect(server.certificates() == [])
        }
    }

    @Test("Restarts do not ask more often than a server that runs on")
    func restartLoop() async throws {
        try await Self.withServer(days: 1) { server, authority, _ in
            authority.setInstead { $0 == "/order" ? .problem("dns", "NXDOMAIN") : nil }
            for _ in 0..<10 {
                let lines = await server.run(on: TestMachine(seconds: 30))
                #expect(!lines.isEmpty)
            }
            #expect(authority.orderTimes.count == 1)
        }
    }

    @Test("An authority that wants to be left alone is left alone")
    func retryAfter() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            authority.setInstead { path in
                guard path == "/order", machine.now < TestMachine.start + 40_000 else { return nil }
                return .problem(
                    "rateLimited", "too many", status: 429, headers: ["Retry-After": "40000"])
            }
            _ = await server.run(on: machine)
            #expect(authority.orderTimes == [0, 40_000])
            #expect(server.certificates().count == 1)
        }
    }

    @Test("An authority has five minutes to issue, also if it wants to be asked often")
    func slowIssue() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            authority.setIssuing(seconds: 290)
            _ = await server.run(on: machine)
            #expect(authority.orderTimes == [0])
            #expect(server.certificates().count == 1)
        }
        try await Self.withServer(days: 1) { server, authority, _ in
            authority.setIssuing(seconds: 310)
            let lines = await server.run(on: TestMachine(seconds: 320))
            #expect(lines.count == 1 && lines.first?.contains("does not come to an end") == true)
        }
    }

    @Test(
        "A node that shares its orders with four others gets its certificate within seconds",
        arguments: TestAuthority.Rival.allCases)
    func sharedOrders(rival: TestAuthority.Rival) async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            authority.setRivals(Array(repeating: rival, count: 4))
            let lines = await server.run(on: machine)
            #expect(server.certificates().count == 1)
            #expect(lines.count == 1, "\(lines)")
            #expect(authority.orderTimes.count == (rival == .proves ? 1 : 5))
            #expect(authority.orderTimes.allSatisfy { $0 <= 16 })
        }
    }

    @Test("A challenge that is refused and that nobody has begun fails with the authority's words")
    func refusedChallenge() async throws {
        try await Self.withServer(days: 0) { server, authority, machine in
            authority.setInstead { $0.hasPrefix("/challenge") ? .problem("malformed", "no") : nil }
            let lines = await server.run(on: machine)
            #expect(lines.first?.contains(#"the authority says "no""#) == true)
        }
    }

    @Test("Nonces that the authority has forgotten are replaced at once, a few times")
    func nonces() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            let refused = Mutex(0)
            authority.setInstead { path in
                guard path == "/account" else { return nil }
                return refused.withLock { refused in
                    refused += 1
                    return refused <= 3 ? .problem("badNonce", "forgotten") : nil
                }
            }
            _ = await server.run(on: machine)
            #expect(server.certificates().count == 1)
            #expect(authority.orderTimes == [0])
        }
        try await Self.withServer(days: 0) { server, authority, machine in
            authority.setInstead { $0 == "/account" ? .problem("badNonce", "forgotten") : nil }
            let lines = await server.run(on: machine)
            #expect(lines.count == 1)
            #expect(lines.first?.contains("takes none of its own nonces") == true)
            #expect(authority.requestCount < 20)
        }
    }

    @Test(
        "Whatever an authority answers, it ends in one line",
        arguments: [
            ("/directory", "{}"), ("/directory", "<html>"),
            ("/directory", #"{"newNonce":"file:///a","newAccount":"b","newOrder":"c"}"#),
            ("/directory", String(repeating: " ", count: 2 << 20)),
            ("/order", "[]"), ("/order/1", #"{"status":"new"}"#),
            (
                "/order/1",
                #"{"status":"processing","authorizations":[],"finalize":"http://127.0.0.1/"}"#
            ),
            ("/proof/chat.example", #"{"status":"pending"}"#),
            ("/certificate/1", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"),
            ("/certificate/1", ""),
        ])
    func nonsense(path: String, body: String) async throws {
        try await Self.withServer(days: 1) { server, authority, _ in
            authority.setInstead { $0 == path ? TestAuthority.Reply(body: body) : nil }
            let lines = await server.run(on: TestMachine(seconds: 400))
            #expect(server.certificates() == [])
            #expect(!lines.isEmpty && lines.count <= 4)
            #expect(lines.allSatisfy { $0.count < 1_500 && !$0.contains("\n") })
            #expect(authority.requestCount < 200)
        }
    }

    @Test("An authority that is away is named, with what this server needs")
    func away() async throws {
        try await Self.withServer(days: 0) { server, _, machine in
            // The port of a stopped authority could go to the server of another test.
            let lines = await server.run(on: machine, directory: "http://127.0.0.1:1/directory")
            #expect(lines.count == 1)
            #expect(lines[0].contains("must reach the authority over HTTPS"))
        }
    }

    @Test("Names that no certificate is given for are refused before anybody is asked")
    func refusedNames() async throws {
        try await Self.withServer(days: 1) { server, authority, machine in
            let lines = await server.run(["chat.example", "10.0.0.1"], on: machine)
            #expect(lines.count == 1)
            #expect(lines.first?.hasPrefix("error: there will be no certificate") == true)
            #expect(authority.requestCount == 0)
        }
    }

    @Test("A folder that can't be written keeps the server from asking")
    func noFolder() async throws {
        try await Self.withServer(days: 0) { server, authority, machine in
            try Data().write(to: URL(fileURLWithPath: server.folder))
            let lines = await server.run(on: machine)
            #expect(lines.count == 1)
            #expect(lines.first?.contains(server.folder) == true)
            #expect(authority.requestCount == 0)
        }
    }

    @Test("Waiting ends when the task is cancelled")
    func cancellation() async throws {
        let machine = Surroundings.machine(MultiThreadedEventLoopGroup.singleton)
        let waiting = Task { try await machine.wait(3_600) }
        waiting.cancel()
        await #expect(throws: (any Error).self) { try await waiting.value }
    }
}

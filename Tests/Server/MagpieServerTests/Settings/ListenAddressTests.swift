import Bytes
import Testing

@testable import MagpieServer

@Suite struct ListenAddressTests {
    @Test(
        "An address is HOST:PORT; without a host it is all addresses",
        arguments: [
            ("127.0.0.1:8080", "127.0.0.1", 8080), ("[::1]:0", "::1", 0), ("[::]:443", "::", 443),
            ("localhost:65535", "localhost", 65_535), ("::1:8080", "::1", 8080),
            ("[fe80::1%eth0]:80", "fe80::1%eth0", 80), ("*:8080", "::", 8080),
            (":8080", "::", 8080),
            ("my_host:80", "my_host", 80),
        ])
    func addresses(text: String, host: String, port: Int) throws {
        #expect(try ListenAddress(text) == ListenAddress(host: host, port: port))
    }

    @Test(
        "What is no address is refused with what to write",
        arguments: [
            ("8080", "write 127.0.0.1:8080 for this machine alone, :8080 for all addresses"),
            ("localhost", "the port is missing: write localhost:8080"),
            ("::1", "an IPv6 address stands in brackets, as [::1]:8080"),
            ("::8080", "an IPv6 address stands in brackets, as [::1]:8080"),
            ("host:65536", "expected HOST:PORT, as 127.0.0.1:8080 or [::1]:8080"),
            ("host:+1", "expected HOST:PORT, as 127.0.0.1:8080 or [::1]:8080"),
            ("host:", "expected HOST:PORT, as 127.0.0.1:8080 or [::1]:8080"),
            ("[::1]", "expected HOST:PORT, as 127.0.0.1:8080 or [::1]:8080"),
            ("http://localhost:80", "expected HOST:PORT, as 127.0.0.1:8080 or [::1]:8080"),
        ])
    func refusals(text: String, remedy: String) throws {
        let objection = try #require(throws: SettingObjection.self) { try ListenAddress(text) }
        #expect(objection.remedy == remedy)
    }

    @Test("An address to connect to names its host", arguments: [":9080", "*:9080"])
    func peers(text: String) throws {
        #expect(throws: SettingObjection.self) { try ListenAddress(text, toConnect: true) }
        #expect(try ListenAddress("[::1]:9080", toConnect: true).host == "::1")
    }

    @Test("An address that is taken reads back as itself", arguments: [1, 2] as [UInt64])
    func random(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        let letters = Array("::::[]11290a.*%/ -")
        var taken = 0
        for round in 0..<20_000 {
            let text = String(
                (0..<Int.random(in: 0..<9, using: &random)).map { _ in
                    letters[Int.random(in: letters.indices, using: &random)]
                })
            guard let address = try? ListenAddress(text) else { continue }
            taken += 1
            #expect((0...65_535).contains(address.port) && !address.host.isEmpty)
            #expect(
                (try? ListenAddress("\(address)")) == address, "seed \(seed), \(round): \(text)")
        }
        #expect(taken > 100)
    }
}

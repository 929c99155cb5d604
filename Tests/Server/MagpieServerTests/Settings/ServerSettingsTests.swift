import Foundation
import Gateway
import Logging
import Testing

@testable import MagpieServer

@Suite final class ServerSettingsTests {
    private let folder = TemporaryFolder()

    private func mistakes(of source: ServerSettings.Source) throws -> [String] {
        try #require(throws: ConfigurationError.self) { try source.read() }.mistakes
    }

    private func setting(_ key: String) throws -> Setting { try #require(Setting.named(key)) }

    @Test("Options win over variables, these over the file, and that over the defaults")
    func precedence() throws {
        let file = try folder.write(
            "magpie.yaml", "data: /f\nmemory: 65\nscrub: 5\norigins: [https://f]\n")
        let settings = try ServerSettings.Source(
            flags: ["data": ["/o"]],
            environment: ["MAGPIE_DATA": "/v", "MAGPIE_MEMORY": "66", "HOME": "/h"],
            file: file
        ).read()
        let configuration = try settings.configuration()
        #expect(configuration.data == "/o" && configuration.memoryMegabytes == 66)
        #expect(configuration.scrubMegabytes == 5 && configuration.presenceSeconds == 300)
        #expect(configuration.origins == ["https://f"])
        #expect(settings.origin(of: try setting("data")) == .flag)
        #expect(settings.origin(of: try setting("memory")) == .variable)
        #expect(settings.origin(of: try setting("scrub")) == .file(file, line: 3, column: 1))
        #expect(settings.origin(of: try setting("presenceTtl")) == .defaultValue)
    }

    @Test("Lists are repeated options, and variables with commas")
    func lists() throws {
        let settings = try ServerSettings.Source(
            flags: ["data": ["/d"], "trustedProxies": ["10.0.0.0/8", "::1"]],
            environment: ["MAGPIE_DOMAINS": "a.example.org, B.example.org"]
        ).read().configuration()
        #expect(settings.trustedProxies == ["10.0.0.0/8", "::1"].compactMap(AddressRange.init))
        #expect(settings.domains == ["a.example.org", "b.example.org"])
    }

    @Test("MAGPIE_CONFIG names the file, and --config another one")
    func fileVariable() throws {
        let one = try folder.write("one.yaml", "scrub: 1")
        let other = try folder.write("other.yaml", "scrub: 2")
        var source = ServerSettings.Source(
            flags: ["data": ["/d"]], environment: ["MAGPIE_CONFIG": one])
        #expect(try source.read().configuration().scrubMegabytes == 1)
        source.file = other
        #expect(try source.read().configuration().scrubMegabytes == 2)
    }

    @Test("A variable that names no setting is refused; those for others and empty ones are not")
    func variables() throws {
        let others = [
            "MAGPIE_LONG": "1", "MAGPIE_PORT": "tcp://10.0.0.1:80",
            "MAGPIE_SERVICE_HOST": "10.0.0.1",
            "MAGPIE_SERVICE_PORT_HTTP": "80", "MAGPIE_PORT_80_TCP_PROTO": "tcp", "MAGPIE_SCRUB": "",
        ]
        #expect(try ServerSettings.Source(environment: others).read().given.isEmpty)
        #expect(
            try mistakes(of: .init(environment: ["MAGPIE_MEMORY": "x"])) == [
                "MAGPIE_MEMORY is x; expected a whole number of MiB, 64 to 1048576"
            ])
        let unknown = ["MAGPIE_DISKBUDGET": "1", "MAGPIE_VERSION": "x"]
        let settings = try ServerSettings.Source(environment: unknown).read()
        #expect(settings.given.isEmpty && settings.warnings.count == 2)
        #expect(
            settings.warnings[0]
                == "MAGPIE_DISKBUDGET is no setting; did you mean MAGPIE_DISK_BUDGET?")
        #expect(try mistakes(of: .init(environment: ["MAGPIE_CLUSTER": "eu"])).count == 1)
        #expect(
            settings.warnings[1].hasPrefix("MAGPIE_VERSION is no setting; known are MAGPIE_DATA,"))
    }

    @Test("A variable holds a cluster as YAML or JSON, and its mistakes name the member")
    func clusterVariable() throws {
        func source(_ text: String) -> ServerSettings.Source {
            ServerSettings.Source(environment: ["MAGPIE_CLUSTER": text])
        }
        let nodes = #"[{"number": 1, "peer": "one:9080", "url": "http://a.org"}]"#
        let expected = ClusterSettings(
            name: "chat", number: 1,
            nodes: [.init(number: 1, peer: "one:9080", url: "http://a.org")]
        )
        let yaml = "name: chat\nnumber: 1\nnodes: \(nodes)"
        for text in [yaml, #"{"name": "chat", "number": 1, "nodes": \#(nodes)}"#] {
            #expect(try source(text).read().resolved.cluster == expected)
        }
        #expect(
            try mistakes(of: source("name: chat\nnodes: \(nodes)")) == [
                "MAGPIE_CLUSTER.number is missing; expected a whole number, 1 to 65535"
            ])
        #expect(try mistakes(of: source("name: [")).first?.hasPrefix("MAGPIE_CLUSTER:1:") == true)
    }

    @Test("Mistakes of all sources are told at once, and whether options are among them")
    func allMistakes() throws {
        let file = try folder.write("magpie.yaml", "memory: 1")
        var source = ServerSettings.Source(environment: ["MAGPIE_SCRUB": "-1"], file: file)
        let error = try #require(throws: ConfigurationError.self) { try source.read() }
        #expect(error.mistakes.count == 2 && !error.isUsage)
        source.flags = ["listen": ["8080"]]
        let usage = try #require(throws: ConfigurationError.self) { try source.read() }
        #expect(usage.mistakes.count == 3 && usage.isUsage)
        #expect(usage.mistakes.first?.hasPrefix("--listen is 8080; write 127.0.0.1:8080") == true)
    }

    @Test("More memory than the process can have brings a warning; 1e3 is a thousand")
    func memory() throws {
        var source = ServerSettings.Source(flags: ["data": ["/d"], "memory": ["1e3"]])
        source.machineMegabytes = 1_000
        #expect(try source.read().configuration().memoryMegabytes == 1_000)
        #expect(try source.read().warnings.isEmpty)
        source.machineMegabytes = 999
        #expect(
            try source.read().warnings == [
                "--memory is 1000, but this process can have 999 MiB; give it half of them"
            ])
        source.flags["memory"] = nil
        for (machine, memory) in [(100, 64), (256, 128), (1_024, 512), (64_000, 512)] {
            source.machineMegabytes = machine
            #expect(try source.read().configuration().memoryMegabytes == memory)
            #expect(try source.read().warnings.isEmpty)
        }
    }

    @Test(
        "Where it listens follows from domains and certificates",
        arguments: [
            ("", "127.0.0.1:8080", nil),
            ("domains: [a.org]", "[::]:443", "[::]:80"),
            ("domains: [a.org]\nplainListen: off", "[::]:443", nil),
            ("domains: [a.org]\nlisten: 10.0.0.1:8443", "10.0.0.1:8443", nil),
            ("tlsCertificate: c\ntlsKey: k\nlisten: 10.0.0.1:443", "10.0.0.1:443", "10.0.0.1:80"),
            ("tlsCertificate: c\ntlsKey: k\nplainListen: :80", "127.0.0.1:8080", "[::]:80"),
            ("listen: 10.0.0.1:443", "10.0.0.1:443", nil),
        ])
    func addresses(text: String, listen: String, plain: String?) throws {
        let file = try folder.write("magpie.yaml", "data: /d\n" + text)
        let configuration = try ServerSettings.Source(file: file).read().configuration()
        #expect("\(configuration.listen)" == listen)
        #expect(configuration.plainListen.map { "\($0)" } == plain)
    }

    @Test(
        "What does not go together is refused",
        arguments: [
            (
                "domains: [a.org]\ntlsCertificate: c",
                "2:1: tlsCertificate stands beside domains, for which the server gets certificates "
                    + "by itself; leave out one of them"
            ),
            ("tlsKey: k", "1:1: tlsKey needs tlsCertificate beside it"),
            (
                "plainListen: 0.0.0.0:80",
                "1:1: plainListen redirects to https, which this server does not speak; give it "
                    + "domains or a certificate, or leave it out"
            ),
            (
                "domains: [a.org]\nplainListen: :443",
                "2:1: plainListen is the address of listen; choose another port"
            ),
            (
                "cluster: {name: c, number: 2, nodes: [{number: 1, peer: a:1, url: http://a}]}",
                "1:1: cluster.number: 2 is not among cluster.nodes"
            ),
        ])
    func conflicts(text: String, expected: String) throws {
        let file = try folder.write("magpie.yaml", text)
        #expect(try mistakes(of: .init(file: file)) == ["\(file):\(expected)"])
    }

    @Test("The log is told what was given and is no default, and of a cluster its name")
    func given() throws {
        let file = try folder.write(
            "magpie.yaml",
            "cluster: {name: c, number: 1, nodes: [{number: 1, peer: a:1, url: http://a}]}\n"
                + "scrub: 4\nmemory: 64")
        #expect(
            try ServerSettings.Source(file: file).read().given == [
                "cluster": "c", "memory": "64",
            ])
    }

    @Test("Without a data directory there is no configuration")
    func noData() throws {
        let settings = try ServerSettings.Source().read()
        let error = try #require(throws: ConfigurationError.self) { try settings.configuration() }
        #expect(error.isUsage && error.description.hasPrefix("--data is missing"))
    }

    @Test("A source that is read again says what changed, and what of it needs a restart")
    func reload() throws {
        let file = try folder.write("magpie.yaml", "data: /d\nmemory: 64\nlogLevel: info\n")
        let source = ServerSettings.Source(file: file)
        let old = try source.read().configuration()
        #expect(try source.read().configuration().changes(from: old) == .init())
        try folder.write(
            "magpie.yaml", "data: /d\nlogLevel: debug\nregistration: closed\nlisten: :1\n")
        let new = try source.read().configuration()
        #expect(
            new.changes(from: old)
                == .init(
                    reloadable: ["registration", "logLevel"], needRestart: ["listen", "memory"]))
    }

    @Test("The printed table has a line for each setting, with its value and source")
    func table() throws {
        let file = try folder.write("magpie.yaml", "\ndata: /d\n")
        let settings = try ServerSettings.Source(flags: ["scrub": ["5"]], file: file).read()
        let lines = settings.table.split(separator: "\n").map {
            $0.split(separator: " ", omittingEmptySubsequences: true)
        }
        #expect(lines.count == Setting.all.count)
        #expect(lines.contains(["data", "/d", "\(file):2"]))
        #expect(lines.contains(["scrub", "5", "--scrub"]))
        #expect(lines.contains(["publicUrl", "-", "default"]))
        struct Entry: Decodable {
            var source: String
        }
        let json = try JSONDecoder().decode([String: Entry].self, from: Data(settings.json.utf8))
        #expect(json.count == Setting.all.count && json["scrub"]?.source == "--scrub")
    }

    @Test("The commented file says what was given, and all else when its comments are taken away")
    func commented() throws {
        let given = ServerSettings.Source(
            flags: ["data": ["/d"], "listen": ["[::1]:1"], "rateLimits": ["off"]])
        let settings = try given.read()
        let file = try folder.write("magpie.yaml", settings.commentedFile)
        let again = try ServerSettings.Source(file: file).read()
        #expect(again.given == settings.given && again.given.count == 3)

        let examples = settings.commentedFile.split(separator: "\n").map {
            $0.hasPrefix("# ") && !$0.hasPrefix("#  ") ? "" : $0.drop { $0 == "#" }
        }
        let all = SettingsLayer(text: examples.joined(separator: "\n"), of: "f")
        #expect(all.mistakes.isEmpty && all.values.count == Setting.all.count)
    }
}

import Bytes
import ChatNode
import Foundation
import NodeCore
import Testing

@testable import MagpieServer

@Suite struct SettingsFileTests {
    private static let cluster = """
        {"name":"c","number":1,"nodes":[{"number":1,"peer":"a:1","url":"http://a"}]}
        """

    private func layer(_ text: String) -> SettingsLayer {
        SettingsLayer(text: text, of: "f")
    }

    /// Reads bytes from a real file. Its mistakes lack the path.
    private func layer(saved bytes: [UInt8], as name: String) throws -> (
        layer: SettingsLayer, mistakes: [String]
    ) {
        let path = FileManager.default.temporaryDirectory.path + "/\(UUID())-\(name)"
        try Data(bytes).write(to: URL(filePath: path))
        defer { try? FileManager.default.removeItem(atPath: path) }
        let layer = SettingsLayer(file: path)
        return (layer, layer.mistakes.map { $0.replacing(path, with: name) })
    }

    @Test(
        "What people write is read",
        arguments: [
            ("f.yaml", "{\"data\":\"/d\",\"memory\":64,\"rateLimits\":false}"),
            (
                "f.yaml",
                "{\n\t\"data\" : \"\\/d\",\n\t\"memory\": 64.0,\n\t\"rateLimits\": false\n}\n"
            ),
            (
                "f.json",
                "// mine\n{\"data\": \"/d\", /* of \"512\" */ \"memory\": 64,// half\n"
                    + "\"rateLimits\": false, // last\n}"
            ),
            (
                "F.JSON",
                "\t{ \"memory\": 6.4e1/* small */, 'data': '/d', rateLimits: 'off', } // end"
            ),
            ("f", "data: /d\nmemory: 64\nrateLimits: false\n"),
            ("f", "# mine\r\ndata: \"/d\"  # here\r\nmemory: 64\r\nrateLimits: no\r\nscrub:\r\n"),
            ("f", "---\ndata: '/d'\nmemory: 64\nrateLimits: Off\nscrub: null\n...\n"),
        ])
    func forms(name: String, text: String) throws {
        let marked = "\u{FEFF}" + text
        let little = marked.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        let big = marked.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        for bytes in [[UInt8](text.utf8), [UInt8](marked.utf8), little, big] {
            let (layer, mistakes) = try layer(saved: bytes, as: name)
            #expect(mistakes.isEmpty)
            #expect(layer.values == ["data": "/d", "memory": 64, "rateLimits": false])
        }
    }

    @Test("Comments move no place, and a key that stands twice is refused")
    func comments() {
        let text = "/* a\n b */ {\"memory\": /* c */ 64.5, // d\n}"
        #expect(layer(text).mistakes.first?.hasPrefix("f:2:26: memory is 64.5") == true)
        #expect(
            layer("{\"scrub\": 1, \"scrub\": 2}").mistakes == [
                "f:1:2: scrub is given twice; keep one"
            ])
    }

    @Test(
        "A file without settings has none", arguments: ["", "\n", "# no\n", "// no", "{}", "---\n"])
    func empty(text: String) {
        let layer = layer(text)
        #expect(layer.mistakes.isEmpty && layer.values.isEmpty)
    }

    @Test("A cluster is read as JSON and as YAML")
    func clusters() throws {
        let yaml = """
            cluster:
              name: c
              number: 1
              tls:
              nodes:
                - number: 1
                  peer: a:1
                  url: http://a
            """
        let expected = try #require(ClusterSettings(json: Self.cluster))
        for text in ["{\"cluster\":\(Self.cluster)}", yaml] {
            let value = try #require(layer(text).values["cluster"])
            #expect(ClusterSettings(json: "\(value)") == expected)
        }
        #expect(expected.nodes.map(\.peer) == ["a:1"] && expected.tls == nil)
    }

    @Test(
        "What is wrong is said with its place and the remedy",
        arguments: [
            ("{", "f:1:2: the file ends before it is complete; it may be cut off"),
            (
                "{\"data\":\"/d\",\n \"listen\":\"127.0.0",
                "f:2:19: the file ends before what began "
                    + "at 2:11 is complete; it may be cut off"
            ),
            (
                "data: /d\nmemo",
                "f:2:5: the file ends before what began at 2:1 is complete; "
                    + "it may be cut off"
            ),
            (
                "data\nmemory: 64",
                "f:2:7: this colon is in the middle of a value; quote the value, or mend the "
                    + "lines around"
            ),
            (
                "data: /d\nmemory\nscrub: 1",
                "f:2:1: a line without a colon; expected KEY: VALUE, with a space after the colon"
            ),
            ("data:\n\t- 1", "f:2:1: a tab stands here; indent with spaces"),
            ("data: @x", "f:1:7: \"@\" cannot begin a value; put the value in quotes"),
            (
                "data: a: b",
                "f:1:8: this colon is in the middle of a value; quote the value, or mend the "
                    + "lines around"
            ),
            (
                "{\"data\":\"/d\" \"scrub\":1}",
                "f:1:14: \"\"\" stands where a comma or a closing bracket is expected"
            ),
            (
                "scrub: 1\n data: /d",
                "f:2:6: this colon is in the middle of a value; quote the value, or mend the "
                    + "lines around"
            ),
            ("data: /a\n---\ndata: /b", "f:2:1: a second document begins here; keep one in a file"),
            (
                "scrub: 1\ndata:\u{A0}/d\nmemory: 64",
                "f:2:5: a no-break space stands behind this colon; write a plain one"
            ),
            (
                "data: a\u{1}b",
                "f:1:8: a control character stands here; remove it, or save the file as UTF-8"
            ),
            (
                "memory=64",
                "f:1:1: no setting stands here; expected lines as memory: 512, with a "
                    + "space after the colon"
            ),
            (
                "[]",
                "f:1:1: no setting stands here; expected lines as memory: 512, with a space "
                    + "after the colon"
            ),
            ("scrub: 1\nmemory: 64\nscrub: 2", "f:1:1: scrub is given twice; keep one"),
            (
                "{\"memory\":64.5}",
                "f:1:11: memory is 64.5; expected a whole number of MiB, 64 to 1048576"
            ),
            ("memory: 64\nmemroy: 64", "f:2:1: memroy is no setting; did you mean memory?"),
            ("disk-budget: 2048", "f:1:1: disk-budget is no setting; did you mean diskBudget?"),
            (
                "publicUrl: chat.example.org",
                "f:1:12: publicUrl is chat.example.org; write https://chat.example.org"
            ),
            ("origins: [https://a, b.org]", "f:1:22: origins.2 is b.org; write https://b.org"),
            (
                "origins: https://a",
                "f:1:10: origins is https://a; expected a list, each item an origin, as "
                    + "https://chat.example.org"
            ),
            ("data: [/a]", "f:1:7: data is a list; expected a path, as /srv/magpie"),
            (
                "{\"cluster\":5}",
                "f:1:12: cluster is 5; expected an object with name, number, "
                    + "peerListen, nodes, tls"
            ),
            (
                "cluster:\n  name: c\n  nodes: []",
                "f:2:3: cluster.number is missing; expected a whole number, 1 to 65535"
            ),
            (
                "cluster: {name: c, number: 1, "
                    + "nodes: [{number: \"1\", peer: \"a:1\", url: http://a}]}",
                "f:1:48: cluster.nodes.1.number is \"1\"; expected a whole number, 1 to 65535, "
                    + "without quotes"
            ),
            (
                "cluster: {name: c, number: 1, nodes: [], "
                    + "tls: {ca: a, key: k, certificate: c, x: 1}}",
                "f:1:79: cluster.tls.x is no setting; known are ca, certificate, key"
            ),
        ])
    func mistakes(text: String, expected: String) {
        #expect(layer(text).mistakes == [expected])
    }

    @Test(
        "Nodes need TLS between them, or somebody's word that they don't",
        arguments: [
            ("10.0.0.1:9080", "null", true), ("10.0.0.1:9080", "false", false),
            ("10.0.0.1:9080", #"{"ca":"a","certificate":"c","key":"k"}"#, false),
            ("127.0.0.1:9080", "null", false), ("localhost:9080", "null", false),
            ("[::1]:9080", "null", false), ("node1:9080", "null", true),
        ])
    func exposure(peer: String, tls: String, isExposed: Bool) throws {
        let text = """
            {"cluster":{"name":"c","number":1,"tls":\(tls),
            "nodes":[{"number":1,"peer":"\(peer)","url":"http://a"}]}}
            """
        let value = try #require(layer(text).values["cluster"])
        let settings = try #require(ClusterSettings(json: "\(value)"))
        #expect(settings.node.isExposed == isExposed)
    }

    @Test("A file in another encoding is refused")
    func foreignEncoding() throws {
        let latin = [UInt8]("scrub: 1\ndata: /sm".utf8) + [0xF8] + [UInt8]("rrebr\n".utf8)
        #expect(try layer(saved: latin, as: "f").mistakes == ["f is not UTF-8; save it as UTF-8"])
        let unmarked = "scrub: 1".utf8.flatMap { byte -> [UInt8] in [byte, 0] }
        #expect(try layer(saved: unmarked, as: "f").mistakes.first?.hasSuffix("as UTF-8") == true)
    }

    @Test("All mistakes of a file are found, in its order")
    func severalMistakes() {
        let mistakes = layer("memory: 1\nport: 80\nscrub: -1\nlogLevel: warn\ndata: /d").mistakes
        #expect(
            mistakes.map { $0.prefix { $0 != ";" } } == [
                "f:1:9: memory is 1", "f:2:1: port is no setting", "f:3:8: scrub is -1",
                "f:4:11: logLevel is warn",
            ])
        #expect(mistakes.last?.hasSuffix("did you mean warning?") == true)
    }

    @Test("There is a sentence for a file that is not there, and for a directory")
    func unreadable() {
        let folder = FileManager.default.temporaryDirectory.path
        #expect(SettingsLayer(file: "/none/f").mistakes == ["/none/f: there is no such file"])
        #expect(
            SettingsLayer(file: folder).mistakes == [
                "\(folder) is a directory; name the file in it"
            ])
    }

    @Test("Any text means what JSON means by it", arguments: [1, 2] as [UInt64])
    func texts(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let letters = Array(
            "ab\\\"/:,{}[]#'*~ \t\n\r\u{0}\u{1B}\u{7F}\u{85}é\u{2028}\u{202E}🐦👩‍🚀".unicodeScalars)
        let encoder = JSONEncoder()
        for round in 0..<500 {
            var text = String.UnicodeScalarView("/".unicodeScalars)
            for _ in 0..<Int.random(in: 0..<12, using: &random) {
                text.append(letters[Int.random(in: letters.indices, using: &random)])
            }
            encoder.outputFormatting =
                round % 2 == 0 ? [] : [.withoutEscapingSlashes, .prettyPrinted]
            var json = String(decoding: try encoder.encode(["data": String(text)]), as: UTF8.self)
            if round % 3 == 0 {
                // As programs write it that keep to ASCII.
                json = json.utf16.map { $0 < 0x80 ? String(UnicodeScalar(UInt8($0))) : escape($0) }
                    .joined()
            }
            let layer = layer(json)
            #expect(
                layer.values == ["data": .text(String(text))],
                "seed \(seed), round \(round): \(json) \(layer.mistakes)")
        }
    }

    private func escape(_ unit: UInt16) -> String {
        "\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst()
    }
}

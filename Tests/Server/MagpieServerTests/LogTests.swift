import Bytes
import Foundation
import Logging
import Testing

@testable import MagpieServer

@Suite struct LogTests {
    @Test("The level and the form hold for all loggers, and can be changed at any time")
    func output() {
        let written = Recorder<String>()
        let output = LogOutput(clock: StoppedClock(wallMs: 1_769_860_800_007), write: written.add)
        let logger = Logger(label: "a") { _ in output.handler() }
        var other = Logger(label: "b") { _ in output.handler() }
        other[metadataKey: "node"] = "1"
        let time = "2026-01-31T12:00:00.007Z"
        logger.info("unheard")
        other.notice("heard", metadata: ["shard": "2"])
        #expect(written.take() == ["\(time) notice heard node=1 shard=2\n"])
        output.level = .info
        output.use(.json)
        logger.info("heard")
        other.debug("unheard")
        #expect(
            written.take() == [#"{"time":"\#(time)","level":"info","message":"heard"}"# + "\n"])
        other.logLevel = .error
        other.info("unheard")
        #expect(written.take().isEmpty)
    }

    private func line(_ message: String, _ metadata: Logger.Metadata) -> LogLine {
        LogLine(
            milliseconds: 1_769_860_800_007, level: .notice, message: message, metadata: metadata)
    }

    @Test("A line for people has time, level, message and values")
    func text() {
        #expect(
            line(
                "a user came", ["user": "bob", "address": "::1", "title": "two words", "none": ""]
            )
            .text
                == "2026-01-31T12:00:00.007Z notice a user came "
                + #"address=::1 none="" title="two words" user=bob"#)
    }

    @Test("A line for programs is an object, whatever the metadata is called")
    func json() {
        let metadata: Logger.Metadata = ["level": "9", "list": ["a", ["b": "c"]], "n": "\(5)"]
        #expect(
            line("say \"hi\"\\", metadata).json
                == #"{"time":"2026-01-31T12:00:00.007Z","level":"notice","message":"say \"hi\"\\","#
                + #""level_":"9","list":["a",{"b":"c"}],"n":"5"}"#)
    }

    @Test(
        "Nothing in a value breaks a line or changes how it is shown",
        arguments: [
            ("a\nb", #"a\nb"#), ("a\r\nb\t", #"a\r\nb\t"#), ("\u{1B}[31m", #"\u001b[31m"#),
            ("\u{7F}\u{9B}", #"\u007f\u009b"#), ("gpj\u{202E}exe", #"gpj\u202eexe"#),
            ("\u{2028}\u{2067}\u{85}", #"\u2028\u2067\u0085"#), ("👩‍🚀 שלום é", "👩‍🚀 שלום é"),
        ])
    func escapes(text: String, expected: String) throws {
        #expect(text.escaped == expected)
        let line = line(text, ["k": "\(text)", text: ""])
        #expect(line.text.contains(" notice \(expected) "))
        #expect(line.text.escaped == line.text && line.json.escaped == line.json)
        let object = try JSONDecoder().decode([String: String].self, from: Data(line.json.utf8))
        #expect(object["message"] == text && object["k"] == text && object[text] == "")
    }

    @Test("Any text comes back from a JSON line", arguments: [1, 2] as [UInt64])
    func random(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        for round in 0..<2_000 {
            var text = String.UnicodeScalarView()
            for _ in 0..<8 {
                let value = UInt32.random(in: 0..<(round % 2 == 0 ? 0x100 : 0x3000), using: &random)
                if let scalar = Unicode.Scalar(value) { text.append(scalar) }
            }
            let json = line(String(text), [:]).json
            let object = try JSONDecoder().decode([String: String].self, from: Data(json.utf8))
            #expect(
                object["message"].map { Array($0.unicodeScalars) } == Array(text),
                "seed \(seed), round \(round)")
        }
    }
}

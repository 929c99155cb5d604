import Foundation
import Testing

@testable import ACME

@Suite struct ProblemTests {
    private static func line(_ json: String) throws -> String {
        try JSONDecoder().decode(Problem.self, from: Data(json.utf8)).line
    }

    @Test("A problem with parts says which name has which, and what to do about the first")
    func parts() throws {
        let line = try Self.line(
            """
            {"type":"urn:ietf:params:acme:error:malformed","detail":"some names are refused",
            "subproblems":[{"type":"urn:ietf:params:acme:error:caa","detail":"CAA forbids it",
            "identifier":{"type":"dns","value":"a.example"}},{"detail":"another"}]}
            """)
        #expect(
            line == """
                the authority says "some names are refused; a.example: CAA forbids it; another": \
                the name's CAA record in DNS must allow this authority
                """)
    }

    @Test("What an authority says stays one line, and ends")
    func bounded() throws {
        let line = try Self.line(#"{"detail":"a\u001b[31mb\nc\u202Ed\u0000"}"#)
        #expect(line == #"the authority says "a [31mb c d ""#)
        let long = try Self.line(#"{"detail":"\#(String(repeating: "x", count: 9_000))"}"#)
        #expect(long.count < 700)
        #expect(try Self.line("{}") == #"the authority says "no reason""#)
    }

    @Test(
        "Retry-After is seconds or a date, and never more than a week",
        arguments: [
            ("120", 120), ("-5", 0), ("Sat, 17 Jan 1970 10:00:00 GMT", 3_600),
            ("Sat, 17 Jan 1970 08:00:00 GMT", 0), ("Fri, 31 Dec 9999 23:59:59 GMT", 604_800),
            ("99999999999", 604_800), ("soon", nil), ("", nil), ("99999999999999999999", nil),
        ] as [(String, Int64?)])
    func retryAfter(header: String, seconds: Int64?) {
        let now: Int64 = 16 * 86_400 + 9 * 3_600
        #expect(RetryAfter.seconds(header, now: now) == seconds)
    }
}

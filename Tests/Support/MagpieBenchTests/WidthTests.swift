import Testing

@testable import MagpieBench

struct WidthTests {
    private let surface = WidthSurface(
        routes: ["GET /v1/a/{id}", "GET /v1/a/all", "GET /admin/b/{other}", "POST /v1/a/{id}"],
        frames: ["frame send"], commands: ["magpie-dump db check"])

    @Test func aPlainGetNeedsNoLineIfItsParametersAreKnown() throws {
        let text = """
            +1 - POST /v1/a/x > id

            2 every GET
            2 $me GET /v1/a/all?long
              # a long list
            1 every magpie-dump
            - frame send: it cannot be
            """
        let table = try WidthTable(text, surface)
        #expect(
            table.titles == [
                "GET /v1/a/{id}", "GET /v1/a/all", "a long list", "magpie-dump db check",
            ])
        #expect(table.paragraphs[1][0].text == "2 $me GET /v1/a/$id")
        // A preparation times nothing.
        #expect(table.gaps.map { $0.prefix(8) } == ["GET /adm", "POST /v1"])
    }

    @Test func aScaleMultipliesTheCallsOfASample() throws {
        #expect(try WidthRow("5x3* - GET /").counts(at: 10) == (150, 5))
        #expect(try WidthRow("5* - GET /").counts(at: 10) == (50, 50))
        #expect(try WidthRow("5 - GET /").counts(at: 10) == (5, 5))
        #expect(throws: UsageError.self) { try WidthRow("five - GET /") }
    }

    @Test func eachCallGetsItsOwnValue() throws {
        let values = WidthValues(bodies: try MessageBodies(corpus: nil, seed: 1), scale: 1)
        values.lists["a"] = ["x", "y", "z"]
        #expect(
            try values.fill("$n $a $a[-1] [$a[*]] $a[,]", call: 4) == #"5 y z ["x","y","z"] x,y,z"#)
        #expect(throws: EngineError.self) { try values.fill("$b", call: 0) }
    }
}

import ChatModel
import Testing

@Suite struct ShownNameTests {
    @Test(
        "names in any writing are taken",
        arguments: [
            "", "Ann", "Ärzte & Söhne", "山田太郎", "محمد", "דוד", "👩‍👩‍👧", "a\u{200F}b", "क्‍ष",
            "=SUM(A1)", "report (final).pdf",
        ])
    func taken(name: String) {
        #expect(ShownName.objection(to: name, field: "title") == nil)
        #expect(ShownName.cleaned(name) == name)
    }

    @Test(
        "what breaks lines, speaks to terminals or turns the writing is refused, by its number",
        arguments: [
            ("Ann\nBea", "U+000A"), ("\u{1B}[2J", "U+001B"), ("a\u{202E}fdp.exe", "U+202E"),
            ("a\u{2028}", "U+2028"), ("\u{0}", "U+0000"), ("a\tb", "U+0009"),
            ("\u{9B}1m", "U+009B"),
            ("a\u{2066}b", "U+2066"),
        ])
    func refused(name: String, number: String) throws {
        let objection = try #require(ShownName.objection(to: name, field: "title"))
        #expect(objection.field == "title" && objection.detail.contains(number))
        #expect(ShownName.objection(to: ShownName.cleaned(name), field: "title") == nil)
    }
}

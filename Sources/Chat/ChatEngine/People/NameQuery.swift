/// What somebody types to find a name. It may have ae, oe, ue and aa where the name has ä, ö, ø, ü
/// and å, or the reverse. The stored terms have only the bare vowel, so the query has several
/// prefixes.
struct NameQuery {
    /// Each of these pairs doubles the prefixes.
    private static let pairsMax = 3

    /// Every name that has a term with one of these prefixes is meant.
    let sure: [[UInt8]]
    /// These lack the second letter of some pairs. "Joe" must not find "John", so a name that they
    /// find counts only if ``means(_:)`` says so.
    let shortened: [[UInt8]]
    private let long: [UInt8]

    init(_ text: String) {
        let typed = NameTerms.whole(text)
        long = NameTerms.whole(Self.spelledOut(text))
        sure = typed.isEmpty ? [] : typed == long ? [typed] : [typed, long]
        let seconds = typed.indices.dropFirst().filter { Self.isPair(typed[$0 - 1], typed[$0]) }
        var prefixes = [typed]
        for place in seconds.prefix(Self.pairsMax).reversed() {
            prefixes += prefixes.map { Array($0[..<place] + $0[(place + 1)...]) }
        }
        shortened = Array(prefixes.dropFirst())
    }

    func means(_ name: String) -> Bool {
        NameTerms.all(Self.spelledOut(name)).contains { $0.starts(with: long) }
    }

    private static func isPair(_ first: UInt8, _ second: UInt8) -> Bool {
        second == UInt8(ascii: "e")
            ? "aou".utf8.contains(first) : first == second && first == UInt8(ascii: "a")
    }

    /// Characters compare by canonical equivalence, so the marks may stand apart.
    private static func spelledOut(_ text: String) -> String {
        let pairs: [Character: String] = ["ä": "ae", "ö": "oe", "ø": "oe", "ü": "ue", "å": "aa"]
        return text.lowercased().map { pairs[$0] ?? String($0) }.joined()
    }
}

import ChatModel
import Testing

@testable import ChatEngine

/// One account, however its name is written.
@Suite("User names") struct NamesTests {
    @Test(
        "What devices add to a name is taken away",
        arguments: [
            "anna.i", "Anna.I", "ANNA.İ", " anna.i ", "anna.i\n", "\u{3000}anna.i", "Ａｎｎａ．ｉ",
            "anna\u{200B}.i", "\u{FEFF}anna.i", "\u{202A}anna.i\u{202C}", "@anna.i", " ＠Anna.i",
        ])
    func folded(name: String) {
        #expect(UserName.fold(name) == "anna.i")
        let names = Names(secret: nil, key: Self.key)
        #expect(names.users(name) == names.users("anna.i"))
    }

    @Test(
        "Other letters stay what they are", arguments: ["änna", "аnna", "an na", "anna!", "", " "])
    func refused(name: String) {
        #expect(UserName.objection(to: UserName.fold(name)) != nil)
    }

    private static let key = [UInt8](repeating: 2, count: 32)

    @Test("In clusters of the first releases names mean what they always did, too")
    func stable() {
        let names = Names(secret: nil, key: Self.key)
        #expect(names.users("anna").map(\.description).first == Self.anna)
        #expect(names.users("anna").last == names.newUser("anna"))
        #expect(names.newUser("anna").description != Self.anna)
    }

    @Test("In new ones nobody finds a name by its identifier without the secret")
    func secret() {
        let one = Names(secret: [UInt8](repeating: 1, count: 32), key: Self.key)
        let other = Names(secret: [UInt8](repeating: 2, count: 32), key: Self.key)
        #expect(one.users("anna") == [one.newUser("anna")])
        #expect(one.newUser("anna") != other.newUser("anna"))
        #expect(one.newUser("anna").description != Self.anna)
        let (ann, bob) = (one.newUser("ann"), one.newUser("bob"))
        #expect(one.pairs(ann, bob) == one.pairs(bob, ann))
        #expect(one.pairs(ann, bob) == [one.newPair(ann, bob)])
        #expect(other.pairs(ann, bob) != one.pairs(ann, bob))
    }

    /// SHA-256 of `user`, a zero byte and the name, as of version 0.1.0.
    private static let anna = "545eb2fd-cdef-86ab-abb1-506df3e71986"
}

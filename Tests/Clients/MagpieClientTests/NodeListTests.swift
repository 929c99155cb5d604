import ChatModel
import Testing

@testable import MagpieClient

struct NodeListTests {
    private func list(given: [String], hears named: [String]) -> NodeList {
        var list = NodeList(given: given.compactMap { ServerAddress($0) })
        hear(named, &list)
        return list
    }

    /// The last node is the user's home.
    private func hear(_ named: [String], _ list: inout NodeList) {
        list.hear(
            websocketURL: "ws\(named.last?.dropFirst(4) ?? "")/v1/ws",
            nodes: named.map { NodeView(id: $0, url: $0, load: 0, isSelf: false) })
    }

    @Test(
        "an address is no candidate if it is weaker than a given one, or leads to this machine",
        arguments: [
            (["https://a"], ["https://b", "http://c"], ["https://b"]),
            (["http://a", "wss://b"], ["http://c", "http://a"], []),
            (["http://a"], ["http://b", "https://c"], ["https://c", "http://b"]),
            (["http://a"], ["http://127.0.0.2:1", "http://LOCALHOST", "http://[::1]:1"], []),
            (["http://localhost"], ["ftp://b", "", "http://127.0.0.1:1"], ["http://127.0.0.1:1"]),
            (["http://a"], ["http://alone"], []),
        ])
    func candidates(given: [String], named: [String], expected: [String]) {
        let list = list(given: given, hears: named)
        #expect(list.candidates.map(\.description) == expected)
        #expect(list.home.map { (list.candidates + list.addresses).contains($0) } != false)
    }

    @Test("only proved addresses are used, home first, and they outlast their node's absence")
    func order() {
        var list = list(given: ["http://proxy"], hears: ["http://a", "http://b", "http://c"])
        #expect(list.addresses.map(\.host) == ["proxy"])
        for address in list.candidates { list.admit(address) }
        #expect(list.addresses.map(\.host) == ["c", "a", "b", "proxy"])
        hear(["http://a", "http://b"], &list)
        #expect(list.addresses.map(\.host) == ["b", "a", "proxy", "c"])
        for _ in 0..<NodeList.omissionsMax { hear(["http://a", "http://b"], &list) }
        #expect(list.addresses.map(\.host) == ["b", "a", "proxy"])
    }

    @Test("the list stays short however many nodes come and go")
    func bounded() {
        var list = list(given: ["http://proxy"], hears: [])
        for round in 0..<5 {
            hear((0..<100).map { "http://n\(round)-\($0)" }, &list)
            for address in list.candidates { list.admit(address) }
            #expect(list.addresses.count == NodeList.namedMax + 1)
            #expect(list.addresses.first == list.home)
        }
    }
}

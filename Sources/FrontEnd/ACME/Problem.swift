import Outbound

/// What an authority says when it refuses (RFC 7807, RFC 8555 §6.7).
struct Problem: Decodable {
    struct Part: Decodable {
        var type: String?
        var detail: String?
        var identifier: Identifier?
    }

    var type: String?
    var detail: String?
    var subproblems: [Part]?

    var isBadNonce: Bool { type.map(Self.kind) == "badNonce" }
    var isOrderNotReady: Bool { type.map(Self.kind) == "orderNotReady" }

    /// One line: what the authority said, and what to do about it.
    var line: String {
        let parts = (subproblems ?? []).prefix(5)
        var said = [detail ?? type ?? "no reason"]
        for part in parts {
            let name = part.identifier.map { "\($0.shown): " } ?? ""
            said.append(name + (part.detail ?? part.type ?? "no reason"))
        }
        let quote = said.joined(separator: "; ").forPeople
        // What is wrong with one of the names says more than "some are wrong".
        let kinds = parts.compactMap(\.type) + [type ?? ""]
        let remedy = kinds.lazy.compactMap { Self.remedy(for: Self.kind($0)) }.first
        return "the authority says \"\(quote)\"" + (remedy.map { ": \($0)" } ?? "")
    }

    private static func kind(_ type: String) -> String {
        String(type.split(separator: ":").last ?? "")
    }

    private static func remedy(for kind: String) -> String? {
        switch kind {
        case "dns":
            "the name must point to this server: make an A or AAAA record for it, and none that "
                + "points elsewhere"
        case "connection":
            "port 80 of the name must reach this server: open it in the firewall, or forward it"
        case "unauthorized", "incorrectResponse":
            "somebody else answers on port 80 of the name: it must point to this server, and port "
                + "80 must reach Magpie"
        case "caa": "the name's CAA record in DNS must allow this authority"
        case "rejectedIdentifier": "this authority gives no certificate for the name: use another"
        case "rateLimited": "nothing to do but wait"
        case "invalidContact", "unsupportedContact": "correct the e-mail address, or leave it out"
        case "externalAccountRequired":
            "this authority wants accounts that are made by hand: choose another"
        case "userActionRequired": "read there what the authority wants"
        default: nil
        }
    }
}

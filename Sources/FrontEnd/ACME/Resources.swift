import Outbound

// What an authority answers (RFC 8555 §7.1), as far as it is used here.

struct Directory: Decodable {
    struct Terms: Decodable {
        var externalAccountRequired: Bool?
    }

    var newNonce, newAccount, newOrder: String
    var meta: Terms?
}

struct Identifier: Codable {
    var type = "dns"
    var value: String

    /// For logs.
    var shown: String { value.forPeople }
}

struct Order: Decodable {
    enum Status: String, Decodable {
        case pending, ready, processing, valid, invalid
    }

    var status: Status
    var authorizations: [String]
    var finalize: String
    var certificate: String?
    var error: Problem?
}

struct Authorization: Decodable {
    enum Status: String, Decodable {
        case pending, valid, invalid, deactivated, expired, revoked
    }

    var status: Status
    var identifier: Identifier
    var challenges: [Challenge]
}

struct Challenge: Decodable {
    var type: String
    var url: String
    var status: String?
    var token: String?
    var error: Problem?
}

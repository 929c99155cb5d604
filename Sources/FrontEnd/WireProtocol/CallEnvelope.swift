/// A call whose URL travels in the body of a POST, because proxies log URLs, and these have search
/// words, names or the codes of invitations. `GET /v1/users?query=ada` becomes `POST /v1/users/-`
/// with the body `GET ?query=ada`. A line feed and the call's own body may follow.
///
/// The start of the path stays in the URL, so that a proxy's rules for it, such as those that keep
/// strangers from `/admin`, also hold for envelopes.
package struct CallEnvelope: Equatable, Sendable {
    private static let roots: [String] = [
        "/v1/users", "/v1/groups", "/v1/invites", "/v1/search", "/v1/conversations", "/hooks",
        "/admin/users", "/admin/invites", "/admin/bots", "/admin/webhooks", "/admin/conversations",
    ]
    private static let ending: String = "/-"
    private static let methods: [String] = ["GET", "POST", "PUT", "PATCH", "DELETE"]
    private static let lineBytesMax: Int = 16 << 10

    /// Where it is posted.
    package let path: String
    package let body: [UInt8]

    package init(path: String, body: [UInt8]) { (self.path, self.body) = (path, body) }

    /// Nil for a call that has no envelope. `target` is its path with the query.
    package init?(around method: String, _ target: String, body: [UInt8] = []) {
        guard let root = Self.roots.first(where: { target.utf8.starts(with: $0.utf8) }) else {
            return nil
        }
        let rest = Array(target.utf8.dropFirst(root.utf8.count))
        guard Self.continuesRoot(rest.first) else { return nil }
        let line = Array((method + " ").utf8) + rest
        self.init(path: root + Self.ending, body: line + [UInt8(ascii: "\n")] + body)
    }

    /// Whether a POST to this path is an envelope.
    package static func isPosted(to path: String) -> Bool {
        path.hasSuffix(ending) && roots.contains(String(path.dropLast(ending.count)))
    }

    /// Whether an answer is that of a node of 0.5.0, which refuses envelopes without doing
    /// anything. Until its cluster is upgraded, clients then send the call itself.
    ///
    /// That release has no route below `/v1/search`, and only its sentence tells that 404 from one
    /// of the call inside, whose URL must not be sent bare.
    package static func isUnknown(status: Int, body: @autoclosure () -> [UInt8]) -> Bool {
        guard status == 404 else { return status == 405 }
        return ProblemCodec.refusal(json: body())?.detail == "there is nothing at this path"
    }

    /// The call inside; nil if the first line is not that of an envelope.
    package var call: (method: String, target: String, body: [UInt8])? {
        let line = body.prefix(Self.lineBytesMax).prefix { $0 != UInt8(ascii: "\n") }
        let words = line.split(separator: UInt8(ascii: " "), maxSplits: 1)
        guard line.count < Self.lineBytesMax, words.count == 2, Self.continuesRoot(words[1].first),
            words[1].allSatisfy({ (0x21...0x7E).contains($0) })
        else { return nil }
        let method = String(decoding: words[0], as: UTF8.self)
        guard Self.methods.contains(method) else { return nil }
        let root = String(path.dropLast(Self.ending.count))
        let rest = String(decoding: words[1], as: UTF8.self)
        return (method, root + rest, Array(body.dropFirst(line.count + 1)))
    }

    private static func continuesRoot(_ byte: UInt8?) -> Bool {
        byte == UInt8(ascii: "/") || byte == UInt8(ascii: "?")
    }
}

/// The origins whose pages may use this node: the cluster's nodes, the public URL and those that
/// the operator names. WebSockets, CORS and the web client's policy all go by this one list.
struct Origins: Sendable {
    private let configured: [String]
    /// The cluster's map changes while the node serves, so it is read anew each time.
    private let nodeURLs: @Sendable () -> [String]

    init(
        policy: GatewayPolicy, publicURL: String?,
        nodeURLs: @escaping @Sendable () -> [String] = { [] }
    ) {
        configured = (policy.allowedOrigins + [publicURL].compactMap { $0 }).map(Self.origin)
        self.nodeURLs = nodeURLs
    }

    /// All of them, sorted, each once.
    var all: [String] { Set(configured + nodeURLs().map(Self.origin)).sorted() }

    /// Whether the value of an `Origin` field is one of them.
    func contains(_ text: String) -> Bool {
        let origin = Self.origin(text)
        return configured.contains(origin) || nodeURLs().contains { Self.origin($0) == origin }
    }

    /// `scheme://host[:port]` of a URL as browsers write it: in lower case, without the port that
    /// the scheme has anyway.
    static func origin(_ url: String) -> String {
        let text = url.lowercased()
        guard let start = text.firstRange(of: "://")?.upperBound else { return text }
        let end = text[start...].firstIndex(of: "/") ?? text.endIndex
        let origin = text[..<end]
        let usual = origin.hasPrefix("https:") ? ":443" : ":80"
        return String(origin.hasSuffix(usual) ? origin.dropLast(usual.count) : origin)
    }
}

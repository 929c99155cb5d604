/// The web client's Content Security Policy. The page runs only its own node's code, is framed by
/// nobody, and talks only to the ``Origins``.
enum PagePolicy {
    /// The value of `Content-Security-Policy`.
    static func text(for origins: Origins) -> String {
        let hosts = origins.all.filter(isHostSource)
        let web = (["'self'"] + hosts).joined(separator: " ")
        // A source with http does not cover the same host's WebSockets.
        let sockets = hosts.map { " ws" + $0.dropFirst("http".count) }.joined()
        return """
            default-src 'self'; img-src \(web) blob: data:; media-src \(web) blob:; \
            connect-src \(web)\(sockets); style-src 'self' 'unsafe-inline'; object-src 'none'; \
            base-uri 'none'; frame-ancestors 'none'; frame-src 'none'; form-action 'self'; \
            require-trusted-types-for 'script'
            """
    }

    /// Whether a policy can name the origin. Its grammar has no IPv6 addresses, and other
    /// characters could make a wildcard or begin a directive.
    private static func isHostSource(_ origin: String) -> Bool {
        origin.wholeMatch(of: /https?:\/\/[a-z0-9.\-]+(:[0-9]+)?/) != nil
    }
}

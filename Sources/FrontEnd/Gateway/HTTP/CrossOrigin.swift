import HTTPTypes

/// What an answer tells a browser about the page that asks: the CORS protocol of the Fetch
/// standard. No answer allows credentials, since there are no cookies.
struct CrossOrigin {
    /// Whether the browser only asks if it may send a request. Such a preflight has no token, and
    /// needs a successful answer whatever would become of the request.
    let isPreflight: Bool
    /// The answer gets these fields. A page that is not accepted gets only `Vary`.
    let fields: [HTTPField]

    private static let methods = "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS"
    /// The fields of proxies are not among them, see ``Caller``.
    private static let requestFields = """
        Accept, Authorization, Content-Type, Idempotency-Key, If-None-Match, If-Range, Range, \
        Tus-Resumable, Upload-Length, Upload-Metadata, Upload-Offset, X-Content-SHA256, \
        X-HTTP-Method-Override
        """
    private static let answerFields = """
        Accept-Ranges, Allow, Content-Disposition, Content-Range, ETag, Location, Retry-After, \
        Tus-Extension, Tus-Max-Size, Tus-Resumable, Tus-Version, Upload-Expires, Upload-Length, \
        Upload-Metadata, Upload-Offset, WWW-Authenticate
        """
    /// Chromium remembers a preflight for two hours at most.
    private static let preflightSeconds = "7200"

    private static let fetchSite: HTTPField.Name? = .init("Sec-Fetch-Site")

    /// Nil for a request without an origin, or from the server's own page. That page names its
    /// origin for scripts, and with `Vary` its service worker could not take them from the cache.
    /// `field` gives all of the request's fields of a name.
    init?(isOptions: Bool, field: (HTTPField.Name) -> [String], accepted: () -> Origins) {
        let origins = field(.origin)
        guard let origin = origins.first, Self.fetchSite.map(field) != ["same-origin"] else {
            return nil
        }
        var fields = [HTTPField(name: .vary, value: "Origin")]
        let isAccepted = origins.count == 1 && accepted().contains(origin)
        isPreflight = isAccepted && isOptions && !field(.accessControlRequestMethod).isEmpty
        if isAccepted { fields.append(HTTPField(name: .accessControlAllowOrigin, value: origin)) }
        if isPreflight {
            fields += [
                HTTPField(name: .accessControlAllowMethods, value: Self.methods),
                HTTPField(name: .accessControlAllowHeaders, value: Self.requestFields),
                HTTPField(name: .accessControlMaxAge, value: Self.preflightSeconds),
            ]
        } else if isAccepted {
            fields.append(HTTPField(name: .accessControlExposeHeaders, value: Self.answerFields))
        }
        self.fields = fields
    }
}

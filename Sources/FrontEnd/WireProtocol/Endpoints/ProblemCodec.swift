package import ChatModel

/// Errors over HTTP: `application/problem+json` (RFC 9457), whatever the encoding of other answers.
package enum ProblemCodec {
    package static let contentType = "application/problem+json"

    /// The body of a refusal.
    package static func encode(_ error: ServiceError) -> [UInt8] {
        var wire = WireProblem()
        wire.type = "about:blank"
        wire.title = title(error.code)
        wire.status = UInt32(clamping: error.code.status)
        wire.code = error.code.rawValue
        (wire.detail, wire.reason, wire.field) = (
            error.detail, error.reason ?? "", error.field ?? ""
        )
        if let retryAfterMs = error.retryAfterMs { wire.retryAfterMs = retryAfterMs }
        return WireCodec.encode(wire, .json)
    }

    /// What an answer that isn't a success says; the status decides when the body says nothing.
    package static func decode(status: Int, _ bytes: [UInt8]) -> ServiceError {
        if let wire = try? WireCodec.parse(WireProblem.self, bytes, .json),
            let code = ErrorCode(rawValue: wire.code)
        {
            return ServiceError(
                received: code, detail: wire.detail, reason: wire.reason, field: wire.field,
                retryAfterMs: wire.hasRetryAfterMs ? wire.retryAfterMs : nil)
        }
        let code = ErrorCode.allCases.first { $0.status == status }
        return ServiceError(
            code ?? (status >= 500 ? .unavailable : .internal), "answered with status \(status)")
    }

    /// The server's own words for a refusal; nil for other bodies, such as a proxy's. The code is
    /// nil if only a later version knows it.
    package static func refusal(json: [UInt8]) -> (code: ErrorCode?, detail: String)? {
        guard let wire = try? WireCodec.parse(WireProblem.self, json, .json), !wire.detail.isEmpty
        else { return nil }
        return (ErrorCode(rawValue: wire.code), wire.detail)
    }

    /// The phrase of the code's status.
    private static func title(_ code: ErrorCode) -> String {
        switch code {
        case .invalidArgument: "Bad Request"
        case .unauthenticated: "Unauthorized"
        case .permissionDenied: "Forbidden"
        case .notFound: "Not Found"
        case .methodNotAllowed: "Method Not Allowed"
        case .conflict, .staleKeyEpoch: "Conflict"
        case .gone: "Gone"
        case .tooLarge: "Content Too Large"
        case .unsupportedMediaType: "Unsupported Media Type"
        case .rangeNotSatisfiable: "Range Not Satisfiable"
        case .readOnly: "Locked"
        case .rateLimited: "Too Many Requests"
        case .internal: "Internal Server Error"
        case .unavailable: "Service Unavailable"
        case .noQuorum: "Gateway Timeout"
        case .quotaExceeded: "Insufficient Storage"
        }
    }
}

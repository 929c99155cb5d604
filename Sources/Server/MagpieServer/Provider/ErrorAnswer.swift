import Foundation
import Outbound

/// An answer of the provider that lacks what was asked for.
///
/// RFC 6749 §5.2 has `invalid_grant` for a refresh token that is no longer good. Dex says
/// `invalid_request` instead, and Pocket ID puts a sentence in place of the code. So the words
/// decide whom an answer is about.
struct ErrorAnswer {
    /// What was asked for.
    enum Request {
        case discovery, code, refresh, userInfo
    }

    private static let rejections = ["invalid_grant", "access_denied", "interaction_required"]
    private static let clientWords = ["client", "grant_type", "grant type"]
    /// The word "client" is missing because Dex uses it to describe a revoked token.
    private static let clientDetails = [
        "secret", "client_id", "client authentication", "client credentials",
    ]
    private static let personWords = ["refresh token", "token is invalid", "account"]
    private static let outageWords = [
        "server_error", "server error", "unavailable", "slow_down", "too many", "too_many",
    ]

    private let status: Int
    private let code: String?
    /// The description stays out of the log: providers repeat tokens in it.
    private let detail: String

    init(status: Int, body: [UInt8]) {
        let fields = try? JSONDecoder().decode(Claims.self, from: Data(body))
        self.status = status
        code = fields?["error"]
        detail = fields?["error_description"] ?? ""
    }

    /// Whom the answer of `url` is about.
    func error(of request: Request, to url: String) -> ProviderError {
        let shown = code?.forPeople ?? "no OpenID Connect answer"
        let answers = "\(url) answers \(status) (\(shown)); check "
        let words = answers + "oidcIssuer and the provider's log"
        if [.code, .refresh].contains(request), (400...403).contains(status), let code {
            if Self.rejections.contains(code) { return .rejected(code) }
            if Self.has(code, Self.clientWords) || Self.has(detail, Self.clientDetails) {
                return .fault(
                    answers + "oidcClientId, the client secret and the client's grant types")
            }
            if request == .refresh, !Self.has(code, Self.outageWords) {
                if Self.has(code, Self.personWords) || Self.has(detail, ["refresh token"]) {
                    return .rejected(shown)
                }
                if status == 400 { return .refused(words) }
            }
        }
        // A proxy, or a provider that throttles this node, has not looked at the person.
        let isAboutNode = status == 429 || (code == nil && [403, 502, 503, 504].contains(status))
        return request == .discovery || isAboutNode ? .fault(words) : .failed(words)
    }

    private static func has(_ text: String, _ words: [String]) -> Bool {
        let text = text.lowercased()
        return words.contains { text.contains($0) }
    }
}

import ChatModel

/// What the checks have found out about an account. It is stored as the token of the account's
/// ``Grant``, so it outlasts restarts and every node can read it.
///
/// Some providers say no more about a closed account than about their own outage: Dex answers 500,
/// and Authelia leaves the person out of userinfo. Such answers add doubt, and only the other
/// accounts show how much (docs/operate/sign-in.md).
struct Standing: Equatable, Sendable {
    /// An answer that neither vouches for the person nor rejects them.
    enum Doubt {
        /// The provider answered with an error.
        case failed
        /// Userinfo no longer describes the person.
        case bare
        /// The provider refused the refresh, and did not say why.
        case refused
    }

    /// What the latest checks of some accounts say about the provider.
    struct Sample: Sendable {
        fileprivate let latestPassMs: Milliseconds?
        fileprivate let passedCount: Int
        fileprivate let doubted: Set<UserID>

        init(_ standings: [(user: UserID, standing: Standing)]) {
            let checked = standings.filter { $0.standing.sinceMs > 0 }
            let passed = checked.filter { $0.standing.doubt == 0 }
            latestPassMs = passed.map(\.standing.sinceMs).max()
            passedCount = Set(passed.map(\.user)).count
            doubted = Set(checked.filter { $0.standing.doubt > 0 }.map(\.user))
        }
    }

    /// An answer that may be an outage adds 1. Five minutes apart, such answers take a day.
    private static let doubtMax = 288
    /// An answer that singles the account out adds this much, so eight of them are enough.
    private static let strongDoubt = doubtMax / 8
    /// No token without notes begins with this character, which is not in Base64URL.
    private static let notesSign: Substring = "*"

    /// The client's mark and the refresh token; empty if the provider gave none.
    var token: String
    /// Whether userinfo has described the person. Some providers never do.
    private(set) var isDescribed = false
    /// When the account last passed a check or was singled out.
    private var sinceMs: Milliseconds = 0
    private var doubt = 0

    /// Whether the doubt is enough to sign the person out.
    var isLost: Bool { doubt >= Self.doubtMax }

    /// Notes that the provider has vouched for the person.
    mutating func pass(atMs: Milliseconds, isDescribed: Bool) {
        (sinceMs, doubt) = (atMs, 0)
        self.isDescribed = self.isDescribed || isDescribed
    }

    /// Weighs a doubtful answer about `user` against what the provider says about the others.
    mutating func add(_ answer: Doubt, about user: UserID, among others: Sample, atMs: Milliseconds)
    {
        let haveOthersPassed = others.latestPassMs.map { $0 >= sinceMs } ?? false
        let doubtedCount = others.doubted.subtracting([user]).count
        // One local account may pass while the directory of all the others is down.
        let isSingledOut = haveOthersPassed && doubtedCount <= others.passedCount
        if isSingledOut || (answer != .failed && doubtedCount == 0) {
            (sinceMs, doubt) = (atMs, doubt + Self.strongDoubt)
        } else {
            if sinceMs == 0 { sinceMs = atMs }
            doubt = answer != .failed || haveOthersPassed ? doubt + 1 : max(doubt, 1)
        }
    }
}

extension Standing {
    /// Reads what ``stored`` has made, or the bare token of an old row.
    init(stored text: String) {
        self.init(token: text)
        let parts = text.split(separator: " ", maxSplits: 4, omittingEmptySubsequences: false)
        guard parts.count == 5, parts[0] == Self.notesSign, let sinceMs = Milliseconds(parts[2]),
            let doubt = UInt16(parts[3])
        else { return }
        (token, isDescribed) = (String(parts[4]), parts[1] == "1")
        (self.sinceMs, self.doubt) = (sinceMs, Int(doubt))
    }

    init(token: String) { self.token = token }

    var stored: String { "\(Self.notesSign) \(isDescribed ? 1 : 0) \(sinceMs) \(doubt) \(token)" }
}

package import Bytes

/// The settings that restrict people. In a cluster the strictest value of each holds on all nodes,
/// or anybody could evade it by asking another node.
package struct PeopleRules: Equatable, PortableRecord {
    package var registration: Registration.Mode = .open
    /// Nobody has chosen that ``registration`` is open, so it is open only to a node's own machine.
    package var isOpenOnlyLocally: Bool = false
    /// By how many times the rate limits are higher than usual; nil if they are off.
    package var rateFactor: Int?
    /// The size of the largest upload.
    package var fileBytes: UInt64 = .max
    /// The bytes of files that each user may store; nil for any number.
    package var userQuota: UInt64?
    /// How long a token lasts.
    package var tokenMs: Milliseconds = 1 << 40

    /// Rules that restrict nobody.
    package init() {}

    /// The stricter value of each rule.
    package func combined(with other: PeopleRules) -> PeopleRules {
        var rules = self
        rules.registration = registration.stricter(other.registration)
        rules.isOpenOnlyLocally =
            rules.registration == .open && (isOpenOnlyLocally || other.isOpenOnlyLocally)
        rules.rateFactor = [rateFactor, other.rateFactor].compactMap(\.self).min()
        rules.fileBytes = min(fileBytes, other.fileBytes)
        rules.userQuota = [userQuota, other.userQuota].compactMap(\.self).min()
        rules.tokenMs = min(tokenMs, other.tokenMs)
        return rules
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        var mode = registration.rawValue
        try coder.fields(&mode, &isOpenOnlyLocally)
        registration = Registration.Mode(rawValue: mode) ?? .open
        try coder.require(registration.rawValue == mode, "mode of registration")
        try coder.field(&rateFactor, as: .zeroForNil(.number(max: 1 << 20)))
        try coder.fields(&fileBytes, &userQuota, &tokenMs)
    }
}

extension Registration.Mode {
    /// The mode that lets fewer people in.
    package func stricter(_ other: Self) -> Self {
        Self.allCases.last { $0 == self || $0 == other } ?? self
    }
}

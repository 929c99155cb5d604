import Bytes

/// Which accounts with a password must have a second factor. A later case is stricter.
package enum SecondFactorRequirement: UInt8, CaseIterable, PortableCase {
    case nobody, operators, all

    /// Its word in the protocol and on the command line.
    package var name: String { "\(self)" }

    package init?(name: String) {
        guard let found = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = found
    }
}

/// A second factor, as its owner sees it.
package struct SecondFactorView: Equatable, Sendable {
    package var isOn: Bool = false
    package var isRequired: Bool = false
    package var spareCodesLeft: Int = 0
    /// A new random secret in Base32 while the factor is off. The server does not keep it.
    package var secret: String = ""
    /// The spare codes, only in the answer that turns the factor on.
    package var spareCodes: [String] = []

    package init() {}
}

extension ServiceError {
    /// For a right password without a code.
    package static let codeIsMissing: ServiceError = ServiceError(
        .permissionDenied, field: "code",
        "this account also needs the code from its authenticator app, or a spare code",
        reason: "code_missing")
    /// For a right password, if a repair could not tell whether the account had a second factor.
    package static let secondFactorIsLost: ServiceError = ServiceError(
        .permissionDenied,
        "lost factor: the server may have lost this account's second factor; ask an operator to "
            + "remove it", reason: "second_factor_lost")
    /// The one answer to a wrong, used or late code.
    package static let wrongCode: ServiceError = ServiceError(
        .permissionDenied, field: "code",
        "is wrong, used or too late; take the next one from the app", reason: "wrong_code")
    /// For the token of an account that lacks a required second factor.
    package static let secondFactorIsRequired: ServiceError = ServiceError(
        .permissionDenied, "second factor: this server requires one; set it up in the web client",
        reason: "second_factor_required")
}

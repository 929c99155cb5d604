package import ChatModel

/// An account's second factor. Its owner may set it up before they may do anything else.
package enum SecondFactorCalls {
    /// What its owner shows to change it, as they typed it.
    package struct Proof: Equatable, Sendable {
        package let password: String
        /// Only for turning it on: the secret that the server has offered.
        package let secret: String
        package let code: String
    }

    package static let getSecondFactor = Endpoint<Void, SecondFactorView>(
        .get, "/v1/me/second-factor", .userInSetUp, id: "getSecondFactor",
        takes: .nothing, gives: state)

    package static let turnSecondFactorOn = Endpoint<Proof, SecondFactorView>(
        .put, "/v1/me/second-factor", .userInSetUp, id: "turnSecondFactorOn",
        takes: proof, gives: state
    ).audited("second factor turned on")

    package static let turnSecondFactorOff = Endpoint<Proof, Void>(
        .delete, "/v1/me/second-factor", .userInSetUp, id: "turnSecondFactorOff",
        takes: proof, gives: .noContent
    ).audited("second factor turned off")

    package static let removeSecondFactor = Endpoint<String, AccountView>(
        .post, "/admin/users/:name/remove-second-factor", .operators, id: "removeSecondFactor",
        takes: InPath.name, gives: .ok(ProfileCalls.account)
    ).audited { "remove the second factor of \(AuditLine.account($0))" }

    private static let proof = InBody.message(WireSecondFactorProof.self, ifEmpty: .blank) {
        Proof(password: $0.password, secret: $0.secret, code: try $1.name($0.code, "code"))
    }

    private static let state = ResponseCodec<SecondFactorView>.ok(WireSecondFactor.self) {
        view, wire, _ in
        (wire.on, wire.required) = (view.isOn, view.isRequired)
        (wire.secret, wire.spareCodes) = (view.secret, view.spareCodes)
        wire.spareCodesLeft = UInt32(clamping: view.spareCodesLeft)
    }
}

import ChatModel
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// One's own second factor.
extension Routes {
    var secondFactorCalls: [Call] {
        [
            secondFactor(.get) { _ in .show }
                .named("getSecondFactor", .user, takes: [], gives: [.ok(.secondFactor)]),
            secondFactor(.put) { try await peopleBody($0).secondFactor(isOn: true) }
                .named(
                    "turnSecondFactorOn", .user, takes: [.body(.secondFactorProof)],
                    gives: [.ok(.secondFactor)]),
            secondFactor(.delete) { try await peopleBody($0).secondFactor(isOn: false) }
                .named(
                    "turnSecondFactorOff", .user, takes: [.body(.secondFactorProof)],
                    gives: [.noContent]),
        ]
    }

    /// Who asks, even if their account still lacks a required second factor.
    func identityForSetUp(_ request: Request) async throws -> Identity {
        let token = try Self.requiredToken(request)
        return try await answer { node.signIns.authenticateForSetUp(token: token, answer: $0) }
    }

    private func secondFactor(
        _ method: HTTPRequest.Method,
        _ read: @escaping @Sendable (Request) async throws -> SecondFactorRequest
    ) -> Route {
        Route(method, "/v1/me/second-factor") { request, context in
            let identity = try await identityForSetUp(request)
            let asked = PeopleRequest.secondFactor(try await read(request))
            let found = try await audited(Audit.words(for: asked), by: identity, context) {
                try await answer { node.people.people(asked, by: identity, answer: $0) }
            }
            return reply(found, to: request, context, by: identity)
        }
    }
}

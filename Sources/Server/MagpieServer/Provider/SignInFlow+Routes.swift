import ChatModel
import Encodings
import Routing
import WireProtocol

extension SignInFlow {
    private typealias Calls = ProviderCalls

    /// Handles ``ProviderCalls``; without a flow, they are not found.
    static func addRoutes(of flow: SignInFlow?, to routes: inout Routes) {
        guard let flow else {
            return routes.refuse(
                [
                    Calls.startProviderSignIn.operation, Calls.returnFromProvider.operation,
                    Calls.createProviderSession.operation,
                ],
                with: ServiceError(
                    .notFound, "this server has no provider: sign in with a password"))
        }
        routes.onAsync(Calls.startProviderSignIn) { call in
            try await redirect(call) { base in
                let callback = base + Calls.returnFromProvider.operation.path
                return try await flow.start(challenge: call.input, callback: callback)
            }
        }
        routes.onAsync(Calls.returnFromProvider) { call in
            try await redirect(call) { try $0 + "/#oidc=" + flow.code(from: call.input) }
        }
        routes.onAsync(Calls.createProviderSession) {
            try await flow.signIn(body: $0.input, network: $0.network)
        }
    }

    /// A person follows these answers, so a refusal leads back to the page, which shows it.
    private static func redirect<Input>(
        _ call: Call<Input>, to target: (_ baseURL: String) async throws -> String
    ) async throws -> String {
        let base = call.request?.baseURL ?? ""
        do {
            return try await target(base)
        } catch let error as ServiceError {
            call.note(Calls.auditLine(.failure(error)), refusal: error)
            return base + "/#oidc-error=" + PercentEncoding.encode(error.detail)
        }
    }
}

package import ChatModel

/// The three steps of signing in with the organisation's provider. Each may run on another node,
/// and throws ``ServiceError``.
package protocol SignInProvider: Sendable {
    /// What people call the provider.
    var name: String { get }
    /// The URL of the provider's page, which sends the browser back to `callback`.
    func start(challenge: String, callback: String) async throws -> String
    /// The code for our page, from the parameters with which the browser came back.
    func code(from parameter: (String) -> String?) throws -> String
    /// Signs in whoever the code in a JSON body stands for. `network` is the asker's, or empty.
    func signIn(body: [UInt8], network: String) async throws -> SignedIn
}

/// The body of `POST /v1/oidc/sessions`.
package struct ProviderSession: Decodable, Sendable {
    /// What the callback has handed to the page.
    package var code = ""
    /// The secret whose hash was the challenge.
    package var verifier = ""
    /// The name of the new device.
    package var device: String?
}

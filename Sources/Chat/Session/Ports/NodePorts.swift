package import ChatModel

/// What the gateway needs from a node besides its table of routes.
///
/// Every call of a port returns at once. Its answer comes exactly once, on another thread and never
/// inline. A full queue answers `unavailable` with a time to retry.
package struct NodePorts: Sendable {
    package let sockets: any SocketPort
    package let authenticator: any Authenticator
    package let uploads: any UploadsPort
    package let downloads: any DownloadPort
    package let exports: any ExportPort
    /// Nil if calls are turned off.
    package let voiceCalls: (any VoiceCallPort)?
    /// The gateway counts in it what waits on its side.
    package let budget: BacklogBudget

    package init(
        sockets: any SocketPort, authenticator: any Authenticator, uploads: any UploadsPort,
        downloads: any DownloadPort, exports: any ExportPort, budget: BacklogBudget,
        voiceCalls: (any VoiceCallPort)? = nil
    ) {
        self.voiceCalls = voiceCalls
        (self.sockets, self.authenticator, self.budget) = (sockets, authenticator, budget)
        (self.uploads, self.downloads, self.exports) = (uploads, downloads, exports)
    }
}

/// Tells who makes a request.
package protocol Authenticator: Sendable {
    /// Checks a token or a single-use ticket against its signature, life and the revoked devices.
    /// Its read barrier also covers `scope`, so that the question that follows needs none.
    func authenticate(
        _ proof: AuthProof, reading scope: ReadScope?, answer: @escaping Answer<Identity>)
    /// Also accepts the token of an account that may do nothing else until it is set up.
    func authenticateForSetUp(token: String, answer: @escaping Answer<Identity>)
    func isOperator(_ identity: Identity, answer: @escaping Answer<Bool>)
}

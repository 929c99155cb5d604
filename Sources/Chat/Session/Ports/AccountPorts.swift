package import ChatModel

/// Makes accounts for strangers.
package protocol RegistrationPort: Sendable {
    func register(_ request: Registration, answer: @escaping Answer<SignedIn>)
    /// Answers from the node's own rows, which need no majority. An operator has no network.
    func state(from network: String?, answer: @escaping Answer<RegistrationState>)
    /// Refuses as `register` would for the invitation or the user name.
    func checkName(of request: Registration, answer: @escaping Answer<Void>)
    /// Shows an invitation that works to a stranger who knows its code.
    func invitation(
        _ id: InvitationID, from network: String, answer: @escaping Answer<InvitationView>)
}

/// Signs devices in and out.
package protocol SignInPort: Sendable {
    func signIn(_ request: SignInRequest, answer: @escaping Answer<SignedIn>)
    func refresh(_ identity: Identity, token: String, answer: @escaping Answer<SignedIn>)
    func signOut(_ identity: Identity, device: DeviceID, answer: @escaping Answer<Void>)
    func devices(_ identity: Identity, answer: @escaping Answer<[DeviceView]>)
    func issueTicket(_ identity: Identity, answer: @escaping Answer<Ticket>)
    /// Checks a token or a single-use ticket against its signature, life and the revoked devices.
    /// Its read barrier also covers `scope`, so that the question that follows needs none.
    func authenticate(
        _ proof: AuthProof, reading scope: ReadScope?, answer: @escaping Answer<Identity>)
    /// Also accepts the token of an account that lacks a required second factor.
    func authenticateForSetUp(token: String, answer: @escaping Answer<Identity>)
}

/// Shows users, and changes the asker's profile.
package protocol ProfilePort: Sendable {
    func users(
        _ ids: [UserID], for identity: Identity, answer: @escaping Answer<[UserView]>)
    func user(
        named name: String, for identity: Identity, answer: @escaping Answer<[UserView]>)
    func usage(of identity: Identity, answer: @escaping Answer<Usage>)
    func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>)
}

/// Answers users' requests about people and open groups.
package protocol PeoplePort: Sendable {
    func people(
        _ request: PeopleRequest, by identity: Identity, answer: @escaping Answer<PeopleAnswer>)
}

/// Answers operators' requests about people.
package protocol OperatorPort: Sendable {
    /// The caller has checked that an operator asks: this account, or nil for the operator's token.
    func operate(
        _ request: OperatorRequest, by identity: Identity?, answer: @escaping Answer<PeopleAnswer>)
    /// The answer is the object that the request's case names.
    func inventory(_ request: InventoryRequest, answer: @escaping Answer<any Encodable & Sendable>)
    /// A random password for an account that an operator makes.
    func newPassword() -> String
}

/// Says who is online.
package protocol PresencePort: Sendable {
    func presence(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[PresenceView]>)
}

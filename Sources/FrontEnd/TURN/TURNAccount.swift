/// What the caller of ``TURNServer`` knows about a username.
package struct TURNAccount: Sendable {
    let password: String
    let room: String
    let owner: String
    let isExpired: Bool

    /// - Parameters:
    ///   - room: Packets pass only between allocations of one room.
    ///   - owner: Usernames of one owner share their limits, in all rooms together.
    ///   - isExpired: Refuses new allocations. Those that exist go on until they are closed.
    package init(password: String, room: String, owner: String, isExpired: Bool) {
        (self.password, self.room, self.owner, self.isExpired) = (password, room, owner, isExpired)
    }

    /// The key that signs requests; nil once the username has expired.
    func key(of username: String) -> [UInt8]? {
        if isExpired { return nil }
        return STUNMessage.key(username: username, realm: Challenge.realm, password: password)
    }
}

/// What happens to the subject of an ``Episode``.
package enum Restriction: Sendable, CaseIterable {
    /// By the peer.
    case blocked
    case disabled
    case deleted
    /// Deleted with all messages.
    case erased

    var closesAccount: Bool { self != .blocked }
    var isDeletion: Bool { self == .deleted || self == .erased }

    func forbids(_ attempt: Attempt) -> Bool {
        switch attempt {
        case .writeToPeer, .seePeer, .findPeer, .addPeer: true
        case .signIn, .useToken, .writeToGroup, .read, .search, .beSeen: closesAccount
        case .beWrittenTo: self != .disabled
        case .beMember: isDeletion
        case .beReadInDirect, .beReadInGroup, .beSearched: self == .erased
        }
    }
}

/// What the subject of an ``Episode`` can do while nothing restricts it.
package enum Attempt: Sendable, CaseIterable {
    case signIn, useToken, writeToPeer, writeToGroup, read, search, seePeer, findPeer, addPeer
    // The peer asks for these.
    case beSeen, beWrittenTo, beMember, beReadInDirect, beReadInGroup, beSearched
}

/// What happens to the subject of an ``Episode``.
package enum Restriction: Sendable, CaseIterable {
    /// By the peer.
    case blocked
    case disabled
    case deleted
    /// Deleted with all messages.
    case erased
    // These end the subject's device and leave the account open.
    case signedOutByItself, signedOutByOtherDevice, signedOutByOperator
    case signedOutByNewPassword, signedOutByPasswordReset

    var endsDevice: Bool { self != .blocked }
    var closesAccount: Bool { self == .disabled || isDeletion }
    var isSignOut: Bool { endsDevice && !closesAccount }
    var isSignOutByUser: Bool {
        [.signedOutByItself, .signedOutByOtherDevice, .signedOutByNewPassword].contains(self)
    }
    var canBeLifted: Bool { self == .blocked || self == .disabled }
    var isDeletion: Bool { self == .deleted || self == .erased }

    func forbids(_ attempt: Attempt) -> Bool {
        switch attempt {
        case .writeToPeer, .seePeer, .findPeer, .addPeer: true
        case .useToken, .writeToGroup, .read, .search: endsDevice
        case .signIn: closesAccount || self == .signedOutByPasswordReset
        case .beSeen: closesAccount
        case .beWrittenTo: self == .blocked || isDeletion
        case .beMember: isDeletion
        case .beReadInDirect, .beReadInGroup, .beSearched: self == .erased
        }
    }

    /// Whether an attempt must still pass. Somebody without a socket may not be seen.
    func spares(_ attempt: Attempt) -> Bool {
        !forbids(attempt) && !(isSignOut && attempt == .beSeen)
    }
}

/// What the subject of an ``Episode`` can do while nothing restricts it.
package enum Attempt: Sendable, CaseIterable {
    case signIn, useToken, writeToPeer, writeToGroup, read, search, seePeer, findPeer, addPeer
    // The peer asks for these.
    case beSeen, beWrittenTo, beMember, beReadInDirect, beReadInGroup, beSearched
}

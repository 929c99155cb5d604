import ChatEngine
import ChatModel

/// Accounts and their devices.
extension DumbChat {
    struct Person {
        var name: String
        var shownName: String
        var credential: [UInt8]?
        var devices: Set<DeviceID>
        /// Without the time of its chores.
        var account: Account
        var isVisible = true
        var identities: [OwnIdentity] = []

        var isActive: Bool { account.status == .active }
    }

    mutating func applyToAccount(_ command: Command) -> Answer {
        switch command {
        case .user(.createAccount(let new)): return admit(new, Account())
        case .people(.admit(let new, let account)): return admit(new, account)
        case .people(.account(let user, let change)): return self.change(user, change)
        case .user(.openDevice(let user, let device, _)):
            if let refusal = refuseClosed(user) { return refusal }
            people[user]?.devices.insert(device)
        case .user(.revokeDevice(let user, let device)):
            guard people[user]?.devices.remove(device) != nil else { return .refused(.notFound) }
            events.append(.deviceRevoked(user: user, device: device))
        case .user(.updateProfile(let user, let change)):
            if let refusal = refuseClosed(user) { return refusal }
            if let name = change.displayName, name != people[user]?.shownName {
                people[user]?.shownName = name
                events.append(.profile(user: user))
            }
            if let isVisible = change.isLastSeenVisible, isVisible != people[user]?.isVisible {
                people[user]?.isVisible = isVisible
                if !isVisible { events.append(.hidden(user: user)) }
            }
        case .user(.setLastSeen(let user, let atMs)) where people[user]?.account.isDeleted != true:
            lastSeen[user] = max(lastSeen[user] ?? 0, atMs)
        default: break
        }
        return .done
    }

    private mutating func refuseClosed(_ user: UserID) -> Answer? {
        guard let person = people[user] else { return .refused(.notFound) }
        if person.isActive { return nil }
        return refuse(.permissionDenied, person.account.isDeleted ? .deleted : .disabled)
    }

    private mutating func admit(_ new: NewAccount, _ account: Account) -> Answer {
        if let old = people[new.user] {
            return old.credential == new.credential ? .done : .refused(.conflict)
        }
        people[new.user] = Person(
            name: new.name, shownName: new.displayName, credential: new.credential,
            devices: [new.device], account: account)
        return .done
    }

    private mutating func change(_ user: UserID, _ change: AccountChange) -> Answer {
        guard let person = people[user] else { return .refused(.notFound) }
        defer {
            if person.account.isOperator, people[user]?.account.isOperator == false {
                people[user]?.account.wasOperator = true
            }
        }
        if case .delete(let erases) = change {
            delete(user, erases || person.account.status == .erased ? .erased : .deleted)
            people[user]?.shownName = "Deleted account"
            return .done
        }
        if person.account.isDeleted { return .refused(.notFound) }
        switch change {
        case .setPassword where person.account.isGuest, .setOperator where person.account.isGuest:
            return .refused(.conflict)
        case .setPassword(let credential, let device):
            if let device, !person.devices.contains(device) {
                return refuse(.unauthenticated, .signedOutDevice)
            }
            people[user]?.credential = credential
            signOut(user, keeping: device)
        case .signOut: signOut(user)
        case .setDisabled(true): close(user, .disabled)
        case .setDisabled(false):
            if !person.isActive { reached.insert(.enabled) }
            people[user]?.account.status = .active
        case .setOperator(let isOn): people[user]?.account.isOperator = isOn
        case .setWriters(let circle): people[user]?.account.writers = circle
        case .setAdders(let circle): people[user]?.account.adders = circle
        case .endGuest:
            if stampMs < person.account.guestUntilMs ?? .max { return .refused(.conflict) }
            delete(user, .deleted)
            reached.insert(.guestEnded)
        default: break
        }
        return .done
    }

    private mutating func signOut(_ user: UserID, keeping kept: DeviceID? = nil) {
        for device in people[user]?.devices.sorted() ?? [] where device != kept {
            _ = applyToAccount(.user(.revokeDevice(user: user, device: device)))
        }
    }

    private mutating func close(_ user: UserID, _ status: Account.Status) {
        people[user]?.account.status = status
        events += [.accountClosed(user: user), .hidden(user: user)]
        signOut(user)
    }

    private mutating func delete(_ user: UserID, _ status: Account.Status) {
        close(user, status)
        people[user]?.name = ""
        people[user]?.credential = nil
        people[user]?.identities = []
        people[user]?.isVisible = false
        people[user]?.account.isOperator = false
        people[user]?.account.admissions = []
        lastSeen[user] = nil
        events.append(.profile(user: user))
    }
}

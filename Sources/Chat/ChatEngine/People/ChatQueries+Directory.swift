package import ChatModel
import LSMTree
import Secrets

/// Accounts and open groups, by name.
extension ChatQueries {
    /// What an account is and may do; the defaults if there is none.
    package func account(_ user: UserID) throws -> Account { try view.account(user) }

    /// False for disabled and deleted accounts.
    package func isActive(_ user: UserID) throws -> Bool { try account(user).status == .active }

    /// Whether a device is signed in. Each question of a socket asks this, so it decodes nothing.
    package func isSignedIn(_ user: UserID, _ device: DeviceID) throws -> Bool {
        try view.get(.accounts, KeySchema.device(user, device)) != nil
    }

    /// Whether anybody has ever registered.
    package func hasAccounts() throws -> Bool {
        let all = KeySchema.bounds(slots: Slot(rawValue: 0)...Slot(rawValue: .max))
        var isFound = false
        try view.scan(.accounts, from: all.lower, to: all.upper, isReversed: false) { _, _ in
            isFound = true
            return false
        }
        return isFound
    }

    /// An account as its owner and operators see it; nil if there is none.
    package func accountView(_ user: UserID) throws -> AccountView? {
        guard let profile: ProfileRow = try view.row(.accounts, KeySchema.profile(user)),
            var shown = try self.user(user)
        else { return nil }
        shown.isUnclaimed = try view.lacksOwner(user)
        var found = AccountView(
            user: shown, account: try account(user), isLastSeenVisible: profile.isLastSeenVisible,
            mayInvite: try admission.mayInvite(user), devices: try DeviceRow.all(view, user).count)
        found.hasSecondFactor = try SecondFactorRow.read(view, user).isOn
        return found
    }

    /// All accounts that are not deleted, for operators.
    package func accounts(_ listing: Listing) throws -> ListView<AccountView> {
        try find(listing, all: .usernames, terms: .userTerms, name: \.user.displayName, accountView)
    }

    /// The people whom a user finds: no guests, no closed accounts, nobody who blocks them.
    package func users(_ listing: Listing, asker: UserID, _ names: Names) throws -> ListView<
        UserView
    > {
        try find(listing, all: .usernames, terms: .userTerms, name: \.displayName) {
            (user: UserID) in
            let account = try account(user)
            guard account.status == .active, !account.isGuest,
                try !relations.standing(of: asker, with: user, names).isBlocked
            else { return nil }
            return try self.user(user, asker: asker, isSought: true)
        }
    }

    /// The open groups.
    package func groups(_ listing: Listing, asker: UserID) throws -> ListView<GroupView> {
        try find(listing, all: .groupTitles, terms: .groupTerms, name: \.title) {
            try group($0, asker: asker)
        }
    }

    /// An open group; nil for every other conversation.
    package func group(_ id: ConversationID, asker: UserID?) throws -> GroupView? {
        guard let head = try view.head(id), head.isOpen else { return nil }
        return GroupView(
            id: id, title: head.title, memberCount: head.memberCount,
            hasJoined: try asker.map { try isMember($0, of: id) } ?? false,
            description: try ConversationRules.groupProfile(view, id).description)
    }

    private func find<Kind, Item>(
        _ listing: Listing, all: ShardTable, terms: ShardTable, name: (Item) -> String,
        _ item: (Identifier<Kind>) throws -> Item?
    ) throws -> ListView<Item> {
        if listing.query.isEmpty {
            return try list(all, listing) { try item($0.id) }
        }
        let query = NameQuery(listing.query)
        let parts = try collect(query.sure + query.shortened) { prefix -> ListView<Item>? in
            let isSure = query.sure.contains(prefix)
            return try list(terms, prefix: prefix, listing, isUnique: true) {
                (row: TableRow<Kind>) -> Item? in
                try item(row.id).flatMap { isSure || query.means(name($0)) ? $0 : nil }
            }
        }
        // A name can match by several terms, so a second part would repeat items of the first.
        var found = ListView<Item>(items: [], cursor: nil, isPartial: parts.isPartial)
        for part in parts.values {
            let new = part.items.filter { !found.items.contains($0) }
            found.items += new.prefix(clamp(listing.limit) - found.items.count)
            if part.isPartial { found.isPartial = true }
        }
        return found
    }

    /// Part of a table. It passes over a bounded number of rows for which `item` gives nil, so a
    /// part may be short and still have a cursor. With `isUnique`, an id counts once.
    func list<Kind, Item>(
        _ table: ShardTable, prefix: [UInt8] = [], _ listing: Listing, isUnique: Bool = false,
        _ item: (TableRow<Kind>) throws -> Item?
    ) throws -> ListView<Item> {
        var last = try listing.cursor.map { cursor in
            guard let place = Base64URL.decode(cursor), place.starts(with: prefix) else {
                throw ServiceError.invalid("cursor", "is not one of ours")
            }
            return place
        }
        let count = clamp(listing.limit)
        var (items, isPartial) = ([Item](), false)
        var seen: Set<Identifier<Kind>> = []
        reading: for _ in 0..<16 {
            let (rows, lacksShard): ([TableRow<Kind>], _) = try answeringRows(
                of: table, prefix: prefix, after: last, limit: count + 1)
            if lacksShard { isPartial = true }
            try prefetch(rows, item)
            for row in rows {
                if items.count == count { break reading }
                last = [UInt8](row.place)
                if isUnique, !seen.insert(row.id).inserted { continue }
                let found = try unlessSilent { try item(row) }
                if found == nil { isPartial = true }
                if case let item?? = found { items.append(item) }
            }
            if rows.count <= count {
                return ListView(items: items, cursor: nil, isPartial: isPartial)
            }
        }
        return ListView(items: items, cursor: last.map(Base64URL.encode), isPartial: isPartial)
    }
}

import ChatModel
import LSMTree

/// The directory, in which people and open groups are found by name.
extension Applier {
    /// Follows a change of a profile; nil: the user is not listed.
    func relist(_ user: UserID, from before: ProfileRow?, to after: ProfileRow?) {
        func keys(_ profile: ProfileRow) -> [[UInt8]] {
            let terms = NameTerms.all(profile.name) + NameTerms.all(profile.displayName)
            return [key(.usernames, Array(profile.name.utf8), user)]
                + terms.map { key(.userTerms, $0, user) }
        }
        replace(before.map(keys), by: after.map(keys))
    }

    /// Follows a change of an open group's title; nil: the group is not listed.
    func relist(_ group: ConversationID, from before: String?, to after: String?) {
        func keys(_ title: String) -> [[UInt8]] {
            [key(.groupTitles, NameTerms.whole(title), group)]
                + NameTerms.all(title).map { key(.groupTerms, $0, group) }
        }
        replace(before.map(keys), by: after.map(keys))
    }

    private func key<Kind>(_ table: ShardTable, _ term: [UInt8], _ id: Identifier<Kind>) -> [UInt8]
    {
        table.key(term + [0] + id.bytes, in: shard)
    }

    private func replace(_ old: [[UInt8]]?, by new: [[UInt8]]?) {
        if self.old.lacksDirectory { return }
        for key in old ?? [] { rows.delete(.meta, key) }
        for key in new ?? [] { rows.put(.meta, key, []) }
    }
}

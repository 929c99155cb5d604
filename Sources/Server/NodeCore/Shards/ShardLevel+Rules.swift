import ChatModel

/// What a node may propose once all nodes of its cluster have reached a level.
extension ShardLevel {
    /// Shards take commands about people, push, retention and imports.
    package var hasPeopleCommands: Bool { self >= .discreet }
    /// The command by which somebody leaves a group can name their heirs.
    package var namesHeirs: Bool { self >= .careful }
    /// Those who have left a group can still erase their own messages there.
    package var letsFormerMembersErase: Bool { self >= .careful }
    /// A guest who is added to their group again stays a guest there.
    package var takesGuestsBack: Bool { self >= .careful }
    /// Operators can name a group's owner and erase a reported message, and a report has a copy.
    package var hasModeration: Bool { self >= .careful }
    /// A conversation can be deleted for everybody.
    package var deletesConversations: Bool { self >= .careful }
    /// The rows can say that an open server asks for invitations.
    package var requiresInvitations: Bool { self >= .careful }
    /// A draft has the time of its last edit.
    package var datesDrafts: Bool { self >= .careful }
    /// Own settings have a section and saved messages.
    package var hasSections: Bool { self >= .careful }
    /// A grant's token carries the notes of its checks.
    package var keepsGrantNotes: Bool { self >= .careful }
    /// The push cursor and subscriptions are rows.
    package var hasPush: Bool { self >= .discreet }
    /// A command can carry a deadline, after which apply refuses it.
    package var hasDeadlines: Bool { self >= .discreet }
    /// A command can revoke an uploader's own link to a file.
    package var revokesUploadLinks: Bool { self >= .discreet }
    /// A message keeps the size and the thumbnail that its sender gave for a file.
    package var hasLooks: Bool { self >= .discreet }
    /// The rows note when a device was last used.
    package var notesDeviceUse: Bool { self >= .discreet }
    /// The cluster's signing key can be replaced.
    package var hasKeyChanges: Bool { self >= .discreet }
    /// Imported messages expire wherever they lie.
    package var expiresImports: Bool { self >= .careful }
    /// A stricter retention policy can wait, by the inner time of the meta shard.
    package var delaysRetention: Bool { self >= .careful }
    /// Shards keep identities and key epochs, and take encrypted messages.
    package var hasEncryption: Bool { self >= .careful }
    /// Shards keep an index of mentions and replies.
    package var indexesMentions: Bool { self >= .careful }
    /// There are webhooks and bots.
    var hasPrograms: Bool { self >= .careful }
    /// The cluster's map can have sites and a layout.
    package var hasZones: Bool { self >= .careful }
    /// Shards can be split.
    package var splitsShards: Bool { self >= .careful }

    /// Three nodes own a user's presence, and last seen times are written in batches.
    package var partitionsPresence: Bool { self >= .careful }
    /// Every node compares the key epoch of a message with its members' present identities.
    package var refusesReplacedKeys: Bool { self >= .sturdy }
    /// Sources know the languages of a search, and make suggestions.
    package var searchesLoosely: Bool { self >= .sturdy }
    /// The cluster's map can list the nodes' keys and invitations.
    package var takesJoins: Bool { self >= .sturdy }
    /// Messages can be replies in threads, and an owner can open a group's past.
    package var hasThreads: Bool { self >= .sturdy }
    /// An account notes that it was offered encryption.
    package var notesOffers: Bool { self >= .sturdy }
    /// Accounts can have a second factor.
    package var hasSecondFactors: Bool { self >= .sturdy }
    /// An account can be restricted to the conversations that others put it in.
    package var restrictsAccounts: Bool { self >= .safe }
    /// The rows note who has seen a bot's token or another's invitation.
    package var tracesSecrets: Bool { self >= .safe }

    /// A device's token has a secret, of which the rows keep the hash.
    package var keepsDeviceSecrets: Bool { self >= .safe }
    /// The meta shard keeps the settings of each node.
    package var sharesSettings: Bool { self >= .safe }
    /// An empty batch takes a shard's time back to the leader's clock.
    var correctsTimeAhead: Bool { self >= .discreet }
}

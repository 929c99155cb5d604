import ChatModel

/// What a node may propose once all nodes of its cluster have reached a level.
extension ShardLevel {
    /// Shards take commands about people, push, retention and imports.
    var hasPeopleCommands: Bool { self >= .discreet }
    /// The command by which somebody leaves a group can name their heirs.
    var namesHeirs: Bool { self >= .careful }
    /// Those who have left a group can still erase their own messages there.
    var letsFormerMembersErase: Bool { self >= .careful }
    /// A guest who is added to their group again stays a guest there.
    var takesGuestsBack: Bool { self >= .careful }
    /// Operators can name a group's owner and erase a reported message, and a report has a copy.
    var hasModeration: Bool { self >= .careful }
    /// A conversation can be deleted for everybody.
    var deletesConversations: Bool { self >= .careful }
    /// The rows can say that an open server asks for invitations.
    var requiresInvitations: Bool { self >= .careful }
    /// A draft has the time of its last edit.
    var datesDrafts: Bool { self >= .careful }
    /// Own settings have a section and saved messages.
    var hasSections: Bool { self >= .careful }
    /// A grant's token carries the notes of its checks.
    var keepsGrantNotes: Bool { self >= .careful }
    /// The push cursor and subscriptions are rows.
    var hasPush: Bool { self >= .discreet }
    /// A command can carry a deadline, after which apply refuses it.
    var hasDeadlines: Bool { self >= .discreet }
    /// A command can revoke an uploader's own link to a file.
    var revokesUploadLinks: Bool { self >= .discreet }
    /// A message keeps the size and the thumbnail that its sender gave for a file.
    var hasLooks: Bool { self >= .discreet }
    /// The rows note when a device was last used.
    var notesDeviceUse: Bool { self >= .discreet }
    /// The cluster's signing key can be replaced.
    var hasKeyChanges: Bool { self >= .discreet }
    /// Imported messages expire wherever they lie.
    var expiresImports: Bool { self >= .careful }
    /// A stricter retention policy can wait, by the inner time of the meta shard.
    var delaysRetention: Bool { self >= .careful }
    /// Shards keep identities and key epochs, and take encrypted messages.
    var hasEncryption: Bool { self >= .careful }
    /// Shards keep an index of mentions and replies.
    var indexesMentions: Bool { self >= .careful }
    /// There are webhooks and bots.
    var hasPrograms: Bool { self >= .careful }
    /// The cluster's map can have sites and a layout.
    var hasZones: Bool { self >= .careful }
    /// Shards can be split.
    var splitsShards: Bool { self >= .careful }

    /// Three nodes own a user's presence, and last seen times are written in batches.
    var partitionsPresence: Bool { self >= .careful }

    /// An empty batch takes a shard's time back to the leader's clock.
    var correctsTimeAhead: Bool { self >= .discreet }
}

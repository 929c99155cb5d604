package import ChatModel
package import LSMTree

/// The rows of a node that does not run, on their way to becoming a new cluster. There is no log:
/// changes go straight into the tree, at the time at which each shard stopped.
package struct OfflineRows {
    private let tree: Tree
    /// Which shard owns a slot.
    package private(set) var shards: ShardMap

    /// The rows in `tree`, which only the caller writes to.
    package init(_ tree: Tree, shards: ShardMap) { (self.tree, self.shards) = (tree, shards) }

    /// Over the rows as they are now.
    package var queries: ChatQueries<Snapshot> {
        ChatQueries(tree.snapshot(), shards: shards)
    }

    /// Reads the table of slots from the rows, and finishes any split that has begun.
    package mutating func settleShards() throws {
        shards = try shards.read(in: tree.snapshot())
        while let (step, split) = try queries.cluster.nextSplitStep(), step != .begin {
            try change(split.parent) { _ = try SplitRules($0).perform(step, of: split) }
            shards = try shards.read(in: tree.snapshot())
        }
    }

    /// Carries out a split that other nodes have finished. These rows must have its parent.
    package func catchUp(with finished: Split) throws {
        var split = finished
        split.turn = 0
        func perform(_ step: Split.Step) throws {
            try change(split.parent) { _ = try SplitRules($0).perform(step, of: split) }
        }
        try perform(.begin)
        while try SplitsRow.read(tree.snapshot(), of: UInt16(split.parent)).cursor != nil {
            try perform(.moveRows)
        }
        try perform(.finish)
    }

    /// How many messages were ever sent, and when the last one was.
    package func messages() throws -> (count: UInt64, lastMs: Milliseconds) {
        var (count, lastMs): (UInt64, Milliseconds) = (0, 0)
        try scanHeads { _, head in
            (count, lastMs) = (count &+ head.m, max(lastMs, head.lastAtMs))
        }
        return (count, lastMs)
    }

    /// How many of them are erased.
    package func erasedCount() throws -> UInt64 {
        var count: UInt64 = 0
        try scan(.entries) {
            guard case .message(let message) = try StoredEntry(key: $0, value: $1).entry.body
            else { return }
            if message.isErased { count += 1 }
        }
        try scan(.conversations) { key, value in
            guard RowDefinition.of(.conversations, key: key)?.restore == .newer(.droppedEntries)
            else { return }
            for word in try DroppedRow(decoding: Array(value)).messages {
                count += UInt64(word.nonzeroBitCount)
            }
        }
        return count
    }

    /// How many accounts are signed in on the word of a provider.
    package func grantCount() throws -> Int {
        var count = 0
        try scanPartitions(.accounts) { if try queries.chores.grant(of: $0) != nil { count += 1 } }
        return count
    }

    /// Adds all that these rows say is erased.
    package func noteErasures(in erasures: inout Erasures) throws {
        for keyspace in RowDefinition.keyspaces(with: [.account, .entry, .droppedEntries]) {
            try scan(keyspace) { try erasures.note(keyspace, key: $0, value: $1) }
        }
    }

    /// Erases what newer rows have erased, and deletes the files that nothing shows then. No entry
    /// tells of it: clients begin anew in a new epoch. Returns the number of messages changed.
    package func enforce(_ erasures: Erasures) throws -> Int {
        let shown = try queries.blobs.shownBlobs()
        var count = 0
        try scan(.entries) { key, value in
            let stored = try StoredEntry(key: key, value: value)
            let entry = stored.entry
            guard erasures.wouldChange(entry) else { return }
            let isErased = erasures.erases(entry)
            try change(shards.shard(of: entry.conversation.slot)) {
                if try $0.scrub(stored, onlyFiles: !isErased, revision: nil) { count += 1 }
            }
        }
        for (user, erasesMessages) in erasures.accounts.sorted(by: { $0.key < $1.key }) {
            let account = try queries.account(user)
            if account.isDeleted, account.status == .erased || !erasesMessages { continue }
            try apply(.people(.account(user, .delete(erasesMessages: erasesMessages))))
        }
        try shown.subtracting(queries.blobs.shownBlobs()).sorted().forEach(delete)
        return count
    }

    /// Adds the record of a file, also if only its fate is left of its rows.
    package func register(_ record: BlobRecord) throws {
        try change(shard(of: record.blob)) {
            $0.rows.delete(.media, KeySchema.fate(record.blob))
            try BlobRules($0).registerBlob(record)
        }
    }

    /// Deletes the record of a file. No send is under way that could still show it.
    package func delete(_ blob: BlobID) throws {
        let step = try queries.blobs.fate(blob)?.step ?? 0
        try apply(.blob(.setFate(blob, BlobFate(step: step + 1, .deleted))))
    }

    /// Applies the encoded batches of a shard's log, as the node would have.
    package func replay(_ batches: [[UInt8]], of shard: UInt32) throws {
        var engine = ChatEngine(shard: UInt16(shard), in: shards)
        for bytes in batches { try engine.replay(bytes, into: tree) }
    }

    /// Applies as much of them as damaged tables allow. False if a command that is no message was
    /// left out.
    package func replayWhatIsReadable(_ batches: [[UInt8]], of shard: UInt32) throws -> Bool {
        var isComplete = true
        for bytes in batches where (try? replay([bytes], of: shard)) == nil {
            let batch = try CommandBatch(decoding: bytes)
            try batch.commands.visit { encoded in
                let command = try CommandCodec.decode(encoded)
                let single = CommandBatch(stampMs: batch.stampMs, level: batch.level, [command])
                guard (try? replay([single.encoded()], of: shard)) == nil else { return }
                if case .message = command { return }
                isComplete = false
            }
        }
        return isComplete
    }

    /// How far each shard has come that has a stamp.
    package func progress() throws -> [UInt32: Closures.Progress] {
        let view = tree.snapshot()
        return try shards.all.reduce(into: [:]) { all, shard in
            let stamp: StampRow? = try view.row(.meta, KeySchema.stamp(shard: UInt16(shard)))
            all[shard] = stamp.map { ($0.innerMs, $0.turn) }
        }
    }

    /// Carries out the commands of encoded batches whose slots have changed hands since.
    package func reroute(_ batches: [[UInt8]]) throws {
        for bytes in batches {
            let batch = try CommandBatch(decoding: bytes)
            try batch.commands.visit { encoded in
                let command = try CommandCodec.decode(encoded)
                if case .cluster(.split) = command { return }
                let single = CommandBatch(stampMs: batch.stampMs, level: batch.level, [command])
                try replay([single.encoded()], of: shards.shard(of: command))
            }
        }
    }

    /// Has the cluster sign with a new key, so that everybody signs in again.
    package func replaceKey(with bytes: [UInt8]) throws {
        let key = try queries.cluster.clusterKey() ?? ClusterKey(number: 0, bytes: [])
        try apply(
            .cluster(
                .setKey(key.next(bytes, signsOut: true, hasSecrets: level().keepsDeviceSecrets))))
    }

    /// Carries a command out; one that is refused changes nothing.
    package func apply(_ command: Command) throws {
        try change(shards.shard(of: command)) { _ = try $0.apply(command) }
    }

    /// The options of `placement set` that ``forgetCluster()`` undoes, if data was spread.
    package var spreadOptions: String? {
        guard let policy = try? queries.cluster.clusterMap()?.layout?.policy, policy.spreadsFiles
        else {
            return nil
        }
        return policy.hasLearners ? "--replicas 3" : "--learners off"
    }

    /// Removes what speaks of the old cluster's nodes and logs.
    package func forgetCluster() {
        var batch = WriteBatch()
        for definition in RowDefinition.all {
            let affected: [UInt32] =
                switch definition.restore {
                case .dropped: Array(shards.all)
                case .droppedInMetaShard: [ShardMap.meta]
                case .older, .newer: []
                }
            for shard in affected {
                guard let key = KeySchema.onlyKey(of: definition, in: UInt16(shard)) else {
                    preconditionFailure("a restore drops only kinds with one row in each shard")
                }
                batch.delete(.meta, key: key)
            }
        }
        tree.apply(batch)
    }

    func shard<Kind>(of id: Identifier<Kind>) -> UInt32 { shards.shard(of: id.slot) }

    /// What an operator knows a conversation by.
    func title(of conversation: ConversationID) throws -> String {
        guard let head = try queries.view.head(conversation), head.kind == .group else {
            return "a direct conversation"
        }
        return head.title.isEmpty ? "a group without a title" : "\"\(head.title)\""
    }

    /// Idle shards are raised late, so the level is the highest that any has reached.
    func storedLevel() throws -> ShardLevel {
        try shards.all.map { try queries.cluster.level(of: UInt16($0)) }.max() ?? .first
    }

    /// The level of all changes. Rows of the last release stay at its level, so that it can open
    /// them after a rollback.
    func level() throws -> ShardLevel { max(try storedLevel(), .previous) }

    /// Whether a release before the last one has written these rows.
    package func isOld() throws -> Bool {
        try storedLevel() < .previous && !queries.oldData.unraised(among: Array(shards.all)).isEmpty
    }

    /// Has the stamps say by which rules the rows were changed. No log may be replayed after this.
    package func raise() throws {
        for shard in try queries.oldData.unraised(among: Array(shards.all)) {
            let stamp = try stamp(of: shard)
            try change(shard) { $0.rows.put(.meta, KeySchema.stamp(shard: $0.shard), stamp) }
        }
    }

    private func stamp(of shard: UInt32) throws -> StampRow {
        let stamp = try queries.view.row(.meta, KeySchema.stamp(shard: UInt16(shard))) ?? StampRow()
        if stamp.level >= .newest { return stamp }
        return stamp.after(CommandBatch(stampMs: stamp.ms, level: try level(), []))
    }

    func change(_ shard: UInt32, _ body: (Applier) throws -> Void) throws {
        let rows = RowTransaction(over: tree.snapshot())
        let applier = Applier(
            rows: rows, shard: UInt16(shard), limits: Limits(), stamp: try stamp(of: shard),
            audiences: ConversationCache(budget: 1) { _ in 1 })
        applier.splits = try SplitsRow.read(rows, of: UInt16(shard))
        try body(applier)
        tree.apply(rows.batch())
    }

    /// How many messages would lose their content or their files by ``enforce(_:)``.
    package func count(changedBy erasures: Erasures) throws -> Int {
        var count = 0
        try scan(.entries) { key, value in
            if erasures.wouldChange(try StoredEntry(key: key, value: value).entry) { count += 1 }
        }
        return count
    }

    /// How many accounts ``enforce(_:)`` would delete.
    package func countAccounts(deletedBy erasures: Erasures) throws -> Int {
        let view = queries.view
        return try erasures.accounts.keys.count {
            try view.get(.accounts, KeySchema.profile($0)) != nil && !view.account($0).isDeleted
        }
    }

    /// Visits the head of each conversation.
    func scanHeads(_ body: (ConversationID, HeadRow) throws -> Void) throws {
        let view = tree.snapshot()
        try scan(.conversations) { key, value in
            guard key.count == KeySchema.partitionBytes + 1, key.last == ChatRowKind.head.field,
                let id = ConversationID(bytes: key.dropFirst(2).prefix(16))
            else { return }
            try body(id, view.row(.conversations, key, value: value))
        }
    }

    /// Visits the id of each partition that has rows in a keyspace.
    func scanPartitions<Kind>(_ keyspace: Keyspace, _ body: (Identifier<Kind>) throws -> Void)
        throws
    {
        var last: Identifier<Kind>?
        try scan(keyspace) { key, _ in
            guard let id = Identifier<Kind>(bytes: key.dropFirst(2).prefix(16)), id != last
            else { return }
            last = id
            try body(id)
        }
    }

    /// Visits the rows as they were when it began.
    func scan(
        _ keyspace: Keyspace,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Void
    ) throws {
        try tree.snapshot().scan(keyspace, from: [], to: [0xFF], isReversed: false) {
            try body($0, $1)
            return true
        }
    }
}

extension ShardMap {
    /// The owner of a row of a partition, or of the meta shard.
    func shard(of key: [UInt8], _ definition: RowDefinition) -> UInt32 {
        switch definition.owner {
        case .user: shard(of: (KeyPart.owner(of: key) as UserID).slot)
        case .conversation: shard(of: (KeyPart.owner(of: key) as ConversationID).slot)
        case .blob: shard(of: (KeyPart.owner(of: key) as BlobID).slot)
        case .shard, .cluster: Self.meta
        }
    }
}

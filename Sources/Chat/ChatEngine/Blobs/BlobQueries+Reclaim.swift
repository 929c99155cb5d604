import Bytes
package import ChatModel
import LSMTree

/// Which blobs there are, and which of them nothing shows any more. Nothing is counted: a pass
/// over the rows finds out.
extension BlobQueries {
    /// Nil for an unknown blob, and for one of level 1 that was not taken up yet.
    package func fate(_ blob: BlobID) throws -> BlobFate? { try BlobRules.fate(view, blob) }

    /// Bytes of a user's uploads that are not deleted.
    package func usage(of user: UserID) throws -> UInt64 {
        let (sum, isPartial) = try usageSum(of: user)
        if isPartial { throw RemoteError.silent }
        return sum
    }

    /// The same without the shards that are down. It is for showing, and admits no upload.
    package func knownUsage(of user: UserID) throws -> (bytes: UInt64, isPartial: Bool) {
        let (sum, isPartial) = try usageSum(of: user)
        // The part of a split's child may be below zero.
        return (UInt64(clamping: Int64(truncatingIfNeeded: sum)), isPartial)
    }

    private func usageSum(of user: UserID) throws -> (sum: UInt64, isPartial: Bool) {
        let parts = try chat.collect(ShardTable.usage.prefixes(in: shards)) {
            try view.row(.meta, ShardTable.usage.key(user.bytes, in: $0), UInt64.self)
        }
        return (parts.values.reduce(0, &+), parts.isPartial)
    }

    /// The inner time of each data shard, in the order of their slots.
    package func innerTimes() throws -> [Milliseconds] {
        func time(_ shard: UInt16) throws -> Milliseconds {
            try view.row(.meta, KeySchema.stamp(shard: shard), StampRow.self)?.innerMs ?? 0
        }
        try chat.prefetch(chat.dataShards, time)
        #if PlantedBugs
            if PlantedBug.reclaimOnSilence.isOn {
                let known = try chat.dataShards.map { id in try chat.unlessSilent { try time(id) } }
                return known.map { $0 ?? known.compactMap(\.self).max() ?? 0 }
            }
        #endif
        return try chat.dataShards.map(time)
    }

    /// Visits the record of every blob, but for those of some remote shards.
    package func visitBlobs(without shards: Set<UInt32> = [], _ body: (BlobRecord) throws -> Void)
        throws
    {
        try visit(.media, field: 0, without: shards) { try body(view.row(.media, $0, value: $1)) }
    }

    /// The next step of the first blobs that have one to take. ``BlobFate/State/due(_:)`` comes
    /// without times: those must be read behind a read barrier that begins after this call.
    ///
    /// - Parameters:
    ///   - unsentMs: so long an upload waits for its first message.
    ///   - limit: bounds the verdicts, and with them the memory.
    ///   - round: differs from call to call. Among more shown files than `limit`, a call overlooks
    ///     a few that nothing shows, and the next call overlooks others.
    package func verdicts(unsentMs: Milliseconds, limit: Int = 65_536, round: Int = 0) throws -> [(
        blob: BlobID, fate: BlobFate
    )] {
        var shown = ShownFiles(exactMax: limit, seed: round)
        try visitShownBlobs { shown.insert($0) }
        let times = try innerTimes()
        var verdicts: [(blob: BlobID, fate: BlobFate)] = []
        /// Files on their way out that the filter takes for shown. Only the rows may pardon them.
        var doubted: [BlobID: Bool] = [:]
        func judge(_ blob: BlobID, _ fate: BlobFate?, isShown: Bool) throws {
            let nowMs = times[shards.place(of: blob.slot)]
            let next: BlobFate.State? =
                switch (fate?.state, isShown) {
                case (nil, _), (.condemned, true), (.due, true): .kept(sinceMs: nowMs)
                case (.kept(let sinceMs), false):
                    try nowMs >= sinceMs &+ unsentMs || !mayLoad(nil, blob) ? .condemned : nil
                case (.condemned, false): .due([])
                case (.due(let dueMs), false): Self.verdict(dueAt: dueMs, times: times)
                case (.kept, true), (.deleted, _): nil
                }
            if let next { verdicts.append((blob, BlobFate(step: (fate?.step ?? 0) + 1, next))) }
        }
        try visitBlobs { record in
            guard verdicts.count < limit else { return }
            let (fate, isShown) = (
                try BlobRules.fate(view, record.blob), shown.mayContain(record.blob)
            )
            if isShown, !shown.isExact, fate?.isKept == false {
                if doubted.count < limit { doubted[record.blob] = false }
            } else {
                try judge(record.blob, fate, isShown: isShown)
            }
        }
        if doubted.isEmpty { return verdicts }
        try visitShownBlobs { if doubted[$0] != nil { doubted[$0] = true } }
        for (blob, isShown) in doubted.sorted(by: { $0.key < $1.key }) where verdicts.count < limit
        {
            try judge(blob, BlobRules.fate(view, blob), isShown: isShown)
        }
        return verdicts
    }

    /// A file that was dated before a split is dated again: a late send may land in the child.
    private static func verdict(dueAt dueMs: [Milliseconds], times: [Milliseconds]) -> BlobFate
        .State?
    {
        let verdict: BlobFate.State? = zip(times, dueMs).allSatisfy(>=) ? .deleted : nil
        #if PlantedBugs
            if PlantedBug.shortDueList.isOn { return verdict }
        #endif
        return dueMs.count == times.count ? verdict : .due([])
    }

    /// The files that belong to these rows in a backup: not those of erased messages, which wait
    /// for their deletion. `unknown` are shown, but their records have not come here yet.
    package func livingBlobs() throws -> (records: [BlobRecord], unknown: [BlobID]) {
        var shown = try shownBlobs()
        var records: [BlobRecord] = []
        try visitBlobs { record in
            let blob = record.blob
            if try shown.remove(blob) != nil
                || BlobRules.fate(view, blob)?.isKept != false && mayLoad(nil, blob)
            {
                records.append(record)
            }
        }
        return (records, shown.sorted())
    }

    /// All that a message, a group or a profile shows.
    package func shownBlobs() throws -> Set<BlobID> {
        var shown = Set<BlobID>()
        try visitShownBlobs { shown.insert($0) }
        return shown
    }

    /// Visits a blob once for each place that shows it.
    package func visitShownBlobs(_ body: (BlobID) throws -> Void) throws {
        try chat.prefetchMedia()
        try visit(.media, field: 1) { key, _ in
            let id = key.dropFirst(KeySchema.partitionBytes + 1).prefix(16)
            if let blob = BlobID(bytes: id) { try body(blob) }
        }
        try visit(.accounts, field: 0) { key, value in
            let profile: ProfileRow = try view.row(.accounts, key, value: value)
            guard let picture = BlobID(profile.avatar),
                try blob(picture)?.uploader == UserID(bytes: key.dropFirst(2).prefix(16))
            else { return }
            try body(picture)
        }
    }

    /// Visits the rows of one field in all partitions.
    private func visit(
        _ keyspace: Keyspace, field: UInt8, without shards: Set<UInt32> = [],
        _ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) throws -> Void
    ) throws {
        let (lower, upper) = KeySchema.bounds(slots: Slot(rawValue: 0)...Slot(rawValue: .max))
        #if PlantedBugs
            let shards = PlantedBug.reclaimOnSilence.isOn ? view.remote?.silent ?? [] : shards
        #endif
        try view.scan(keyspace, from: lower, to: upper, without: shards) { key, value in
            if key.dropFirst(KeySchema.partitionBytes).first == field { try body(key, value) }
            return true
        }
    }
}

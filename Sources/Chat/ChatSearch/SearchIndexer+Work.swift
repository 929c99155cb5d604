import ChatEngine
import ChatModel
import LSMTree
import Platform
import RaftCore
import Replication
import SearchIndex
import Synchronization

// What the indexer's lane does in its turns.
extension SearchIndexer {
    // MARK: Touches

    /// Takes what entries touched, at most `budget` rows; true when nothing is left.
    @discardableResult
    func workOff(_ budget: inout Int) -> Bool {
        // The second round takes what came while the first was under way.
        for _ in 0..<2 {
            guard workOffBatch(&budget) else { return false }
            batch = touches.take()
            batchPlace = 0
            if batch.isEmpty { return true }
            beginBatch()
        }
        return workOffBatch(&budget)
    }

    private func beginBatch() {
        for (group, index) in batch.replaced.sorted(by: { $0.key < $1.key }) {
            shard(group)?.took(upTo: index, of: group)
            if index == 0 { shard(group)?.drop(group) } else { shard(group)?.beginAnew() }
        }
        for group in batch.lost.sorted() { shard(group)?.beginAnew() }
        batchOrder = orderByIndex()
    }

    /// The touches of one index follow each other, in the order in which they came. Taking turns,
    /// the tails would push each other's terms out of the processor's cache.
    private func orderByIndex() -> [Int] {
        if shards.count == 1 { return Array(batch.touches.indices) }
        var places = [[Int]](repeating: [], count: shards.count + 1)
        for place in batch.touches.indices {
            places[Int(shard(batch.touches[place].shard)?.shard ?? 0)].append(place)
        }
        return Array(places.joined())
    }

    /// True when the batch is worked off.
    private func workOffBatch(_ budget: inout Int) -> Bool {
        while batchPlace < batch.touches.count {
            if budget <= 0 { return false }
            if workOffTouch(&budget) { batchPlace += 1 }
            if batchPlace % 16 == 0 { pause() }
        }
        endBatch()
        return true
    }

    /// True when all entries of the next touch were looked at.
    private func workOffTouch(_ budget: inout Int) -> Bool {
        let place = batchOrder[batchPlace]
        let touch = batch.touches[place]
        guard let shard = shard(touch.shard) else { return true }
        // A search may have ended the tail's growth, and shares it: adding would copy it.
        if shard.isTailFull, !shard.isClosed { commit(shard) }
        if shard.mustRebuild { return true }
        let first = touch.seqs.lowerBound
        let room = max(1, min(budget, shard.tailRoom))
        let last = min(touch.seqs.upperBound, first + UInt64(room) - 1)
        let conversation = SearchID(touch.conversation)
        func take(_ seq: EntrySequence, _ entry: ChatModel.Entry?) {
            shard.take(entry, DocumentKey(conversation: conversation, seq: seq), &tokenizer)
        }
        do {
            // No touch tells what a snapshot has changed since.
            if let entry = touch.entry, batch.replaced[touch.shard] == nil {
                take(first, entry)
            } else {
                // Rows that were kept across a pause or a commit would keep flushed memtables too.
                try rows.search.visitEntries(of: touch.conversation, first...last, take)
            }
        } catch is RemoteError, TreeError.notHeld {
            // The shard was dropped since, as the next batch will tell.
            shard.beginAnew()
        } catch {
            fail(shard, error)
        }
        budget -= Int(last - first) + 1
        if shard.isTailFull, !shard.isClosed { commit(shard) }
        if last == touch.seqs.upperBound { return true }
        batch.touches[place].seqs = (last + 1)...touch.seqs.upperBound
        return false
    }

    private func endBatch() {
        for (group, index) in zip(GroupID(0)..., batch.applied) where index > 0 {
            shard(group)?.took(upTo: index, of: group)
        }
        if batch.isErasing {
            for shard in shards { shard.wantPurge() }
        }
        if batch.isCut || batch.isErasing { planCommits(where: \.isBehind) }
        if batch.touches.reduce(0, { $0 + $1.seqs.count }) >= burstEventsMin {
            quietDueNs = nowNs &+ SearchLimits.quietNs
        }
        batch = .init(applied: [LogIndex](repeating: 0, count: batch.applied.count))
        (batchOrder, batchPlace) = ([], 0)
    }

    // MARK: The disk

    func planCommits(where isDue: (SearchShard) -> Bool) {
        for shard in shards where isDue(shard) && !dueCommits.contains(shard.shard) {
            dueCommits.append(shard.shard)
        }
    }

    /// A shard is not opened while a merge writes into its directory.
    func mayOpen(_ shard: SearchShard) -> Bool { merging != shard.shard }

    func open(_ shard: SearchShard) {
        nameChildren(of: shard)
        do throws(SearchError) {
            try shard.open()
            if shard.isScanning {
                notice(
                    "search index of \(name(of: shard)): it is made anew from the messages, "
                        + "because \(shard.rebuildReason)")
            }
        } catch {
            fail(shard, error)
        }
    }

    func commit(_ shard: SearchShard) {
        nameChildren(of: shard)
        do throws(SearchError) {
            try shard.commit(isBusy: nowNs < quietDueNs) { [self] in pause() }
            noteMergeDebt()
        } catch {
            fail(shard, error)
        }
    }

    /// A shard's index cannot be gone on with; the operator hears it once.
    func fail(_ shard: SearchShard, _ error: any Error) {
        // Rows that cannot be read may be missing in the index.
        let isCorrupt = (error as? SearchError)?.needsRebuild
        let mustRebuild = isCorrupt ?? true
        if shard.fail(nowNs, mustRebuild: mustRebuild, isCorrupt: isCorrupt ?? false) {
            tellTrouble(shard, error, mustRebuild ? "is made anew" : "is opened again")
        }
    }

    private func tellTrouble(_ shard: SearchShard, _ error: any Error, _ remedy: String) {
        notice(
            "search index of \(name(of: shard)): \(error). The node goes on; the index \(remedy) "
                + "when that can be done")
    }

    /// A search met a file of an index that it cannot read. What is reported of an index that was
    /// thrown away meanwhile is no news.
    func takeCorruption(_ error: SearchError) {
        let path: String
        switch error {
        case .corrupt(let corruption): path = corruption.file
        case .otherFormat(let file, _): path = file
        case .disk, .outdated, .tooLarge: return
        }
        guard let shard = shards.first(where: { $0.hasSegment(at: path) }), !shard.isClosed else {
            return
        }
        fail(shard, error)
    }

    // MARK: Scanning

    /// Reads some rows of a shard that is made anew, if there is one. On this lane, so that what is
    /// read and what entries touch come in one order.
    func scan() {
        let start = nowNs
        guard let shard = shards.first(where: { $0.isScanning && $0.dueNs <= start }),
            let key = shard.scanKey
        else { return }
        guard hasRoom() else {
            scanDueNs = start &+ SearchLimits.pauseNsMin
            return
        }
        do {
            let rows = try rows
            // A scan that passes over a shard must not end in a cursor that names it.
            if let gone = rows.view.remote?.shards.filter({ shard.taken[$0] > 0 }).min() {
                return shard.drop(gone)
            }
            let next = try rows.search.visitEntries(
                in: shard.slots, from: key, limit: SearchLimits.scanRows
            ) { shard.scan($0, &tokenizer) }
            shard.scanned(upTo: next)
        } catch {
            // Its rows cannot be read now: its scan goes on from here later, others' at once.
            if shard.pause(start) { tellTrouble(shard, error, "is gone on with") }
            return
        }
        if !shard.isScanning {
            notice("search index of \(name(of: shard)): it is whole again")
            commit(shard)
        } else if shard.isTailFull {
            commit(shard)
        }
        // Half of the time belongs to others.
        let now = nowNs
        scanDueNs = now &+ max(now &- start, SearchLimits.restNs)
    }

    // MARK: Merges

    /// Begins the next merge that is due, if none is under way.
    func beginMerge() {
        guard merging == nil, nowNs >= mergeDueNs, hasRoom() else { return }
        for shard in shards where !shard.isClosed {
            guard let plan = shard.planPurge() ?? shard.planMerge() else { continue }
            merging = shard.shard
            noteMergeDebt()
            mergeLane.submit { [self, group = shard.shard] in
                let result = Result { () throws(SearchError) in
                    try plan.run(
                        isCancelled: { [self] in isEnding.load(ordering: .relaxed) },
                        pause: pace.pauseMerging)
                }
                finished(group, result)
            }
            return
        }
    }

    private func noteMergeDebt() { pace.note(mergeDebt: shards.map(\.mergeDebt).max() ?? 0) }

    func takeMerge(_ group: GroupID, _ result: Result<MergedSegment, SearchError>) {
        merging = nil
        guard let shard = shard(group), !shard.isClosed else { return }
        do throws(SearchError) {
            switch result {
            case .success(let merged): try shard.install(merged)
            case .failure(let error) where error.needsRebuild: throw error
            case .failure:
                // Nothing is lost but the work, and room is what it may lack.
                shard.abandonMerge()
                mergeDueNs = nowNs &+ SearchLimits.pauseNsMax
            }
        } catch {
            fail(shard, error)
        }
    }

    // MARK: Figures

    var report: SearchReport {
        var report = SearchReport()
        for shard in shards {
            let contents = shard.contents
            report.documents += contents.documents
            report.segments += contents.segments
            report.bytes += contents.bytes
            report.openedBytes += contents.openedBytes
            report.deadDocuments += contents.deadDocuments
            report.tailEvents += shard.tailEvents
            if !shard.isWhole {
                report.indexing.append(
                    .init(
                        shard: shard.shard, slotsDone: shard.scannedSlots,
                        slots: shard.slotCount))
            }
        }
        report.isMerging = merging != nil
        return report
    }
}

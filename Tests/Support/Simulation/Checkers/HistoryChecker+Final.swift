package import ChatModel

// The end of a run: whole logs, read from every node.
extension HistoryChecker {
    /// Requests that have neither an acknowledgement nor a refusal.
    package var openRequests: [SendRequest] {
        requests.values.filter { !$0.isAcknowledged && !$0.isRefused && !$0.isAbandoned }
            .map(\.request)
            .sorted { $0.number < $1.number }
    }

    /// Checks a conversation as one node shows it in the end, from seq 1 to its head.
    ///
    /// - Parameters:
    ///   - founders: who may have sent, before the log says more.
    ///   - nowMs: the right time; since the clocks are right, nothing has a later one.
    package func finish(
        _ conversation: ConversationID, _ entries: [Entry], founders: [UserID],
        nowMs: Milliseconds = .max, on node: @autoclosure () -> String
    ) {
        if let entry = entries.first(where: { $0.atMs > nowMs }) {
            verdict.fail(
                .honesty,
                "\(node()): seq \(entry.seq) of \(conversation) is dated "
                    + "\((entry.atMs - nowMs) / 1_000) s ahead")
        }
        var expected: EntrySequence = 1
        for entry in entries {
            if entry.seq != expected {
                return verdict.fail(
                    .order,
                    "\(node()): seq \(expected) of \(conversation) is missing, "
                        + "\(entry.seq) follows")
            }
            expected += 1
            saw(entry, by: node())
        }
        let ledger = ledgers[conversation] ?? Ledger()
        if ledger.acknowledged > UInt64(entries.count) || ledger.seen > UInt64(entries.count) {
            verdict.fail(
                .durability,
                "\(node()): \(conversation) ends at seq \(entries.count), but seq "
                    + "\(max(ledger.acknowledged, ledger.seen)) was seen")
        }
        if let farthest = farthestMarks[conversation], farthest > UInt64(entries.count) {
            verdict.fail(
                .marks,
                "\(node()): a mark in \(conversation) was at \(farthest), the log ends at "
                    + "\(entries.count)")
        }
        checkRevisions(entries, on: node())
        checkMembers(entries, founders, on: node())
    }

    /// Every acknowledged request stands in some conversation that was read to its end.
    package func finish() {
        for known in requests.values where known.isAcknowledged && known.place == nil {
            verdict.fail(
                .durability, "request \(known.request.number) was acknowledged and is nowhere")
        }
    }

    /// A message is what its last edit or erasure in the log made of it.
    private func checkRevisions(_ entries: [Entry], on node: @autoclosure () -> String) {
        var revisions: [EntrySequence: EntrySequence] = [:]
        var texts: [EntrySequence: String] = [:]
        var erased: Set<EntrySequence> = []
        for entry in entries {
            let text = entry.cid.flatMap { requests[$0]?.request.body }
            switch (entry.body, text) {
            case (.message, .message(let text)?):
                revisions[entry.seq] = entry.seq
                texts[entry.seq] = text
            case (.edit(let target, _), .edit(_, let text)?) where !erased.contains(target):
                revisions[target] = entry.seq
                texts[target] = text
            case (.erase(let target), _) where !erased.contains(target):
                revisions[target] = entry.seq
                erased.insert(target)
            default: break
            }
        }
        for entry in entries {
            if case .edit(let target, let content) = entry.body,
                content.text != (erased.contains(target) ? "" : texts[target, default: ""])
            {
                verdict.fail(
                    .recovery,
                    "\(node()): the edit at seq \(entry.seq) of \(entry.conversation) says what "
                        + "its message does not")
            }
            guard case .message(let message) = entry.body else { continue }
            let isGone = erased.contains(entry.seq)
            let text = isGone ? "" : texts[entry.seq]
            if message.revision != revisions[entry.seq] || message.isErased != isGone
                || message.content.text != text
            {
                verdict.fail(
                    .recovery,
                    "\(node()): seq \(entry.seq) of \(entry.conversation) is at "
                        + "revision \(message.revision), its log says "
                        + "\(revisions[entry.seq] ?? 0)")
            }
        }
    }

    /// Whoever sent was a member there, or has erased their own message after leaving.
    private func checkMembers(
        _ entries: [Entry], _ founders: [UserID], on node: @autoclosure () -> String
    ) {
        var members = Set(founders)
        var leftAt: [UserID: EntrySequence] = [:]
        for entry in entries {
            if case .membership(let user, let change, _) = entry.body {
                switch change {
                case .joined: members.insert(user)
                case .left, .removed:
                    members.remove(user)
                    leftAt[user] = entry.seq
                case .role: break
                }
            } else if case .erase(let target) = entry.body, target < entry.seq, target > 0,
                entries[Int(target) - 1].from == entry.from
            {
                checkAnswer(
                    to: entry, leftAt: members.contains(entry.from) ? nil : leftAt[entry.from])
            } else if !members.contains(entry.from) {
                verdict.fail(
                    .honesty,
                    "\(node()): seq \(entry.seq) of \(entry.conversation) is from one "
                        + "who was no member there")
            }
        }
    }

    /// The answer to an erasure names its entry, or the one with which its author had left.
    private func checkAnswer(to erasure: Entry, leftAt: EntrySequence?) {
        guard let known = erasure.cid.flatMap({ requests[$0] }), known.isAcknowledged else {
            return
        }
        if leftAt != nil, known.repeated?.seq != leftAt {
            verdict.fail(
                .honesty,
                "request \(known.request.number) learnt what followed its author's leaving")
        }
        guard let (seq, isFirstTry) = known.repeated else { return }
        let place = Place(
            conversation: erasure.conversation, seq: leftAt == nil ? seq : erasure.seq)
        answered(known, at: place, isFalseRepeat: isFirstTry && leftAt == nil)
    }
}

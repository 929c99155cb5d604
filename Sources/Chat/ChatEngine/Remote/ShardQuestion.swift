package import Bytes
import ChatModel

/// The number by which a source knows a ``ShardQuestion``.
package enum QuestionKind: UInt8, PortableCase {
    case changes = 1
    case list, company, shown, searchTerms, search, suggestion, inbox, reacted

    /// Whether the search answers it.
    package var isOfSearch: Bool { [.searchTerms, .search, .suggestion].contains(self) }
}

/// A query that walks a user's list. Fetching the rows of each conversation would cost far more
/// than the answer, so each source runs it over its own shards, and the asker merges the parts.
package protocol ShardQuestion: Portable {
    /// What one source finds.
    associatedtype Part: Portable
    static var kind: QuestionKind { get }
}

/// A question that the rows alone answer.
protocol RowQuestion: ShardQuestion {
    func answer(in queries: ChatQueries<some RowView>) throws -> Part
}

extension ChatQueries {
    /// Puts a question to the sources of some shards, by default all of conversations. `here`
    /// answers for the local ones, so a node that has everything gets one part.
    ///
    /// - Returns: the parts, and whether a silent shard is missing from them.
    package func gather<Question: ShardQuestion>(
        _ question: Question, over wanted: [UInt32]? = nil, here: (Self) throws -> Question.Part
    ) throws -> (parts: [Question.Part], isPartial: Bool) {
        guard let remote = view.remote else { return ([try here(self)], false) }
        let (all, bytes) = (Set(wanted ?? shards.owners(of: .conversations)), question.packed)
        let key = [Question.kind.rawValue] + bytes
        var answers = remote.answers[key] ?? RemoteRows.Answers()
        let unanswered = all.intersection(remote.shards).subtracting(answers.shards)
        guard unanswered.isSubset(of: remote.silent) else {
            let versions = unanswered.subtracting(remote.silent).sorted().map {
                ShardVersion($0, in: shards)
            }
            remote.ask(SourceRequest(shards: versions, body: .question(Question.kind, bytes)))
            throw RemoteError.pending
        }
        var parts = try answers.parts.map { try Question.Part(unpacking: $0) }
        if case let local = all.subtracting(remote.shards), !local.isEmpty {
            let part = try answers.local as? Question.Part ?? here(narrowed(to: local))
            answers.local = part
            remote.answers[key] = answers
            parts.append(part)
        }
        return (parts, !unanswered.isEmpty)
    }

    func gather<Question: RowQuestion>(_ question: Question) throws -> (
        parts: [Question.Part], isPartial: Bool
    ) {
        try gather(question) { try question.answer(in: $0) }
    }

    /// Answers another node's question within the ``scope``. The search answers its own.
    package func answer(_ kind: QuestionKind, _ bytes: [UInt8]) throws -> [UInt8] {
        switch kind {
        case .changes: try ChangesQuestion(unpacking: bytes).answer(in: self).packed
        case .list: try ListQuestion(unpacking: bytes).answer(in: self).packed
        case .company: try CompanyQuestion(unpacking: bytes).answer(in: self).packed
        case .shown: try ShownQuestion(unpacking: bytes).answer(in: self).packed
        case .inbox: try InboxQuestion(unpacking: bytes).answer(in: self).packed
        case .reacted: try ReactedQuestion(unpacking: bytes).answer(in: self).packed
        case .searchTerms, .search, .suggestion:
            throw ServiceError(.internal, "the rows cannot search")
        }
    }
}

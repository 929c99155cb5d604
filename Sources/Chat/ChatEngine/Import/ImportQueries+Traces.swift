package import ChatModel

extension ImportQueries {
    /// What an earlier import has left in a conversation; nil when there is no such conversation.
    package func traces(
        of question: ImportTraces.Question, in conversation: ConversationID
    ) throws -> ImportTraces? {
        guard try view.head(conversation) != nil else { return nil }
        try chat.prefetch(in: conversation, question.members) {
            try view.anyMember(conversation, $0)
        }
        try chat.prefetch(in: conversation, question.messages) { message in
            try ImportRules.imported(view, conversation, message.cid).map {
                try view.entry(conversation, $0)
            }
        }
        var traces = ImportTraces(conversation: conversation)
        traces.members = try question.members.count { try view.anyMember(conversation, $0) != nil }
        for message in question.messages {
            guard let seq = try ImportRules.imported(view, conversation, message.cid) else {
                continue
            }
            // A dropped message has no sender any more. Only a direct one must be its people's.
            let sender = try view.entry(conversation, seq)?.entry.from
            if sender == nil, question.peer == nil { continue }
            if sender == nil || sender == message.user {
                traces.ownMessages += 1
            } else {
                traces.foreignMessages += 1
            }
        }
        return traces
    }
}

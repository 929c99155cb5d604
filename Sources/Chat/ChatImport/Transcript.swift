/// An export that is parsed once and gone through twice: for the survey, and for the import.
// One thread at a time uses it.
package final class Transcript: @unchecked Sendable {
    private enum Part {
        case conversation(Conversation)
        case messages(Range<UInt64>)
    }

    /// Messages are read back in parts of about this size.
    private static let partBytes: Int = 256 << 10

    package let export: Export
    private let spool: Spool
    /// Nil unless it has all that the export has yielded.
    private var parts: [Part]?

    package convenience init(_ export: Export) {
        self.init(export, spool: Spool(memoryLimit: 4 << 20))
    }

    init(_ export: Export, spool: Spool) { (self.export, self.spool) = (export, spool) }

    /// Does what ``Export/read(_:)`` does, and keeps the conversations and messages.
    package func record(_ each: (Item) throws -> Void) throws -> [String] {
        var kept: [Part]? = []
        let bystanders = try export.read { item in
            try each(item)
            switch item {
            case .conversation(let conversation): kept?.append(.conversation(conversation))
            case .message(let message): keep(message, in: &kept)
            case .person, .omitted: break
            }
        }
        parts = kept
        return bystanders
    }

    /// Calls back with the conversations and messages again.
    package func replay(_ each: (Item) throws -> Void) throws {
        guard let parts else {
            try export.read { item in
                switch item {
                case .conversation, .message: try each(item)
                case .person, .omitted: break
                }
            }
            return
        }
        for part in parts {
            switch part {
            case .conversation(let conversation): try each(.conversation(conversation))
            case .messages(let place):
                for message in try spool.messages(at: place) { try each(.message(message)) }
            }
        }
    }

    /// Without room for the temporary file it gives up, and the export is parsed again instead.
    private func keep(_ message: Message, in parts: inout [Part]?) {
        guard parts != nil else { return }
        guard var place = try? spool.append(message) else {
            parts = nil
            return spool.removeAll()
        }
        if case .messages(let last) = parts?.last, last.count < Self.partBytes {
            parts?.removeLast()
            place = last.lowerBound..<place.upperBound
        }
        parts?.append(.messages(place))
    }
}

internal import SwiftProtobuf

/// An answer that is mainly a list. Tools/generate-protobuf decides which messages are.
protocol WireList {
    /// The name of the main list if it is empty, since protobuf's JSON then leaves it out.
    var omittedList: String? { get }
}

/// A list that comes in pages.
protocol WireListPage: SwiftProtobuf.Message {
    var cursor: String { get set }
    var partial: Bool { get set }
}

extension WireListPage {
    /// A list that lies in one shard is whole or refused, so its message has no such field.
    var partial: Bool {
        get { false }
        set {}
    }
}

extension WireCodec {
    /// The bytes of an answer. In JSON its main list is written even when it is empty, so that a
    /// program can loop over it without asking.
    @_optimize(none)
    static func encode(answer: some SwiftProtobuf.Message, _ encoding: WireEncoding) -> [UInt8] {
        let bytes = encode(answer, encoding)
        guard encoding == .json, let name = (answer as? any WireList)?.omittedList else {
            return bytes
        }
        let comma = bytes.count > "{}".utf8.count ? "," : ""
        return Array("{\"\(name)\":[]\(comma)".utf8) + bytes.dropFirst()
    }
}

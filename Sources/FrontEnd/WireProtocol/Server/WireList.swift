internal import SwiftProtobuf

/// An answer that is mainly a list. Tools/generate-protobuf decides which messages are.
protocol WireList {
    /// The name of the main list if it is empty, since protobuf's JSON then leaves it out.
    var omittedList: String? { get }
}

extension HTTPAnswerEncoder {
    /// The bytes of an answer. In JSON its main list is written even when it is empty, so that a
    /// program can loop over it without asking.
    func encode(_ message: some SwiftProtobuf.Message) -> [UInt8] {
        let bytes = WireCodec.encode(message, encoding)
        guard encoding == .json, let name = (message as? any WireList)?.omittedList else {
            return bytes
        }
        let comma = bytes.count > "{}".utf8.count ? "," : ""
        return Array("{\"\(name)\":[]\(comma)".utf8) + bytes.dropFirst()
    }
}

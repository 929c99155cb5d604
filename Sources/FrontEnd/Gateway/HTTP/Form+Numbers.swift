import ChatModel
import Encodings

extension Form {
    /// The first value of that name, when it counts.
    func number(_ name: String) throws(ServiceError) -> UInt64? {
        guard let text = self[name], !text.isEmpty else { return nil }
        guard text.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let value = UInt64(text) else {
            throw ServiceError(.invalidArgument, "\(name): is not a whole number")
        }
        return value
    }
}

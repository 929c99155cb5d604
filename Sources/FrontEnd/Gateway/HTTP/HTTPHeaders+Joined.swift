import NIOHTTP1

extension HTTPHeaders {
    /// All fields of a name as one value, as the router's requests show them; nil without any.
    func joined(_ name: String) -> String? {
        contains(name: name) ? self[name].joined(separator: ", ") : nil
    }
}

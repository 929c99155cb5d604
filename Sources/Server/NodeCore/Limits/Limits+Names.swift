package import ChatModel

extension Limits {
    /// Cleans and shortens a name that a program chose. Such a name is never refused.
    package func shownName(_ name: String) -> String {
        var short = ShownName.cleaned(name)
        while short.utf8.count > nameBytes { short.removeLast() }
        return short
    }

    /// What is wrong with a display name that a person typed; nil if nothing is.
    package func objection(toDisplayName name: String) -> ServiceError? {
        guard name.utf8.count <= nameBytes else {
            return .invalid("displayName", "at most \(nameBytes) bytes")
        }
        return ShownName.objection(to: name, field: "displayName")
    }
}

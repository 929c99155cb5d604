package import Bytes

/// What an operator changes of a bot; nil keeps.
package struct BotChange: Equatable, PortableRecord {
    /// The name that people see.
    package var displayName: String?
    /// Empty removes the URL.
    package var eventsURL: String?
    /// A command that it has from now on.
    package var addCommand: String?
    /// A command that it has no longer.
    package var removeCommand: String?

    package init(
        displayName: String? = nil, eventsURL: String? = nil, addCommand: String? = nil,
        removeCommand: String? = nil
    ) {
        (self.displayName, self.eventsURL) = (displayName, eventsURL)
        (self.addCommand, self.removeCommand) = (addCommand, removeCommand)
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&displayName, &eventsURL)
        try coder.fields(&addCommand, &removeCommand)
    }
}

package import ChatModel
import FoundationEssentials

/// The answer to an ``AdminRequest``.
package enum AdminAnswer: Sendable {
    /// A message of the schema, in the encoding that the client accepts.
    case people(PeopleAnswer)
    /// The same about webhooks and bots.
    case programs(ProgramAnswer)
    /// An object that exists only in JSON. `MagpieServer` declares these types, and the `magpie`
    /// command decodes the same ones.
    case json(any Encodable & Sendable)

    /// The object that confirms a change with no result of its own.
    package struct Done: Encodable, Sendable {
        let done = true

        package init() {}
    }

    /// An object as operators get it: on one line, with sorted keys and plain slashes.
    package static func text(of object: any Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(object), as: UTF8.self)
    }
}

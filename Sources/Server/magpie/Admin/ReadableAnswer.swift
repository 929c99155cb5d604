import Foundation

/// An answer of the server that the command can read. The server's own targets declare these
/// types: `WireProtocol` those of the schema, and `MagpieServer` the `Codable` ones.
protocol ReadableAnswer {
    init(json: [UInt8]) throws
}

extension ReadableAnswer {
    /// Reads a body, or throws one line for the operator.
    init(body: Data) throws {
        guard let answer = try? Self(json: Array(body)) else { throw CommandFailure.foreignAnswer }
        self = answer
    }
}

extension ReadableAnswer where Self: Decodable {
    init(json: [UInt8]) throws { self = try JSONDecoder().decode(Self.self, from: Data(json)) }
}

/// An answer that the command shows to people.
protocol ShownAnswer: ReadableAnswer {
    /// With users' text as they wrote it; ``Admin/Target`` escapes it for the terminal.
    var lines: [String] { get }
}

extension CommandFailure {
    static let foreignAnswer = CommandFailure(
        "the answer is not that of a Magpie server: check --url")
}

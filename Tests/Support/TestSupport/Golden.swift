import Bytes
import Foundation

/// The files in the folder `Golden` beside the calling test.
package enum Golden {
    private struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// `MAGPIE_REWRITE=1` writes expected output anew, for an intended change of format.
    package static let isRewriting = ProcessInfo.processInfo.environment["MAGPIE_REWRITE"] == "1"

    /// Throws unless the file holds exactly `bytes`.
    package static func check(_ name: String, _ bytes: [UInt8], test: String = #filePath) throws {
        let file = url(name, beside: test)
        if isRewriting { try Data(bytes).write(to: file) }
        guard try Data(contentsOf: file) == Data(bytes) else {
            throw Failure(description: "\(name) differs from what the code writes")
        }
    }

    /// Throws unless the file holds exactly `lines`, each ended by a line feed.
    package static func check(_ name: String, lines: [String], test: String = #filePath) throws {
        try check(name, lines.flatMap { ($0 + "\n").utf8 }, test: test)
    }

    /// The content of a file.
    package static func bytes(_ name: String, test: String = #filePath) throws -> [UInt8] {
        [UInt8](try Data(contentsOf: url(name, beside: test)))
    }

    /// Reads lines of `name: hex`. Such files come from the format pages and are never rewritten.
    package static func samples(
        _ name: String, test: String = #filePath
    ) throws -> [(name: String, bytes: [UInt8])] {
        let text = try String(contentsOf: url(name, beside: test), encoding: .utf8)
        return try text.split(separator: "\n").map { line in
            let parts = line.split(separator: ": ")
            guard parts.count == 2, let bytes = Hex.decode(parts[1]) else {
                throw Failure(description: "\(name) has a malformed line: \(line)")
            }
            return (String(parts[0]), bytes)
        }
    }

    private static func url(_ name: String, beside test: String) -> URL {
        URL(filePath: test).deletingLastPathComponent().appending(path: "Golden/\(name)")
    }
}

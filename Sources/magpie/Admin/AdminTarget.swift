import ArgumentParser
import Foundation
import MagpieServer

/// An answer of the server that people can read.
protocol ShownAnswer: Decodable {
    /// With users' text as they wrote it; ``Admin/Target`` escapes it for the terminal.
    var lines: [String] { get }
}

extension Admin {
    /// Where the node is, and how to show its answer.
    struct Target: ParsableArguments {
        /// The most items that the server puts in one answer.
        static let pageMax = 200

        @OptionGroup var access: OperatorAccess.Options

        @Flag(help: "Print the node's answer as JSON, one object a line.")
        var json = false

        /// The node's answer; throws one line when there is none or it refuses.
        func ask(_ path: String, method: String = "GET") async throws -> Data {
            let body = try await access.find().ask(path, method: method)
            if json { Self.print(json: body) }
            return body
        }

        /// Prints the answer to a call. Its body is a JSON object of the fields that are not nil.
        func show(
            _ type: (some ShownAnswer).Type, _ path: String, method: String = "GET",
            fields: [String: Any?]? = nil
        ) async throws {
            let body = try fields.map { try Self.encode($0.compactMapValues(\.self)) }
            try print(type, await access.find().ask(path, method: method, body: body))
        }

        /// Makes a change, and prints a sentence about it or the answer's JSON.
        func change(
            _ path: String, method: String, seconds: Int64 = Fetch.usualSeconds,
            saying sentence: String
        ) async throws {
            let body = try await access.find().ask(path, method: method, seconds: seconds)
            guard json else { return Swift.print(sentence.escaped) }
            Self.print(json: body.isEmpty ? Data(#"{"done":true}"#.utf8) : body)
        }

        /// Prints the items under `key` in all pages of a list, and returns their number.
        @discardableResult
        func list(
            _ type: (some ShownAnswer).Type, _ path: String, key: String, query: String = "",
            heading: String? = nil
        ) async throws -> Int {
            let server = try await access.find()
            let path = "\(path)?limit=\(Self.pageMax)&query=\(query.percentEncoded)"
            var (cursor, count) = ("", 0)
            repeat {
                let body = try await server.ask("\(path)&cursor=\(cursor.percentEncoded)")
                guard let page = try? JSONSerialization.jsonObject(with: body) as? [String: Any]
                else { throw Self.foreignAnswer }
                for item in page[key] as? [[String: Any]] ?? [] {
                    if count == 0, !json, let heading { Swift.print(heading) }
                    try print(type, Self.encode(item))
                    count += 1
                }
                cursor = page["cursor"] as? String ?? ""
            } while !cursor.isEmpty
            if count == 0, !json { Swift.print("no \(key)") }
            return count
        }

        private static let foreignAnswer = CommandFailure(
            "the answer is not that of a Magpie server: check --url")

        private static func encode(_ object: [String: Any]) throws -> Data {
            try JSONSerialization.data(
                withJSONObject: object, options: [.sortedKeys, .withoutEscapingSlashes])
        }

        private func print(_ type: (some ShownAnswer).Type, _ body: Data) throws {
            guard let answer = try? JSONDecoder().decode(type, from: body) else {
                throw Self.foreignAnswer
            }
            if json { return Self.print(json: body) }
            for line in answer.lines { Swift.print(line.escaped) }
        }

        /// JSON may hold C1 controls and marks that reverse the writing. Escapes keep its meaning.
        private static func print(json: Data) {
            Swift.print(String(decoding: json, as: UTF8.self).escaped)
        }
    }
}

extension String {
    /// For a path or a query, where even a plus sign would change its meaning.
    var percentEncoded: String {
        addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? self
    }
}

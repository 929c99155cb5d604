import ArgumentParser
import ChatModel
import Foundation
import MagpieServer
import WireProtocol

extension Admin {
    /// Where the node is, and how to show its answer.
    struct Target: ParsableArguments {
        /// The most items that the server puts in one answer.
        static let pageMax = 200

        @OptionGroup var access: OperatorAccess.Options

        @Flag(help: "Print the node's answer as JSON, one object per line.")
        var json = false

        /// Prints the answer to a call.
        func show(_ call: ClientCall<some ShownAnswer>) async throws {
            let body = try await access.find().body(of: call)
            print(try call.output(of: body), json: body)
        }

        /// Makes a change, and prints a sentence about it or the answer's JSON.
        func change<Output>(
            _ request: ClientCall<Output>, seconds: Int64 = Fetch.usualSeconds,
            saying sentence: String
        ) async throws {
            let server = try await access.find()
            let answer = try await server.answer(request, seconds: seconds)
            let body = try server.accepted(answer)
            if answer.status == 202 {
                say("some conversations cannot be reached now, and follow by themselves later")
            }
            guard json else { return Swift.print(sentence.escaped) }
            Self.print(
                json: body.isEmpty
                    ? Data(try OperatorJSON.text(of: OperatorJSON.Done()).utf8) : body)
        }

        /// Prints the items in all pages of a list, and returns their number. With `--json`, pages
        /// are split at `key` without the schema, which passes on fields of later versions.
        @discardableResult
        func list<Page: ListPage>(
            _ request: (Listing) -> ClientCall<Page>, key: String, query: String = "",
            heading: String? = nil, lines: (Page.Item) -> [String]
        ) async throws -> Int {
            var count = 0
            try await access.find().forEachPage(of: request, query: query) { page, body in
                defer { count += page.items.count }
                guard json else {
                    if count == 0, !page.items.isEmpty, let heading { Swift.print(heading) }
                    for line in page.items.flatMap(lines) { Swift.print(line.escaped) }
                    return
                }
                let object = try JSONSerialization.jsonObject(with: body) as? [String: Any]
                for item in object?[key] as? [[String: Any]] ?? [] {
                    Self.print(
                        json: try JSONSerialization.data(
                            withJSONObject: item, options: [.sortedKeys, .withoutEscapingSlashes]))
                }
            }
            if count == 0, !json { Swift.print("no \(key)") }
            return count
        }

        /// Prints an answer for people, or its JSON.
        func print(_ answer: some ShownAnswer, json body: Data) {
            if json { return Self.print(json: body) }
            for line in answer.lines { Swift.print(line.escaped) }
        }

        /// JSON may hold C1 controls and marks that reverse the writing. Escapes keep its meaning.
        static func print(json: Data) {
            Swift.print(String(decoding: json, as: UTF8.self).escaped)
        }
    }
}

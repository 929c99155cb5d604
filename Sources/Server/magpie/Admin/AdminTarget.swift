import ArgumentParser
import ChatModel
import Foundation
import Gateway
import MagpieServer

extension Admin {
    /// Where the node is, and how to show its answer.
    struct Target: ParsableArguments {
        /// The most items that the server puts in one answer.
        static let pageMax = 200

        @OptionGroup var access: OperatorAccess.Options

        @Flag(help: "Print the node's answer as JSON, one object a line.")
        var json = false

        /// Prints the answer to a request.
        func show(_ type: (some ShownAnswer).Type, _ request: AdminRequest) async throws {
            try print(type, await access.find().ask(request))
        }

        /// Makes a change, and prints a sentence about it or the answer's JSON.
        func change(
            _ request: AdminRequest, seconds: Int64 = Fetch.usualSeconds, saying sentence: String
        ) async throws {
            let server = try await access.find()
            let answer = try await server.answer(request, seconds: seconds)
            let body = try server.accepted(answer)
            if answer.status == 202 {
                say("some conversations cannot be reached now, and follow by themselves later")
            }
            guard json else { return Swift.print(sentence.escaped) }
            Self.print(
                json: body.isEmpty ? Data(try AdminAnswer.text(of: AdminAnswer.Done()).utf8) : body)
        }

        /// Prints the items under `key` in all pages of a list, and returns their number.
        @discardableResult
        func list(
            _ type: (some ShownAnswer).Type, _ request: (Listing) -> AdminRequest, key: String,
            query: String = "", heading: String? = nil
        ) async throws -> Int {
            var count = 0
            try await access.find().forEach(key, of: request, query: query) { item in
                if count == 0, !json, let heading { Swift.print(heading) }
                try print(type, item)
                count += 1
            }
            if count == 0, !json { Swift.print("no \(key)") }
            return count
        }

        /// Prints an answer for people, or its JSON.
        func print<Answer: ShownAnswer>(_ type: Answer.Type, _ body: Data) throws {
            let answer = try Answer(body: body)
            if json { return Self.print(json: body) }
            for line in answer.lines { Swift.print(line.escaped) }
        }

        /// JSON may hold C1 controls and marks that reverse the writing. Escapes keep its meaning.
        static func print(json: Data) {
            Swift.print(String(decoding: json, as: UTF8.self).escaped)
        }
    }
}

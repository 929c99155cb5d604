import Synchronization
import WireProtocol

/// The description of the HTTP calls in OpenAPI 3.1. Each ``Endpoint`` has its own.
enum OpenAPI {
    /// `/openapi.json`. It is written when somebody first asks, since most servers are never asked.
    final class Document: Sendable {
        private typealias Parts = (paths: JSON, components: JSON)

        private static let introduction = """
            The HTTP calls of Magpie, a chat server. `createSession` gives a user's token. \
            64-bit integers are decimal strings, and fields that end in `Ms` count milliseconds. \
            Answers omit fields that have their default value (empty, zero or false), and later \
            versions may add fields. Every GET also works as HEAD. Live events come over the \
            WebSocket at `/v1/ws`, which `docs/api/client-protocol.md` describes, together \
            with the protobuf encoding of these calls.
            """

        private let operations: [API.Operation]
        private let parts = Mutex<Parts?>(nil)

        init(_ operations: [API.Operation]) { self.operations = operations }

        /// The document for a client that reaches this server at a URL.
        func text(server: String) -> String {
            let written = parts.withLock { parts in
                let written = parts ?? write()
                parts = written
                return written
            }
            let info: JSON = [
                "title": "Magpie", "version": "1", "description": .string(Self.introduction),
            ]
            // With these, the document names every route, so `magpie-bench width` can miss none.
            let others = operations.filter { $0.id == nil }.map {
                JSON.string("\($0.method.rawValue) \($0.template)")
            }
            let document: JSON = [
                "openapi": "3.1.0", "info": info, "servers": .array([["url": .string(server)]]),
                "paths": written.paths, "components": written.components,
                "x-undescribed": .array(others),
            ]
            return document.text
        }

        private func write() -> Parts {
            var components = Components()
            var paths: [String: [String: JSON]] = [:]
            for operation in operations {
                guard let id = operation.id else { continue }
                let method = operation.method.rawValue.lowercased()
                paths[operation.template, default: [:]][method] = operation.json(
                    id: id, &components)
            }
            return (.object(paths.mapValues { JSON.object($0) }), components.json)
        }
    }
}

import ChatModel
import HTTPTypes
import Hummingbird

/// The notation of the table of calls, from which both the router and `/openapi.json` are built:
///
///     Route(.put, "/v1/conversations/:conversation/marks", mark)
///         .named("setMarks", .user, takes: [.body(.markPut)], gives: [.noContent]),
///
/// The table takes only a ``Call``, and a ``Route`` becomes one only by being described or by
/// saying that it stays outside the document.
extension Routes {
    /// A method and a path, and the code that answers them.
    struct Route {
        private let method: HTTPRequest.Method
        private let path: RouterPath
        private let handler: Handler

        init(_ method: HTTPRequest.Method, _ path: RouterPath, _ handler: @escaping Handler) {
            self.method = method
            self.path = path
            self.handler = handler
        }

        /// The call with its description.
        ///
        /// - Parameters:
        ///   - id: the `operationId`. Generated clients name their functions after it, so it stays
        ///     the same once it is released.
        ///   - inputs: the body, and the parameters besides those of the path.
        ///   - outputs: the answers besides the refusals that ``OpenAPI/Operation`` derives.
        ///   - note: what a caller must know and the rest does not show.
        @inline(never)
        func named(
            _ id: String, _ access: OpenAPI.Access, takes inputs: [OpenAPI.Input],
            gives outputs: [OpenAPI.Output], note: String? = nil
        ) -> Call {
            let operation = OpenAPI.Operation(
                id: id, method: method, path: path.description, access: access,
                input: OpenAPI.Input(inputs), outputs: outputs, note: note)
            return Call(method: method, path: path, handler: handler, operation: operation)
        }

        /// The call, which `/openapi.json` leaves out.
        var outsideDocument: Call {
            Call(method: method, path: path, handler: handler, operation: nil)
        }
    }

    /// One line of the table of calls.
    struct Call {
        let method: HTTPRequest.Method
        let path: RouterPath
        let handler: Handler
        fileprivate let operation: OpenAPI.Operation?
    }

    /// `/openapi.json`, which describes the calls of a table.
    func documentCall(_ table: [Call]) -> Call {
        let document = OpenAPI.Document(table.compactMap(\.operation))
        return Route(.get, "/openapi.json") { _, context in
            Self.text(document.text(server: baseURL(context)), type: "application/json")
        }
        .outsideDocument
    }

    /// The parameters of a list that comes in pages.
    var paging: OpenAPI.Input { OpenAPI.Input([.cursor, .limit(limits.pageMax)]) }

    /// The parameters of a page of entries.
    var anchoring: OpenAPI.Input {
        OpenAPI.Input([
            .number("before"), .number("after"), .number("around"), .limit(limits.pageMax),
        ])
    }
}

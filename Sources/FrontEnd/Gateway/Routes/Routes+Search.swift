import ChatModel
import Encodings
import Hummingbird
import HummingbirdCore
import Session
import WireProtocol

/// The search over what the asker may read.
extension Routes {
    var searchCalls: [Call] {
        let offset = Int(SearchFields.utcOffsetMinutesMax)
        let fields: [OpenAPI.Input] = [
            .text("q"), .id("conversation"), .id("from"), .number("replyTo"), .number("beforeMs"),
            .number("afterMs"), .query("has", .list(.choice(SearchHas.allCases.map(\.rawValue)))),
            .query("sort", .choice(SearchSort.allCases.map(\.rawValue))),
            .query("utcOffsetMinutes", .integer(-offset...offset)), .text("languages"), .cursor,
            .limit(SearchQuery.limitMax),
        ]
        return [
            Route(.get, "/v1/search", search)
                .named("searchMessages", .user, takes: fields, gives: [.ok(.results), .notFound])
        ]
    }

    @Sendable private func search(
        _ request: Request, _ context: GatewayContext
    ) async throws -> Response {
        let form = Form(query: request.uri.query)
        let scope = ReadScope.search(
            form["q"] ?? "", in: ConversationID(form["conversation"] ?? ""))
        let identity = try await identity(request, reading: scope)
        var fields = SearchFields()
        fields.text = form["q"] ?? ""
        fields.conversation = form["conversation"] ?? ""
        fields.from = form["from"] ?? ""
        fields.replyTo = try number(request, "replyTo")
        fields.beforeMs = try number(request, "beforeMs")
        fields.afterMs = try number(request, "afterMs")
        fields.has = form.all("has")
        fields.languages = form.all("languages").joined(separator: ",")
        fields.sort = form["sort"] ?? ""
        fields.limit = try number(request, "limit")
        fields.cursor = form["cursor"] ?? ""
        if let offset = form["utcOffsetMinutes"], !offset.isEmpty {
            guard let minutes = Int64(offset) else {
                throw ServiceError(
                    .invalidArgument, "utcOffsetMinutes: is not a whole number")
            }
            fields.utcOffsetMinutes = minutes
        }
        let query = try fields.query()
        let results = try await answer { node.searches.search(query, for: identity, answer: $0) }
        return reply(request, by: identity) { $0.results(results) }
    }
}

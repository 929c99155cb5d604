import ChatModel
import Foundation
import Gateway

/// Questions that take more than one plain call.
extension OperatorAccess {
    /// Hands `take` the JSON of each item under `key`, in all pages of a list. Pages are split
    /// without the schema, so that `--json` also passes on fields of later versions.
    func forEach(
        _ key: String, of request: (Listing) -> AdminRequest, query: String = "",
        take: (Data) throws -> Void
    ) async throws {
        var (cursor, isPartial) = ("", false)
        repeat {
            let listing = Listing(query: query, cursor: cursor, limit: Admin.Target.pageMax)
            let body = try await ask(request(listing))
            guard let page = try? JSONSerialization.jsonObject(with: body) as? [String: Any]
            else { throw CommandFailure.foreignAnswer }
            for item in page[key] as? [[String: Any]] ?? [] {
                try take(
                    JSONSerialization.data(
                        withJSONObject: item, options: [.sortedKeys, .withoutEscapingSlashes]))
            }
            cursor = page["cursor"] as? String ?? ""
            if page["partial"] as? Bool == true { isPartial = true }
        } while !cursor.isEmpty
        if isPartial {
            throw CommandFailure(
                "the list is incomplete, because a shard is down: see 'magpie admin status'")
        }
    }

    /// The answer to a question that only the operator's token may ask; nil for an account's.
    func askIfAllowed(_ request: AdminRequest) async throws -> Data? {
        let answer = try await answer(request)
        return answer.status == 401 ? nil : try accepted(answer)
    }
}

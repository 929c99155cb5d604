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

    /// The answer to a question that release 0.3.0 does not know; nil from a node that still runs
    /// it, as during an upgrade. It is nil too for the token of an account that may not ask.
    func askIfKnown(_ request: AdminRequest) async throws -> Data? {
        let (status, body) = try await answer(request)
        if status == 401 || status == 405
            || Self.reason(status, body) == "there is nothing at this path"
        {
            return nil
        }
        return try accepted((status, body))
    }
}

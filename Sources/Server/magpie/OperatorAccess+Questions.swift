import ChatModel
import Foundation
import MagpieServer
import WireProtocol

/// Questions that take more than one plain call.
extension OperatorAccess {
    /// Hands `take` each page of a list, with its JSON.
    func forEachPage<Page: ListPage>(
        of request: (Listing) -> ClientCall<Page>, query: String = "",
        take: (Page, Data) throws -> Void
    ) async throws {
        var (listing, isPartial) = (Listing(query: query, limit: Admin.Target.pageMax), false)
        repeat {
            let call = request(listing)
            let body = try await body(of: call)
            let page = try call.output(of: body)
            try take(page, body)
            listing.cursor = page.cursor
            if page.isPartial { isPartial = true }
        } while listing.cursor != nil
        if isPartial {
            throw CommandFailure(
                "the list is incomplete, because a shard is down: see 'magpie admin status'")
        }
    }

    /// The items in all pages of a list.
    func all<Page: ListPage>(_ list: Endpoint<Listing, Page>) async throws -> [Page.Item] {
        var items: [Page.Item] = []
        try await forEachPage(of: { list($0) }, take: { page, _ in items += page.items })
        return items
    }

    /// The answer to a question that only the operator's token may ask; nil for an account's.
    func askIfAllowed<Output>(_ call: ClientCall<Output>) async throws -> Output? {
        let answer = try await answer(call)
        return answer.status == 401 ? nil : try call.output(of: accepted(answer))
    }

    func status() async throws -> ServerStatus {
        try ServerStatus(body: await body(of: HealthCalls.status()))
    }
}

extension ServerStatus {
    init(body: Data) throws {
        guard let status = try? JSONDecoder().decode(Self.self, from: body) else {
            throw CommandFailure.foreignAnswer
        }
        self = status
    }
}

import ChatModel

/// The requests that a client sent behind its `auth`, while the node checks the proof.
struct EarlyRequests {
    private var requests: [(body: ClientFrameBody, id: String?)] = []
    private(set) var bytes = 0

    /// Adds a request, unless all of them would then take more than `bytesMax`.
    mutating func hold(_ body: ClientFrameBody, id: String?, bytesMax: Int) -> Bool {
        let total = bytes + WireSize.of(request: body)
        guard total <= bytesMax else { return false }
        requests.append((body, id))
        bytes = total
        return true
    }

    /// Hands out all requests, in the order in which they came.
    mutating func take() -> [(body: ClientFrameBody, id: String?)] {
        defer { self = Self() }
        return requests
    }
}

import NIOHTTP1

/// The requests of a connection that wait for their answers, and whether it is kept behind them.
///
/// Hummingbird closes behind a request whose `Connection` is exactly `close`. Here all the ways to
/// say so become that one, and the answer says it too.
struct HTTPExchanges {
    private var waiting = 0
    private var isVersion10 = false

    /// The connection ends behind the newest request.
    private(set) var isLast = false

    /// Every request so far has its whole answer.
    var areAnswered: Bool { waiting == 0 }

    /// The newest request waits behind another, so its body may not be read yet.
    var isPipelined: Bool { waiting > 1 }

    /// A request began; returns its head as the HTTP handlers are to see it.
    mutating func began(_ head: HTTPRequestHead) -> HTTPRequestHead {
        waiting += 1
        // The decoder reads nothing behind CONNECT, and nothing behind a request for an upgrade,
        // also when nobody answers it with one (`Upgrade: h2c`, as Java's client sends it).
        isLast =
            !head.isKeepAlive || head.method == .CONNECT || head.headers.contains(name: "upgrade")
        isVersion10 = head.version == .http1_0
        guard isLast || head.headers.contains(name: "connection") else { return head }
        var head = head
        head.headers.remove(name: "connection")
        if isLast { head.headers.add(name: "connection", value: "close") }
        return head
    }

    /// An answer begins; returns its head as the client is to see it.
    func answers(_ head: HTTPResponseHead) -> HTTPResponseHead {
        // Only the newest request can be the last.
        guard waiting == 1, isLast || isVersion10 else { return head }
        var head = head
        head.headers.replaceOrAdd(name: "connection", value: isLast ? "close" : "keep-alive")
        return head
    }

    /// An answer is whole.
    mutating func answered() { waiting -= 1 }
}

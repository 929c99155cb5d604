import ChatModel
import Gateway
import NodeCore
import Platform
import RelayCache
import RelayLink

/// What a relay's front end needs from the program, and the relay's own metrics.
struct RelayHost: EdgeHost {
    let node: RemoteNode
    let gateway: Gateway
    let cache: FileCache?
    let certificate: TLSCertificates?
    let seams: NodeSeams

    func wallMilliseconds() -> Milliseconds { seams.clock.wallMilliseconds() }
    func isReady() -> Bool { node.isLinked }
    func randomSeed() -> UInt64 { seams.random.word() }
    func answer(toChallenge token: String) -> String? { certificate?.answer(toChallenge: token) }

    var metrics: String {
        let (sockets, files) = (gateway.figures, cache?.figures)
        var lines = MetricLines()
        lines.add("ready", "1 when the relay is linked to a node.", node.isLinked ? 1 : 0)
        lines.add("sockets", "Open WebSockets.", sockets.sockets)
        lines.count("frames_sent_total", "WebSocket frames out.", sockets.framesSent)
        lines.count(
            "events_dropped_total", "Events that a busy event loop dropped.", sockets.eventsDropped)
        lines.add("relay_asked_bytes", "Questions that wait for the node.", node.askedBytes)
        lines.add("relay_cache_bytes", "Bytes in the cache.", files?.heldBytes ?? 0)
        lines.count("relay_cache_hit_bytes_total", "Bytes read from it.", files?.hitBytes ?? 0)
        lines.count(
            "relay_cache_fetched_bytes_total", "Bytes fetched for it.", files?.fetchedBytes ?? 0)
        return lines.text
    }
}

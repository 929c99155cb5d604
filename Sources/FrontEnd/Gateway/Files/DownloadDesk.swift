import ChatModel
import NIOCore
import Session

/// Answers the downloads that ``FileHandler`` takes.
///
/// To open a link, the node checks its signature and reads rows, which may wait for the disk and so
/// needs a lane. That costs twice as much as sending 64 KB. So the open link is kept. Its next
/// download passes the read barrier, and asks whether the expiry, the signing key and the rows are
/// still as they were. If so, and if the bytes are in memory, it never leaves the event loop.
final class DownloadDesk: Sendable {
    let links: LinkCache
    private let node: any DownloadPort

    init(_ node: any DownloadPort, limits: LinkCache.Limits) {
        self.node = node
        links = LinkCache(limits)
    }

    /// Returns before anything is written.
    func serve(_ download: FileRequest.Download, _ reply: FileReply) {
        guard let link = download.known else { return open(download, reply) }
        link.port.confirm { [self] error in
            if let error { return reply.send(.failure(error)) }
            // Even on a single node this is a task of its own, since the handler is still running.
            reply.loop.execute { [self] in
                guard link.port.isCurrent else { return open(download, reply) }
                deliver(link, for: download.request, reply)
            }
        }
    }

    private func open(_ download: FileRequest.Download, _ reply: FileReply) {
        node.openBlob(download.access) { [self] opened in
            switch opened {
            case .failure(let error): reply.send(.failure(error))
            case .success(let port):
                let link = KnownLink(port, openedBy: download.access, for: download.request)
                if port.isCurrent { links.keep(link, at: download.target, timedBy: reply.loop) }
                deliver(link, for: download.request, reply)
            }
        }
    }

    private func deliver(_ link: KnownLink, for request: DownloadRequest, _ reply: FileReply) {
        let nowMs = reply.nowMs
        guard request.isUnconditional,
            let first = links.firstPiece(of: link, nowMs: nowMs, timedBy: reply.loop)
        else { return request.deliver(link.port, nowMs: nowMs, answer: reply.send) }
        reply.send(whole: link, beginningWith: first, nowMs: nowMs)
    }
}

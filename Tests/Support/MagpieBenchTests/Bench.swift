import NIOCore
import NIOEmbedded

@testable import MagpieBench

/// What links told, in order.
final class Heard {
    var events: [String] = []

    func note(_ event: LinkEvent) {
        switch event {
        case .opened: events.append("opened")
        case .acknowledged(let number): events.append("acknowledged \(number)")
        case .delivered(let number): events.append("delivered \(number)")
        case .refused(let number, _): events.append("refused \(number)")
        case .closed: events.append("closed")
        }
    }
}

/// A link on a channel without a socket.
struct Bench {
    let channel = EmbeddedChannel()

    init(_ link: Link) throws {
        try channel.pipeline.syncOperations.addHandler(link)
        channel.pipeline.fireChannelActive()
        channel.embeddedEventLoop.run()
    }

    /// What the link wrote since the last call.
    func written() throws -> [UInt8] {
        channel.embeddedEventLoop.run()
        var bytes: [UInt8] = []
        while let buffer = try channel.readOutbound(as: ByteBuffer.self) {
            bytes += Array(buffer.readableBytesView)
        }
        return bytes
    }

    /// Bytes from the server, `step` at a time.
    func hear(_ bytes: [UInt8], step: Int) throws {
        for start in stride(from: 0, to: bytes.count, by: step) {
            let piece = bytes[start..<min(start + step, bytes.count)]
            try channel.writeInbound(ByteBuffer(bytes: piece))
        }
        channel.embeddedEventLoop.run()
    }
}

import Bytes
import NIOCore
import WebSocketCodec
import WireProtocol

/// A WebSocket to a node of Magpie. Subclasses say what its frames mean.
class MagpieSocket: Link {
    private let encoding: WireEncoding
    private let authority: String
    private let key: String
    private var masks: SplitMix64
    private var decoder = WebSocketDecoder(role: .client, limits: .init(frameBytesMax: 16 << 20))
    private var isUpgraded = false

    init(_ encoding: WireEncoding, port: Int, seed: UInt64, report: @escaping (LinkEvent) -> Void) {
        self.encoding = encoding
        authority = "127.0.0.1:\(port)"
        masks = SplitMix64(seed: seed)
        key = WebSocketHandshake.makeKey(masks.next(), masks.next())
        super.init(report: report)
    }

    /// A `ServerFrame` has come; a throw ends the connection.
    func take(_ frame: ByteBuffer) throws {}

    override func begin() {
        let request = """
            GET /v1/ws HTTP/1.1\r
            Host: \(authority)\r
            Connection: Upgrade\r
            Upgrade: websocket\r
            Sec-WebSocket-Version: \(WebSocketHandshake.version)\r
            Sec-WebSocket-Key: \(key)\r
            Sec-WebSocket-Protocol: \(encoding.subprotocol)\r
            \r

            """
        write { $0.writeString(request) }
    }

    override func keepAlive() {
        if isUpgraded { write(.ping, ByteBuffer()) }
    }

    func write(_ opcode: WebSocketOpcode, _ payload: ByteBuffer) {
        let mask = WebSocketMask(UInt32(truncatingIfNeeded: masks.next()))
        let frame = WebSocketFrame.encode(opcode, payload, mask: mask)
        write { $0.writeImmutableBuffer(frame) }
    }

    override func receive() throws {
        if !isUpgraded {
            let end = Array("\r\n\r\n".utf8)
            let view = input.readableBytesView
            guard let range = view.firstRange(of: end) else { return }
            let head = String(decoding: view[..<range.lowerBound], as: UTF8.self)
            guard head.hasPrefix("HTTP/1.1 101"),
                head.contains(WebSocketHandshake.accept(forKey: key))
            else { throw ProtocolError("the upgrade was answered by \(head.prefix(60))") }
            input.moveReaderIndex(to: range.upperBound)
            isUpgraded = true
        }
        while let event = try decoder.next(from: &input) {
            switch event {
            case .binary(let frame), .text(let frame): try take(frame)
            case .ping(let payload): write(.pong, payload)
            case .close(let code, let reason):
                throw ProtocolError("the server closed: \(code?.rawValue ?? 0) \(reason)")
            case .pong: break
            }
        }
    }
}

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
    /// The decoder holds no part of a frame.
    private var isBetweenFrames: Bool = true

    init(_ encoding: WireEncoding, port: Int, seed: UInt64, report: @escaping (LinkEvent) -> Void) {
        self.encoding = encoding
        authority = "127.0.0.1:\(port)"
        masks = SplitMix64(seed: seed)
        key = WebSocketHandshake.makeKey(masks.next(), masks.next())
        super.init(report: report)
    }

    /// A `ServerFrame` has come; a throw ends the connection.
    func take(_ frame: ByteBuffer) throws {}

    /// Gets a text frame where it lies in the input, and returns whether that has dealt with it.
    /// Otherwise the frame is checked, copied and given to ``take(_:)``, as is one that has come in
    /// pieces.
    func skim(_ frame: UnsafeRawBufferPointer) -> Bool { false }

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
        while let event = try nextEvent() {
            switch event {
            case .binary(let frame), .text(let frame): try take(frame)
            case .ping(let payload): write(.pong, payload)
            case .close(let code, let reason):
                throw ProtocolError("the server closed: \(code?.rawValue ?? 0) \(reason)")
            case .pong: break
            }
        }
    }

    private func nextEvent() throws -> WebSocketEvent? {
        if isBetweenFrames {
            let skimmed = input.withUnsafeReadableBytes { skimFrames($0) }
            input.moveReaderIndex(forwardBy: skimmed)
            guard input.readableBytes > 0 else { return nil }
        }
        let event = try decoder.next(from: &input)
        isBetweenFrames = event != nil
        return event
    }

    /// Returns the length of the frames at the front that ``skim(_:)`` has dealt with.
    private func skimFrames(_ bytes: UnsafeRawBufferPointer) -> Int {
        var end = 0
        // RFC 6455, 5.2: a final text frame without a mask. After 126, the length takes two bytes.
        while bytes.count - end >= 4, bytes[end] == 0x81, bytes[end + 1] <= 126 {
            let (start, length) =
                bytes[end + 1] == 126
                ? (end + 4, Int(bytes[end + 2]) << 8 | Int(bytes[end + 3]))
                : (end + 2, Int(bytes[end + 1]))
            guard start + length <= bytes.count,
                skim(UnsafeRawBufferPointer(rebasing: bytes[start..<start + length]))
            else { break }
            end = start + length
        }
        return end
    }
}

import Bytes
import ChatModel
import NIOCore
import WebSocketCodec
import WireProtocol

/// A user's WebSocket in either encoding. Its frames are those of the client library, with random
/// cids: here the client's own work does not matter.
final class CostLink: MagpieSocket {
    private let encoding: WireEncoding
    private let user: MagpieLink.User

    init(
        _ encoding: WireEncoding, user: MagpieLink.User, port: Int, seed: UInt64,
        report: @escaping (LinkEvent) -> Void
    ) {
        self.encoding = encoding
        self.user = user
        super.init(encoding, port: port, seed: seed, report: report)
    }

    /// Sends a message into one of the user's conversations.
    func send(_ number: UInt64, _ text: String, to conversation: Int) {
        let request = MessageRequest.send(
            .conversation(user.conversations[conversation]),
            cid: ClientMessageID(high: SplitMix64.mix(number), low: SplitMix64.mix(~number)),
            content: MessageContent(text: text))
        write(ClientFrame(id: "\(number)", body: .message(request)))
    }

    override func take(_ bytes: ByteBuffer) throws {
        switch try ServerFrameDecoder.decode(Array(buffer: bytes), encoding).frame {
        case .hello: write(ClientFrame(id: nil, body: .auth(.token(user.token), resume: nil)))
        case .ready: tell(.opened)
        case .sent(let sent): tell(.acknowledged(sent.seq))
        case .entry(let entry): tell(.delivered(entry.seq))
        case .gap: throw ProtocolError("the server announces a gap in place of a message")
        case .error(let error): throw ProtocolError("the server says \(error)")
        default: break
        }
    }

    private func write(_ frame: ClientFrame) {
        let bytes = ClientFrameEncoder.encode(frame, encoding)
        write(encoding == .json ? .text : .binary, ByteBuffer(bytes: bytes))
    }
}

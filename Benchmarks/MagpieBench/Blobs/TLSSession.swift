import NIOCore
import NIOEmbedded
import NIOSSL

/// The client's end of one TLS connection, without I/O: its caller moves the bytes.
final class TLSSession {
    private let channel: EmbeddedChannel

    /// Begins the handshake with the server at `address`.
    init(_ context: NIOSSLContext, to address: SocketAddress) throws {
        channel = EmbeddedChannel(
            handler: try NIOSSLClientHandler(context: context, serverHostname: nil))
        try channel.connect(to: address).wait()
    }

    deinit {
        // The socket is gone, so nobody would answer an orderly close.
        channel.pipeline.fireChannelInactive()
        _ = try? channel.finish(acceptAlreadyClosed: true)
    }

    /// Encrypts bytes for ``takeOutput()``; before the handshake's end, it keeps them until then.
    func write(_ parts: [ArraySlice<UInt8>]) {
        var bytes = ByteBuffer()
        for part in parts { bytes.writeBytes(part) }
        channel.writeAndFlush(bytes, promise: nil)
    }

    /// What is to be sent to the server.
    func takeOutput() throws -> [UInt8] {
        var output: [UInt8] = []
        while let bytes = try channel.readOutbound(as: ByteBuffer.self) {
            bytes.withUnsafeReadableBytes { output += $0 }
        }
        return output
    }

    /// Takes bytes from the server, and gives `read` what they decrypt to.
    func receive(_ bytes: UnsafeRawBufferPointer, read: (UnsafeRawBufferPointer) throws -> Void)
        throws
    {
        try channel.writeInbound(ByteBuffer(bytes: bytes))
        while let plain = try channel.readInbound(as: ByteBuffer.self) {
            try plain.withUnsafeReadableBytes(read)
        }
    }
}

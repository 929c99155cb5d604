import NIOCore
import NIOSSL

extension Channel {
    /// Closes below TLS, which would wait for the client to take its last words. Call it on the
    /// channel's event loop.
    func abort() {
        let tls = try? pipeline.syncOperations.context(handlerType: NIOSSLServerHandler.self)
        if let tls { tls.close(promise: nil) } else { close(promise: nil) }
    }
}

import NIOSSL

/// A self-signed certificate for 127.0.0.1, which all servers of a run share.
struct LoopbackCertificate {
    /// PEM files.
    let path: String
    let keyPath: String
    /// For clients that trust only this certificate, and speak only TLS 1.3.
    let clients: NIOSSLContext

    /// Writes the files into `directory`.
    init(in directory: String) throws {
        guard let openssl = PeerProgram.find("openssl") else {
            throw UsageError("openssl is not installed; apt-get install openssl, or --tls off")
        }
        path = directory + "/certificate.pem"
        keyPath = directory + "/key.pem"
        _ = try ChildProcess.output(
            openssl,
            [
                "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                "-subj", "/CN=magpie-bench", "-addext", "subjectAltName=IP:127.0.0.1",
                "-out", path, "-keyout", keyPath,
            ], log: directory + "/openssl.log")
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv13
        configuration.trustRoots = .file(path)
        clients = try NIOSSLContext(configuration: configuration)
    }
}

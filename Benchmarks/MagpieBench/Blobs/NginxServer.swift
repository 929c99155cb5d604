import Foundation

/// nginx as it is set up for static files: `sendfile`, files kept open, no access log, and a worker
/// for each processor.
final class NginxServer: DownloadServer {
    let engine = BlobEngine.nginx
    let port: Int
    let certificate: LoopbackCertificate?
    private let process: ChildProcess
    private let root: String

    /// Returns when nginx listens.
    init(_ program: String, directory: String, port: Int, certificate: LoopbackCertificate?) throws
    {
        self.certificate = certificate
        self.port = port
        root = try Files.makeDirectory(directory + "/files")
        let spools = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        let tls = certificate.map {
            """
            ssl; ssl_protocols TLSv1.3;
            ssl_certificate "\($0.path)"; ssl_certificate_key "\($0.keyPath)"
            """
        }
        try Files.write(
            """
            daemon off; pid pid; error_log stderr; \(geteuid() == 0 ? "user root;" : "")
            worker_processes auto; worker_rlimit_nofile 4096;
            events {}
            http {
                \(spools.map { "\($0)_temp_path \($0);" }.joined(separator: " "))
                access_log off; sendfile on; tcp_nopush on; open_file_cache max=2000;
                keepalive_requests 100000000;
                server { listen 127.0.0.1:\(port) reuseport \(tls ?? ""); root files; }
            }
            """, to: directory + "/nginx.conf")
        process = try ChildProcess.server(
            program, ["-p", directory, "-c", "nginx.conf"], log: directory + "/nginx.log")
        // nginx binds its port before it starts workers.
        guard Pause.until(10, { processes.count > 1 || !process.isRunning }), process.isRunning
        else {
            stop()
            throw EngineError("nginx is not ready: \(process.lastWords)")
        }
    }

    var processes: [Int32] { ServerMeter.tree(of: process.identifier) }

    func stock(_ count: Int, of files: NumberedFiles) throws -> [String] {
        // The kernel would otherwise write the files back during a later round.
        defer { sync() }
        return try (0..<count).map { number in
            let path = "/\(files.bytes)-\(number)"
            try Data(files.content(number)).write(to: URL(fileURLWithPath: root + path))
            return path
        }
    }

    func stop() { process.stop() }
}

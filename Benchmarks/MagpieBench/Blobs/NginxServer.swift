import Foundation

/// nginx as it is set up for static files: `sendfile`, files kept open, no access log, and a worker
/// for each processor.
final class NginxServer: DownloadServer {
    let engine = BlobEngine.nginx
    let port: Int
    private let process: ChildProcess
    private let root: String

    /// Returns when nginx listens.
    init(_ program: String, directory: String, port: Int) throws {
        self.port = port
        root = try Files.makeDirectory(directory + "/files")
        let spools = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        try Files.write(
            """
            daemon off; pid pid; error_log stderr; \(geteuid() == 0 ? "user root;" : "")
            worker_processes auto; worker_rlimit_nofile 4096;
            events {}
            http {
                \(spools.map { "\($0)_temp_path \($0);" }.joined(separator: " "))
                access_log off; sendfile on; tcp_nopush on; open_file_cache max=2000;
                keepalive_requests 100000000;
                server { listen 127.0.0.1:\(port) reuseport; root files; }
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

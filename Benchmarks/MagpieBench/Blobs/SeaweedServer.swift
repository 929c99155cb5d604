import Foundation
import MagpieClient
import NIOCore

/// A master and a volume server of SeaweedFS. Uploads go straight to the volume server, under ids
/// that the master assigned before the measurement.
final class SeaweedServer: UploadServer {
    private struct Assignment: Decodable {
        let fid: String
    }

    let engine = BlobEngine.seaweedfs
    let port: Int
    let certificate: LoopbackCertificate?
    private var children: [ChildProcess] = []
    /// Each stands for many ids in one volume: `FID_1`, `FID_2` and so on.
    private var fids: [String] = []

    /// Returns when uploads are possible. It uses `port`, the next, and the two 1,000 above.
    init(
        _ program: String, directory: String, port: Int, certificate: LoopbackCertificate?,
        loop: any EventLoop
    ) throws {
        self.certificate = certificate
        self.port = port
        let data = try Files.makeDirectory(directory)
        // These stand for the section `https.volume` of a security.toml.
        let variables = certificate.map {
            ["WEED_HTTPS_VOLUME_CERT=\($0.path)", "WEED_HTTPS_VOLUME_KEY=\($0.keyPath)"]
        }
        func start(_ role: String, port: Int, _ options: [String]) throws {
            let address = [
                "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-port=\(port)",
                "-port.grpc=\(port + 1_000)",
            ]
            let words = (variables ?? []) + [program, "-logtostderr", role] + address + options
            children.append(try .server("/usr/bin/env", words, log: "\(data)/\(role).log"))
        }
        do {
            try start(
                "master", port: port + 1, ["-mdir=\(data)", "-peers=none", "-telemetry=false"])
            try start(
                "volume", port: port,
                [
                    "-dir=\(data)", "-master=127.0.0.1:\(port + 1).\(port + 1_001)",
                    "-preStopSeconds=0",
                ])
            try assign(on: loop)
        } catch {
            stop()
            throw error
        }
    }

    private func assign(on loop: any EventLoop) throws {
        guard let address = ServerAddress("http://127.0.0.1:\(port + 1)") else {
            throw UsageError("--port: \(port + 1) is no port")
        }
        let master = HTTPClient(address, on: loop, connectionsMax: 1)
        defer { try? master.close().wait() }
        let isReady = try Pause.until(60) {
            if let ended = children.first(where: { !$0.isRunning }) {
                throw EngineError("weed has ended: \(ended.lastWords)")
            }
            let assignment: Assignment? = try? loop.wait {
                try await master.post("/dir/assign?count=100000000", "")
            }
            if let assignment { fids.append(assignment.fid) }
            return fids.count == 16
        }
        guard isReady else { throw EngineError("weed assigns no ids: \(children[0].lastWords)") }
    }

    var processes: [Int32] { children.map(\.identifier) }

    /// SeaweedFS is fastest with short files in one volume, where they share syncs, and with long
    /// ones spread over its volumes.
    func upload(_ number: Int, of files: NumberedFiles) -> Transfer {
        let fid = fids[files.bytes < 1 << 20 ? 0 : number % fids.count]
        return Transfer("PUT", "/\(fid)_\(number + 1)?fsync=true", number: number)
    }

    func path(ofUploaded answer: TransferAnswer) -> String {
        String(answer.transfer.path.prefix { $0 != "?" })
    }

    func stop() { for child in children { child.kill() } }
}

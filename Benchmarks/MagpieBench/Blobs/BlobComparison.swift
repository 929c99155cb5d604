import NIOCore
import NIOPosix

/// Starts the servers, and measures each workload on Magpie and on its peer in turns.
final class BlobComparison {
    /// A server, and how to measure one round of a given number of seconds on it.
    private typealias Contender = (engine: BlobEngine, round: (Double) throws -> [Figure])

    /// Downloads go round so many files, or so many bytes: more than a processor's caches hold.
    private static let stockMax = (files: 2_000, bytes: 128 << 20)
    private static let warmUpSeconds = 0.2

    private let options: BlobsCommand
    private let root: String
    private let progress: Progress
    private let certificate: LoopbackCertificate?
    private var servers: [any BlobServer] = []
    private let report: Report
    /// Counts uploads, so that no two have the same content.
    private var nextNumber = stockMax.files

    /// The servers' data goes below `root`.
    init(_ options: BlobsCommand, in root: String, report: Report) throws {
        self.options = options
        self.root = root
        self.report = report
        let rounds = options.scale.rounds
        let rows = try options.tls.passes.count * options.workloads.count * options.sizes().count
        progress = Progress(steps: rows * rounds)
        certificate = options.tls == .off ? nil : try LoopbackCertificate(in: root)
        report.note("Rounds: \(rounds), interleaved. Files at once: \(options.connections).")
    }

    /// Measures everything.
    func perform() throws {
        defer { progress.end() }
        let programs = try ([.magpie] + options.workloads.map(\.peer)).compactMap(find)
        for hasTLS in options.tls.passes { try pass(programs, hasTLS: hasTLS) }
    }

    /// Each pass has new servers, and gives their room on the disk back.
    private func pass(_ programs: [(BlobEngine, String)], hasTLS: Bool) throws {
        defer {
            for server in servers {
                server.stop()
                Files.remove("\(root)/\(server.engine)")
            }
            servers = []
        }
        for (engine, program) in programs {
            try start(engine, program, certificate: hasTLS ? certificate : nil)
        }
        ServerMeter.waitUntilQuiet {
            ServerMeter(servers: servers.flatMap(\.processes), directory: root)
        }
        for workload in options.workloads {
            for files in try options.sizes().map(NumberedFiles.init) {
                let contenders = try servers.compactMap { server in
                    try naming(server.engine) {
                        switch workload {
                        case .download:
                            try (server as? any DownloadServer).map { try downloads($0, files) }
                        case .upload:
                            try (server as? any UploadServer).map { try uploads($0, files) }
                        }
                    }
                }
                try compare(contenders, workload, fileBytes: files.bytes, hasTLS: hasTLS)
            }
        }
    }

    /// Notes an engine's version in the report, or that it is missing.
    private func find(_ engine: BlobEngine) throws -> (BlobEngine, String)? {
        guard let program = try engine.program(options.servers) else {
            report.note("\(engine) is missing: \(engine.advice)")
            return nil
        }
        let version = try engine.version(of: program, log: root + "/version.log")
        report.describe(engine.rawValue, version: version)
        return (engine, program)
    }

    private func start(_ engine: BlobEngine, _ program: String, certificate: LoopbackCertificate?)
        throws
    {
        progress.note("starting \(engine)")
        let (directory, port) = ("\(root)/\(engine)", options.servers.port + 2 * servers.count)
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        let server: any BlobServer =
            switch engine {
            case .magpie:
                try MagpieBlobServer(
                    program, directory: directory, port: port, certificate: certificate, loop: loop)
            case .nginx:
                try NginxServer(program, directory: directory, port: port, certificate: certificate)
            case .seaweedfs:
                try SeaweedServer(
                    program, directory: directory, port: port, certificate: certificate, loop: loop)
            }
        servers.append(server)
    }

    private func compare(
        _ contenders: [Contender], _ workload: BlobWorkload, fileBytes: Int, hasTLS: Bool
    ) throws {
        for (engine, round) in contenders {
            _ = try naming(engine) { try round(Self.warmUpSeconds) }
        }
        let name = "\(workload), \((fileBytes >> 10).grouped) KiB\(hasTLS ? ", TLS" : "")"
        for turn in 0..<options.scale.rounds {
            progress.step(name)
            for (engine, round) in turn % 2 == 0 ? contenders : contenders.reversed() {
                let figures = try naming(engine) { try round(options.scale.seconds) }
                report.add(name, engine.rawValue, figures)
            }
        }
    }

    private func downloads(_ server: any DownloadServer, _ files: NumberedFiles) throws -> Contender
    {
        let count = min(Self.stockMax.files, Self.stockMax.bytes / files.bytes)
        let transfers = try server.stock(count, of: files).enumerated().map {
            Transfer("GET", $1, number: $0)
        }
        try check(transfers, on: server, files)
        func round(seconds: Double) throws -> [Figure] {
            // A prime stride visits all files, in another order than they were stored.
            try measure(server, files, seconds: seconds) { transfers[$0 * 7_919 % count] }
        }
        return (server.engine, round)
    }

    private func uploads(_ server: any UploadServer, _ files: NumberedFiles) throws -> Contender {
        try requireSyncs(of: server)
        func round(seconds: Double) throws -> [Figure] {
            var samples: [TransferAnswer] = []
            let round = try measure(server, files, seconds: seconds) { count in
                count * files.bytes < options.scale.uploadBytesMax
                    ? nextUpload(to: server, files) : nil
            } done: {
                if $0.transfer.number % 17 == 0 { samples.append($0) }
            }
            let transfers = try samples.map { answer in
                let number = answer.transfer.number
                return Transfer(
                    "GET", try server.path(ofUploaded: answer), number: number)
            }
            try check(transfers, on: server, files)
            return round
        }
        return (server.engine, round)
    }

    private func nextUpload(to server: any UploadServer, _ files: NumberedFiles) -> Transfer {
        nextNumber += 1
        return server.upload(nextNumber, of: files)
    }

    /// Some releases of SeaweedFS accept `fsync=true` and do not sync. So uploads go one at a time
    /// first, and the disk must have taken their bytes by the last answer.
    private func requireSyncs(of server: any UploadServer) throws {
        let (count, files) = (32, NumberedFiles(bytes: 64 << 10))
        func writtenBytes() -> UInt64 { Meter.deviceCounters(Meter.deviceFile(root)).bytes }
        let before = writtenBytes()
        guard before > 0 else {
            return Terminal.error(
                "\(root) has no disk counters: \(server.engine)'s syncs are unchecked")
        }
        var transfers = (0..<count).map { _ in nextUpload(to: server, files) }
        try TransferLoad(to: server, connections: 1, files: files).run(next: {
            transfers.popLast()
        })
        guard writtenBytes() - before >= count * files.bytes else {
            throw EngineError("it answers uploads before they are on the disk; use another release")
        }
    }

    /// Downloads files and compares all their bytes.
    private func check(_ transfers: [Transfer], on server: any BlobServer, _ files: NumberedFiles)
        throws
    {
        var transfers = transfers
        try TransferLoad(to: server, connections: options.connections, files: files)
            .run(checksEveryByte: true, next: { transfers.popLast() })
    }

    /// Runs one round. `next` gets the number of transfers so far.
    private func measure(
        _ server: any BlobServer, _ files: NumberedFiles, seconds: Double, next: (Int) -> Transfer?,
        done: (TransferAnswer) -> Void = { _ in }
    ) throws -> [Figure] {
        let load = try TransferLoad(to: server, connections: options.connections, files: files)
        if server.certificate != nil {
            // Each connection's handshake is over before the count begins.
            var firsts = (0..<options.connections).makeIterator()
            try load.run(next: { firsts.next().flatMap(next) })
        }
        let processes = server.processes
        let before = ServerMeter(servers: processes, directory: root)
        let start = Meter.now()
        var elapsed: Double { Double(Meter.now() - start) / 1e9 }
        var count = 0
        try load.run(
            next: {
                guard elapsed < seconds, let transfer = next(count) else { return nil }
                count += 1
                return transfer
            }, done: done)
        let spent = elapsed
        let after = ServerMeter(servers: processes, directory: root)
        return [Figure("rate", "files/s", Double(count) / spent)]
            + ServerUsage(from: before, to: after, seconds: spent).figures(
                per: "file", count: count)
    }

    private func naming<Value>(_ engine: BlobEngine, _ work: () throws -> Value) throws -> Value {
        do { return try work() } catch { throw EngineError("\(engine): \(error)") }
    }
}

import Foundation

/// The servers that `magpie-bench blobs` measures.
enum BlobEngine: String, Sendable {
    case magpie, nginx, seaweedfs

    /// How to get the engine's program.
    var advice: String {
        switch self {
        case .magpie: "Tools/build"
        case .nginx: "apt-get install nginx"
        case .seaweedfs: "micromamba install -c conda-forge seaweedfs, and put weed on PATH"
        }
    }

    /// The path of the engine's program; nil for a peer that is not installed.
    func program(_ options: ServerOptions) throws -> String? {
        switch self {
        case .magpie: try options.program()
        // Debian puts /usr/sbin only on root's PATH.
        case .nginx:
            PeerProgram.find("nginx")
                ?? ["/usr/sbin/nginx"].first(where: FileManager.default.isExecutableFile)
        case .seaweedfs: PeerProgram.find("weed")
        }
    }

    /// The first line that the program prints about its version.
    func version(of program: String, log: String) throws -> String {
        let argument =
            switch self {
            case .magpie: "--version"
            case .nginx: "-v"
            case .seaweedfs: "version"
            }
        try ChildProcess(program, [argument], log: log).wait()
        return String(Files.lines(log).first ?? "unknown")
    }
}

/// A running server of files.
protocol BlobServer {
    var engine: BlobEngine { get }
    /// The port for transfers, on 127.0.0.1.
    var port: Int { get }
    /// Nil if transfers are plain HTTP.
    var certificate: LoopbackCertificate? { get }
    /// The processes whose processor time counts.
    var processes: [Int32] { get }

    func stop()
}

protocol DownloadServer: BlobServer {
    /// Stores the files with the numbers below `count`, and returns the path of each.
    func stock(_ count: Int, of files: NumberedFiles) throws -> [String]
}

protocol UploadServer: BlobServer {
    /// The request that stores a file durably.
    func upload(_ number: Int, of files: NumberedFiles) -> Transfer
    /// Where an uploaded file can be read.
    func path(ofUploaded answer: TransferAnswer) throws -> String
}

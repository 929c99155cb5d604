import ChatModel
import Foundation
import MagpieClient
import NIOCore

/// One node of Magpie with one user. Each file for downloads is attached to a message of its own,
/// and is read by that message's signed link.
final class MagpieBlobServer: DownloadServer, UploadServer {
    private struct File: Decodable {
        let blob: String
        let url: String
    }

    private struct Page: Decodable {
        struct Entry: Decodable { let message: Message }
        struct Message: Decodable { let media: [File] }

        let entries: [Entry]
    }

    let engine = BlobEngine.magpie
    let port: Int
    let certificate: LoopbackCertificate?
    private let nodes: MagpieNodes
    private let loop: any EventLoop
    private let token: String

    /// Returns when the user is signed in.
    init(
        _ program: String, directory: String, port: Int, certificate: LoopbackCertificate?,
        loop: any EventLoop
    ) throws {
        self.certificate = certificate
        self.port = port
        self.loop = loop
        nodes = try MagpieNodes(
            program, count: 1, directory: directory, port: port, loop: loop,
            launch: .init(certificate: certificate))
        let api = nodes.clients[0]
        do {
            token = try loop.wait { try await api.register(named: "uploader").token }
        } catch {
            nodes.stop()
            throw error
        }
    }

    var processes: [Int32] { nodes.servers }

    func stock(_ count: Int, of files: NumberedFiles) throws -> [String] {
        var blobs = [String](repeating: "", count: count)
        var numbers = (0..<count).makeIterator()
        try TransferLoad(to: self, connections: 8, files: files).run {
            numbers.next().map { upload($0, of: files) }
        } done: {
            blobs[$0.transfer.number] = try Self.decode(File.self, $0.body).blob
        }
        return try loop.wait { [blobs, token, api = nodes.clients[0], pool = nodes.pools[0]] in
            let group = try await api.createGroup(with: [], token: token)
            return try await blobs.indices.map(atOnce: 8) {
                try await Self.attach(blobs[$0], in: group, pool, token)
            }
        }
    }

    /// Sends a message with a file, and returns the link that its readers get.
    private static func attach(
        _ blob: String, in group: ConversationID, _ pool: HTTPClient, _ token: String
    ) async throws -> String {
        struct Sent: Decodable { let seq: String }
        let path = "/v1/conversations/\(group)/entries"
        let body = #"{"cid":"\#(blob)","media":[{"blob":"\#(blob)","name":"holiday.bin"}]}"#
        let sent: Sent = try await pool.post(path, body, token: token)
        let query = "?after=\((Int(sent.seq) ?? 1) - 1)&limit=1"
        let reply = try await pool.call(HTTPCall("GET", path + query, token: token))
        guard let file = try decode(Page.self, reply.body).entries.first?.message.media.first else {
            throw EngineError("message \(sent.seq) shows no file")
        }
        return file.url
    }

    func upload(_ number: Int, of files: NumberedFiles) -> Transfer {
        Transfer("POST", "/v1/media", number: number, fields: ["Authorization: Bearer \(token)"])
    }

    func path(ofUploaded answer: TransferAnswer) throws -> String {
        try Self.decode(File.self, answer.body).url
    }

    func stop() { nodes.stop() }

    private static func decode<Value: Decodable>(_ type: Value.Type, _ json: [UInt8]) throws
        -> Value
    {
        try JSONDecoder().decode(type, from: Data(json))
    }
}

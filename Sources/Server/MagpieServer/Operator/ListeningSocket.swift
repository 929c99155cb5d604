import Foundation
import NIOCore

/// A TCP socket that waits for connections on this machine, as `/proc/net/tcp` has it.
package struct ListeningSocket: Equatable, Sendable {
    /// The address as text, in the one form that the system prints: `127.0.0.1`, `::`.
    package let host: String
    /// The port.
    package let port: Int
    /// What the process that has it shows as `socket:[INODE]`.
    let inode: UInt64

    /// All of them.
    package static func all(proc: String = "/proc") -> [ListeningSocket] {
        ["tcp", "tcp6"].flatMap { name in
            parse(String(decoding: start(of: "\(proc)/net/\(name)"), as: UTF8.self))
        }
    }

    /// A table up to its first connections. The kernel lists all listening sockets before them
    /// (proc_net_tcp.rst), and a busy server has a line for each of its clients.
    private static func start(of path: String) -> Data {
        var table = Data()
        let file = FileHandle(forReadingAtPath: path)
        while let piece = try? file?.read(upToCount: 4_096), !piece.isEmpty {
            table += piece
            let wholeLines = piece.split(separator: UInt8(ascii: "\n")).dropFirst().dropLast()
            if wholeLines.last?.contains(" 0A ".utf8) == false { break }
        }
        return table
    }

    /// The listening ones of a table in the kernel's form, whose first line names the columns.
    static func parse(_ table: String) -> [ListeningSocket] {
        table.utf8.split(separator: UInt8(ascii: "\n")).dropFirst().compactMap { line in
            let fields = line.split(separator: UInt8(ascii: " ")).map(Substring.init)
            // Number, own address, the other's, state; 0A is LISTEN.
            guard fields.count > 9, fields[3] == "0A", let inode = UInt64(fields[9]) else {
                return nil
            }
            let parts = fields[1].split(separator: ":")
            guard parts.count == 2, let port = Int(parts[1], radix: 16),
                let host = host(parts[0])
            else { return nil }
            return ListeningSocket(host: host, port: port, inode: inode)
        }
    }

    /// The kernel prints an address as words of 32 bits, each as the machine reads it.
    private static func host(_ digits: Substring) -> String? {
        var rest = digits
        var bytes = ByteBuffer()
        while !rest.isEmpty {
            guard let word = UInt32(rest.prefix(8), radix: 16) else { return nil }
            withUnsafeBytes(of: word) { _ = bytes.writeBytes($0) }
            rest = rest.dropFirst(8)
        }
        return try? SocketAddress(packedIPAddress: bytes, port: 0).plainHost
    }

    /// The one of `sockets` that gets the connections which this machine makes to an address.
    ///
    /// The kernel prefers the socket that names the address to one that takes all. For a socket
    /// that takes all only loopback counts: any other address may be another machine's.
    package static func taking(
        _ host: String, _ port: Int, of sockets: [ListeningSocket]
    ) -> ListeningSocket? {
        guard let host = try? SocketAddress(ipAddress: host, port: port).plainHost else {
            return nil
        }
        var names = [host]
        if host.hasPrefix("127.") { names += ["0.0.0.0", "::"] }
        if host == "::1" { names.append("::") }
        return names.lazy.compactMap { name in
            sockets.first { $0.port == port && $0.host == name }
        }.first
    }

    /// Where a connection to this socket can be made from the machine itself.
    package var reachableHost: String {
        switch host {
        case "0.0.0.0", "::": "127.0.0.1"
        default: host
        }
    }
}

extension SocketAddress {
    /// The address alone; an IPv4 address that is written as IPv6 is shown as what it is.
    var plainHost: String? {
        guard let text = ipAddress else { return nil }
        return text.hasPrefix("::ffff:") && text.contains(".") ? String(text.dropFirst(7)) : text
    }
}

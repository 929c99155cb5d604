import ChatModel
import Foundation
package import NodeCore
import PeerLink

/// The `cluster` object of a configuration file.
package struct ClusterSettings: Codable, Equatable, Sendable {
    /// One node of the cluster.
    package struct Node: Codable, Equatable, Sendable {
        /// Its number, 1…65,535.
        package var number: UInt16
        /// Where it takes other nodes' channels, HOST:PORT.
        package var peer: String
        /// Where clients reach it.
        package var url: String
        var region: String?
        var zone: String?
        var standby: Bool?

        package init(number: UInt16, peer: String, url: String, zone: String? = nil) {
            self.number = number
            self.peer = peer
            self.url = url
            self.zone = zone
        }
    }

    /// Files for mutual TLS between nodes, in PEM.
    package struct TLS: Codable, Equatable, Sendable {
        /// The cluster's authority.
        package var ca: String
        /// This node's certificate.
        package var certificate: String
        /// Its key.
        package var key: String

        /// Files as `magpie certificates` writes them.
        package init(ca: String, certificate: String, key: String) {
            self.ca = ca
            self.certificate = certificate
            self.key = key
        }
    }

    /// Whether channels between nodes have TLS.
    package enum Protection: Codable, Equatable, Sendable {
        case tls(TLS)
        /// They have none, and that is meant.
        case off

        /// Reads an object, or `false`.
        package init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            self = try (try? value.decode(Bool.self)) == false ? .off : .tls(value.decode(TLS.self))
        }

        /// Writes the same.
        package func encode(to encoder: any Encoder) throws {
            switch self {
            case .tls(let files): try files.encode(to: encoder)
            case .off: try false.encode(to: encoder)
            }
        }
    }

    /// Equal on all nodes.
    package var name: String
    /// Which of `nodes` this one is.
    package var number: UInt16
    /// Where to listen for other nodes, HOST:PORT; nil: the own `peer`.
    package var peerListen: String?
    /// All nodes.
    package var nodes: [Node]
    /// Nil: none, which a new cluster may only have on one machine.
    package var tls: Protection?

    package init(
        name: String, number: UInt16, peerListen: String? = nil, nodes: [Node],
        tls: Protection? = nil
    ) {
        self.name = name
        self.number = number
        self.peerListen = peerListen
        self.nodes = nodes
        self.tls = tls
    }

    /// Reads what a ``SettingValue`` of ``form`` says as JSON; nil when it lacks something.
    init?(json: String) {
        guard let settings = try? JSONDecoder().decode(Self.self, from: Data(json.utf8)) else {
            return nil
        }
        self = settings
    }

    /// What the node needs of it.
    package var node: ClusterConfiguration {
        let isOnOneMachine = nodes.allSatisfy { node in
            ["127.", "localhost:", "[::1]:"].contains { node.peer.hasPrefix($0) }
        }
        return ClusterConfiguration(
            name: name, node: number,
            nodes: nodes.map {
                ClusterMap.Node(
                    number: $0.number, peerAddress: $0.peer, url: $0.url,
                    site: Site(
                        region: $0.region ?? "", zone: $0.zone ?? "", isStandby: $0.standby ?? false
                    ))
            }, isExposed: tls == nil && !isOnOneMachine)
    }

    /// What a configuration file may say about it.
    static let form = SettingForm.object([
        .init(key: "name", form: .text),
        .init(key: "number", form: .number(1...65_535)),
        .init(key: "peerListen", form: .address, isRequired: false),
        .init(
            key: "nodes",
            form: .list(
                .object([
                    .init(key: "number", form: .number(1...65_535)),
                    .init(key: "peer", form: .peer),
                    .init(key: "url", form: .url),
                    .init(key: "region", form: .text, isRequired: false),
                    .init(key: "zone", form: .text, isRequired: false),
                    .init(key: "standby", form: .toggle, isRequired: false),
                ]))),
        .init(
            key: "tls",
            form: .objectOrOff([
                .init(key: "ca", form: .path),
                .init(key: "certificate", form: .path),
                .init(key: "key", form: .path),
            ]), isRequired: false),
    ])

    /// Where and how to listen for other nodes.
    func link() throws -> PeerLinkConfiguration {
        let text = peerListen ?? nodes.first { $0.number == number }?.peer ?? ""
        let address: ListenAddress
        do throws(SettingObjection) {
            address = try ListenAddress(text)
        } catch {
            throw ConfigurationError("cluster.peerListen is \(text); \(error.remedy)")
        }
        var link = PeerLinkConfiguration(
            listenHost: ListenAddress.here(address.host), listenPort: address.port)
        if case .tls(let files) = tls {
            link.tls = try PeerIdentity(
                PeerTLS(caFile: files.ca, certificateFile: files.certificate, keyFile: files.key))
        }
        return link
    }
}

import Replication

/// The files of mutual TLS, all PEM.
package struct PeerTLS: Sendable {
    /// The cluster's own authority: nothing else is trusted.
    package var caFile: String
    /// This node's certificate.
    package var certificateFile: String
    /// Its private key, not encrypted.
    package var keyFile: String

    package init(caFile: String, certificateFile: String, keyFile: String) {
        self.caFile = caFile
        self.certificateFile = certificateFile
        self.keyFile = keyFile
    }

    /// The name that a node's certificate must carry to open a channel as that node. Change it
    /// here, and change `ClusterCertificates.nodeName` in Secrets, which writes it.
    static func certificateName(_ node: NodeNumber, cluster: String) -> String {
        "node-\(node).\(cluster).magpie"
    }
}

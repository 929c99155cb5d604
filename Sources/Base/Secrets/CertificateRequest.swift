private import CCrypto

/// What an authority is asked with for a certificate: a PKCS #10 request (RFC 2986) that names the
/// server in its subjectAltName, and nowhere else.
package struct CertificateRequest: Sendable {
    /// The request, signed, as DER.
    package let der: [UInt8]
    /// The private key that the certificate will belong to, as PEM text: fresh, P-256.
    package let key: String

    /// A request for these DNS names, at least one.
    package init(names: [String]) throws(CertificateError) {
        for name in names where !ClusterCertificates.isDNSName(name) { throw .invalidName(name) }
        let key = try PrivateKey()
        guard let request = X509_REQ_new() else { throw .libcrypto("request") }
        defer { X509_REQ_free(request) }
        guard X509_REQ_set_version(request, 0) == 1, X509_REQ_set_pubkey(request, key.pointer) == 1
        else { throw .libcrypto("request") }
        try Self.add(names: names, to: request)
        guard X509_REQ_sign(request, key.pointer, EVP_sha256()) > 0 else {
            throw .libcrypto("request")
        }
        let count = Int(i2d_X509_REQ(request, nil))
        guard count > 0 else { throw .libcrypto("request") }
        var der = [UInt8](repeating: 0, count: count)
        der.withUnsafeMutableBufferPointer { bytes in
            var start = bytes.baseAddress
            _ = i2d_X509_REQ(request, &start)
        }
        self.der = der
        self.key = try key.pem()
    }

    private static func add(
        names: [String], to request: OpaquePointer
    ) throws(CertificateError) {
        let list = names.map { "DNS:\($0)" }.joined(separator: ",")
        guard let made = X509V3_EXT_conf_nid(nil, nil, NID_subject_alt_name, list) else {
            throw .libcrypto(list)
        }
        defer { X509_EXTENSION_free(made) }
        guard let extensions = OPENSSL_sk_new_null() else { throw .libcrypto(list) }
        defer { OPENSSL_sk_free(extensions) }
        guard OPENSSL_sk_push(extensions, UnsafeRawPointer(made)) == 1,
            X509_REQ_add_extensions(request, extensions) == 1
        else { throw .libcrypto(list) }
    }
}

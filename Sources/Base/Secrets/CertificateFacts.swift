private import CCrypto

/// What a server's certificate says of itself.
package struct CertificateFacts: Equatable, Sendable {
    /// The DNS names that it is for.
    package let names: [String]
    /// The first second of its validity, since 1970.
    package let validFrom: Int64
    /// The last second of its validity, since 1970.
    package let validUntil: Int64
    /// True when nobody else vouches for it.
    package let isSelfIssued: Bool
    /// How many certificates the text has, with those of authorities in between.
    package let chainCount: Int

    /// Reads PEM text that begins with the server's own certificate, and checks that the private
    /// key belongs to it.
    package init(chain: String, key: String) throws(CertificateError) {
        guard !key.contains("ENCRYPTED") else { throw .encryptedKey }
        let privateKey: PrivateKey
        do { privateKey = try PrivateKey(pem: key) } catch { throw .noKey }
        let certificates = Self.certificates(of: chain)
        defer { for certificate in certificates { X509_free(certificate) } }
        guard let own = certificates.first else { throw .noCertificate }
        guard X509_check_private_key(own, privateKey.pointer) == 1 else {
            ERR_clear_error()
            throw .foreignKey
        }
        guard let from = Self.seconds(X509_get0_notBefore(own)),
            let until = Self.seconds(X509_get0_notAfter(own))
        else { throw .noCertificate }
        names = Self.names(of: own)
        validFrom = from
        validUntil = until
        isSelfIssued =
            X509_NAME_cmp(X509_get_subject_name(own), X509_get_issuer_name(own)) == 0
        chainCount = certificates.count
    }

    /// The certificates of a PEM text, owned by the caller.
    private static func certificates(of text: String) -> [OpaquePointer] {
        defer { ERR_clear_error() }
        return withTextBIO(text) { bio in
            var read: [OpaquePointer] = []
            while let next = PEM_read_bio_X509(bio, nil, nil, nil) { read.append(next) }
            return read
        } ?? []
    }

    private static func seconds(_ time: UnsafePointer<ASN1_TIME>?) -> Int64? {
        guard let time, let epoch = ASN1_TIME_set(nil, 0) else { return nil }
        defer { ASN1_TIME_free(epoch) }
        var days: Int32 = 0
        var rest: Int32 = 0
        guard ASN1_TIME_diff(&days, &rest, epoch, time) == 1 else { return nil }
        return Int64(days) * 86_400 + Int64(rest)
    }

    private static func names(of certificate: OpaquePointer) -> [String] {
        guard let list = X509_get_ext_d2i(certificate, NID_subject_alt_name, nil, nil) else {
            return []
        }
        let names = OpaquePointer(list)
        defer { GENERAL_NAMES_free(names) }
        return (0..<max(0, OPENSSL_sk_num(names))).compactMap { index in
            guard let name = OPENSSL_sk_value(names, index) else { return nil }
            var kind: Int32 = 0
            let value = GENERAL_NAME_get0_value(
                name.assumingMemoryBound(to: GENERAL_NAME.self), &kind)
            guard kind == GEN_DNS, let value else { return nil }
            let text = value.assumingMemoryBound(to: ASN1_STRING.self)
            let bytes = UnsafeBufferPointer(
                start: ASN1_STRING_get0_data(text), count: Int(ASN1_STRING_length(text)))
            return String(decoding: bytes, as: UTF8.self)
        }
    }
}

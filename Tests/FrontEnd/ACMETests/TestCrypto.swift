import CCrypto
import Testing

@testable import Secrets

/// The other side of what `Secrets` does for an ACME client: checks signatures, and signs
/// certificates for requests.
enum TestCrypto {
    /// Whether 64 bytes are the ES256 signature of the holder of the point (x, y).
    static func isSignature(_ signature: [UInt8], of message: [UInt8], x: [UInt8], y: [UInt8])
        throws -> Bool
    {
        // A SubjectPublicKeyInfo for P-256 (RFC 5480).
        let info: [UInt8] =
            [
                0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01, 0x06,
                0x08, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00, 0x04,
            ] + x + y
        let key = try #require(
            info.withUnsafeBufferPointer { bytes in
                var start = bytes.baseAddress
                return d2i_PUBKEY(nil, &start, bytes.count)
            })
        defer { EVP_PKEY_free(key) }
        let parts = ECDSA_SIG_new()
        defer { ECDSA_SIG_free(parts) }
        ECDSA_SIG_set0(
            parts, BN_bin2bn(Array(signature.prefix(32)), 32, nil),
            BN_bin2bn(Array(signature.suffix(32)), 32, nil))
        var der = [UInt8](repeating: 0, count: 80)
        let count = der.withUnsafeMutableBufferPointer { bytes in
            var start = bytes.baseAddress
            return i2d_ECDSA_SIG(parts, &start)
        }
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        try #require(EVP_DigestVerifyInit(context, nil, EVP_sha256(), nil, key) == 1)
        return EVP_DigestVerify(context, der, Int(count), message, message.count) == 1
    }

    /// A certificate as PEM for the key and the names of a PKCS #10 request, which must be sound.
    static func certificate(for request: [UInt8], from: Int64, until: Int64) throws -> String {
        let read = request.withUnsafeBufferPointer { bytes in
            var start = bytes.baseAddress
            return d2i_X509_REQ(nil, &start, bytes.count)
        }
        let request = try #require(read)
        defer { X509_REQ_free(request) }
        let key = X509_REQ_get0_pubkey(request)
        try #require(X509_REQ_verify(request, key) == 1)

        let authority = try PrivateKey()
        let certificate = try #require(X509_new())
        defer { X509_free(certificate) }
        X509_set_version(certificate, 2)
        ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1)
        X509_set_pubkey(certificate, key)
        X509_NAME_add_entry_by_NID(
            X509_get_issuer_name(certificate), NID_commonName, MBSTRING_UTF8, Array("Test".utf8), 4,
            -1, 0)
        ASN1_TIME_set(X509_getm_notBefore(certificate), time_t(from))
        ASN1_TIME_set(X509_getm_notAfter(certificate), time_t(until))
        let extensions = X509_REQ_get_extensions(request)
        defer { OPENSSL_sk_free(extensions) }
        for index in 0..<OPENSSL_sk_num(extensions) {
            let wanted = try #require(OPENSSL_sk_value(extensions, index))
            defer { X509_EXTENSION_free(OpaquePointer(wanted)) }
            X509_add_ext(certificate, OpaquePointer(wanted), -1)
        }
        try #require(X509_sign(certificate, authority.pointer, EVP_sha256()) > 0)
        return try textOfBIO("certificate") { PEM_write_bio_X509($0, certificate) == 1 }
    }
}

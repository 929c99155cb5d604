private import CCrypto

/// ECDSA and ECDH on the curve P-256, through libcrypto. Points are uncompressed: 0x04, x and y.
package enum P256 {
    /// Bytes of a private number.
    package static let scalarBytes = 32
    /// Bytes of a point.
    package static let pointBytes = 65
    /// Bytes of a signature: r, then s.
    package static let signatureBytes = 64

    /// The order of the curve (SP 800-186): private numbers are below it.
    private static let order: [UInt8] = [
        0xFF, 0xFF, 0xFF, 0xFF, 0x00, 0x00, 0x00, 0x00, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF,
        0xFF, 0xBC, 0xE6, 0xFA, 0xAD, 0xA7, 0x17, 0x9E, 0x84, 0xF3, 0xB9, 0xCA, 0xC2, 0xFC, 0x63,
        0x25, 0x51,
    ]

    /// Whether the bytes are a point on the curve.
    package static func isPoint(_ point: [UInt8]) -> Bool {
        guard point.count == pointBytes, point[0] == 4 else { return false }
        // Reading a whole key takes many times as long, and a key epoch has 300 points.
        guard let group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1),
            let parsed = EC_POINT_new(group)
        else { preconditionFailure("out of memory") }
        defer { EC_GROUP_free(group) }
        defer { EC_POINT_free(parsed) }
        let isOnCurve =
            EC_POINT_oct2point(group, parsed, point, point.count, nil) == 1
            && EC_POINT_is_on_curve(group, parsed, nil) == 1
        if !isOnCurve { ERR_clear_error() }
        return isOnCurve
    }

    /// Whether the owner of `point` signed the message's SHA-256. Both values of s count, since
    /// WebCrypto makes either. Malformed arguments give false.
    package static func verify(_ signature: [UInt8], of message: [UInt8], by point: [UInt8]) -> Bool
    {
        guard let der = der(ofSignature: signature), let key = publicKey(point) else {
            return false
        }
        defer { EVP_PKEY_free(key) }
        guard let context = EVP_MD_CTX_new() else { preconditionFailure("out of memory") }
        defer { EVP_MD_CTX_free(context) }
        let holds =
            EVP_DigestVerifyInit(context, nil, EVP_sha256(), nil, key) == 1
            && EVP_DigestVerify(context, der, der.count, message, message.count) == 1
        if !holds { ERR_clear_error() }
        return holds
    }

    /// A private number and its point.
    package struct KeyPair: Sendable {
        /// The private half.
        package let scalar: [UInt8]
        /// The public half.
        package let point: [UInt8]

        /// Nil unless the number has 32 bytes, is above 0 and is below the curve's order.
        package init?(scalar: [UInt8]) {
            guard scalar.count == scalarBytes, scalar.contains(where: { $0 != 0 }),
                scalar.lexicographicallyPrecedes(order),
                let point = try? PrivateKey(scalar: scalar).publicPoint()
            else { return nil }
            self.scalar = scalar
            self.point = point
        }

        /// The ECDSA signature of the message's SHA-256.
        package func sign(_ message: [UInt8]) throws(CertificateError) -> [UInt8] {
            let key = try PrivateKey(scalar: scalar)
            guard let context = EVP_MD_CTX_new() else { throw .libcrypto("signature") }
            defer { EVP_MD_CTX_free(context) }
            var der = [UInt8](repeating: 0, count: 80)
            var count = der.count
            guard EVP_DigestSignInit(context, nil, EVP_sha256(), nil, key.pointer) == 1,
                EVP_DigestSign(context, &der, &count, message, message.count) == 1
            else { throw .libcrypto("signature") }
            let parsed = der.withUnsafeBufferPointer { bytes in
                var start = bytes.baseAddress
                return d2i_ECDSA_SIG(nil, &start, count)
            }
            guard let parsed else { throw .libcrypto("signature") }
            defer { ECDSA_SIG_free(parsed) }
            var r = [UInt8](repeating: 0, count: scalarBytes)
            var s = r
            guard BN_bn2binpad(ECDSA_SIG_get0_r(parsed), &r, 32) == 32,
                BN_bn2binpad(ECDSA_SIG_get0_s(parsed), &s, 32) == 32
            else { throw .libcrypto("signature") }
            return r + s
        }

        /// The ECDH secret with the owner of `point`: x, 32 bytes. Throws if that is no point.
        package func agree(with point: [UInt8]) throws(CertificateError) -> [UInt8] {
            try sharedSecret(PrivateKey(scalar: scalar), point)
        }
    }

    static func sharedSecret(
        _ key: borrowing PrivateKey, _ point: [UInt8]
    ) throws(CertificateError) -> [UInt8] {
        guard let peer = publicKey(point) else { throw .libcrypto("the other side's key") }
        defer { EVP_PKEY_free(peer) }
        guard let context = EVP_PKEY_CTX_new(key.pointer, nil) else { throw .libcrypto("ECDH") }
        defer { EVP_PKEY_CTX_free(context) }
        var shared = [UInt8](repeating: 0, count: 32)
        var count = shared.count
        guard EVP_PKEY_derive_init(context) == 1, EVP_PKEY_derive_set_peer(context, peer) == 1,
            EVP_PKEY_derive(context, &shared, &count) == 1, count == 32
        else { throw .libcrypto("ECDH") }
        return shared
    }

    /// The caller frees it. libcrypto refuses a point that is not on the curve.
    private static func publicKey(_ point: [UInt8]) -> OpaquePointer? {
        guard point.count == pointBytes, point[0] == 4 else { return nil }
        // A SubjectPublicKeyInfo (RFC 5480) for P-256.
        let der =
            [
                0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x02, 0x01, 0x06,
                0x08, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00,
            ] + point
        let key = der.withUnsafeBufferPointer { bytes in
            var start = bytes.baseAddress
            return d2i_PUBKEY(nil, &start, bytes.count)
        }
        if key == nil { ERR_clear_error() }
        return key
    }

    /// The form in which libcrypto takes r and s.
    private static func der(ofSignature signature: [UInt8]) -> [UInt8]? {
        guard signature.count == signatureBytes else { return nil }
        guard let parsed = ECDSA_SIG_new(),
            let r = BN_bin2bn(Array(signature.prefix(scalarBytes)), 32, nil),
            let s = BN_bin2bn(Array(signature.suffix(scalarBytes)), 32, nil),
            ECDSA_SIG_set0(parsed, r, s) == 1
        else { preconditionFailure("out of memory") }
        defer { ECDSA_SIG_free(parsed) }
        var der = [UInt8](repeating: 0, count: 80)
        let count = der.withUnsafeMutableBufferPointer { bytes in
            var start = bytes.baseAddress
            return i2d_ECDSA_SIG(parsed, &start)
        }
        return count > 0 ? Array(der.prefix(Int(count))) : nil
    }
}

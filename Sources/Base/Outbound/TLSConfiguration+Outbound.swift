package import NIOSSL

extension TLSConfiguration {
    /// A client's defaults, widened to servers with a P-521 or Ed25519 key.
    ///
    /// `ServerTrust` in `MagpieClient` repeats the lists, so that the library needs no HTTP client.
    package static var outbound: TLSConfiguration {
        var tls = makeClientConfiguration()
        tls.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384,
            .rsaPssRsaeSha384, .rsaPkcs1Sha384, .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512,
            .rsaPkcs1Sha512, .ed25519, .rsaPkcs1Sha1,
        ]
        // TLS 1.2 takes a certificate only if this list has the curve of its key.
        tls.curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
        return tls
    }
}

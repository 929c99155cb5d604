private import CCrypto

/// AES-GCM through libcrypto, with a key of 16 or 32 bytes and a nonce of 12.
package enum AESGCM {
    private static let tagBytes = 16

    /// The ciphertext, then the tag, which also covers `context`. A nonce is used once.
    package static func seal(
        _ plaintext: [UInt8], key: [UInt8], nonce: [UInt8], context: [UInt8] = []
    ) -> [UInt8] {
        var tag = [UInt8](repeating: 0, count: tagBytes)
        guard let ciphertext = run(plaintext, key, nonce, context, tag: &tag, isSealing: true)
        else { preconditionFailure("AES-GCM failed") }
        return ciphertext + tag
    }

    /// Nil unless ``seal(_:key:nonce:context:)`` made these bytes with the same arguments.
    package static func open(
        _ sealed: ArraySlice<UInt8>, key: [UInt8], nonce: [UInt8], context: [UInt8] = []
    ) -> [UInt8]? {
        guard sealed.count >= tagBytes else { return nil }
        var tag = Array(sealed.suffix(tagBytes))
        return run(
            Array(sealed.dropLast(tagBytes)), key, nonce, context, tag: &tag, isSealing: false)
    }

    private static func run(
        _ input: [UInt8], _ key: [UInt8], _ nonce: [UInt8], _ associated: [UInt8],
        tag: inout [UInt8], isSealing: Bool
    ) -> [UInt8]? {
        precondition([16, 32].contains(key.count) && nonce.count == 12, "sizes of key and nonce")
        guard let length = Int32(exactly: input.count), let context = EVP_CIPHER_CTX_new() else {
            return nil
        }
        defer { EVP_CIPHER_CTX_free(context) }
        let cipher = key.count == 16 ? EVP_aes_128_gcm() : EVP_aes_256_gcm()
        var (output, count, rest) = (input, Int32(0), tag)
        guard EVP_CipherInit_ex(context, cipher, nil, key, nonce, isSealing ? 1 : 0) == 1,
            EVP_CipherUpdate(context, nil, &count, associated, Int32(associated.count)) == 1,
            EVP_CipherUpdate(context, &output, &count, input, length) == 1,
            isSealing || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, 16, &tag) == 1,
            EVP_CipherFinal_ex(context, &rest, &count) == 1,
            !isSealing || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, 16, &tag) == 1
        else { return nil }
        return output
    }
}

import COpenSSL

/// Decrypts the parts of a PKCS#12 store.
enum PKCS12Cipher {
    /// Nil if the password is wrong, the data is damaged, or libcrypto lacks the cipher.
    static func decrypt(_ data: UnsafePointer<ASN1_OCTET_STRING>?, _ algorithm: UnsafePointer<X509_ALGOR>?, password: String) -> [UInt8]? {
        guard let algorithm else { return nil }
        let encrypted = ASN1Values.bytes(data)
        switch OBJ_obj2nid(algorithm.pointee.algorithm) {
        case NID_pbe_WithSHA1And40BitRC2_CBC: return decryptRC2(encrypted, algorithm, password: password, keyBytes: 5)
        case NID_pbe_WithSHA1And128BitRC2_CBC: return decryptRC2(encrypted, algorithm, password: password, keyBytes: 16)
        default:
            var plain: UnsafeMutablePointer<UInt8>?
            var count: Int32 = 0
            guard PKCS12_pbe_crypt(algorithm, password, -1, encrypted, Int32(encrypted.count), &plain, &count, 0) != nil else { return nil }
            defer { CRYPTO_free(plain, nil, 0) }
            return Array(UnsafeBufferPointer(start: plain, count: Int(count)))
        }
    }

    /// OpenSSL 1 and older releases of `keytool` encrypt certificates with RC2. `PKCS12_pbe_crypt` finds that cipher only in the legacy
    /// provider, a shared library that the static program cannot load.
    private static func decryptRC2(_ encrypted: [UInt8], _ algorithm: UnsafePointer<X509_ALGOR>, password: String, keyBytes: Int32)
        -> [UInt8]?
    {
        let block = Int(RC2_BLOCK)
        guard !encrypted.isEmpty, encrypted.count.isMultiple(of: block),
            let unpacked = ASN1_TYPE_unpack_sequence(PBEPARAM_it(), algorithm.pointee.parameter)
        else { return nil }
        let parameters = unpacked.assumingMemoryBound(to: PBEPARAM.self)
        defer { PBEPARAM_free(parameters) }
        guard let iterations = Int32(exactly: ASN1_INTEGER_get(parameters.pointee.iter)), iterations > 0 else { return nil }
        func derive(_ purpose: Int32, count: Int32) -> [UInt8]? {
            var salt = ASN1Values.bytes(parameters.pointee.salt)
            let saltBytes = Int32(salt.count)
            var derived = [UInt8](repeating: 0, count: Int(count))
            let status = PKCS12_key_gen_utf8(password, -1, &salt, saltBytes, purpose, iterations, count, &derived, EVP_sha1())
            return status == 1 ? derived : nil
        }
        guard let key = derive(PKCS12_KEY_ID, count: keyBytes), var vector = derive(PKCS12_IV_ID, count: RC2_BLOCK) else { return nil }
        var schedule = RC2_KEY()
        RC2_set_key(&schedule, keyBytes, key, keyBytes * 8)
        var plain = [UInt8](repeating: 0, count: encrypted.count)
        RC2_cbc_encrypt(encrypted, &plain, encrypted.count, &schedule, &vector, RC2_DECRYPT)
        guard let padding = plain.last.map({ Int($0) }), (1...block).contains(padding) else { return nil }
        return Array(plain.dropLast(padding))
    }
}

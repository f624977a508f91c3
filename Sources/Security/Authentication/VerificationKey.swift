import COpenSSL

/// A public key that verifies signatures.
///
/// `@unchecked Sendable`: the OpenSSL key is never modified, and OpenSSL's reference counting is thread-safe.
final class VerificationKey: @unchecked Sendable {
    let kind: SignatureAlgorithm.KeyKind
    private let key: OpaquePointer

    /// Shorter RSA keys are no longer considered secure.
    private static let rsaBitsMin: Int32 = 2048

    private init?(_ kind: SignatureAlgorithm.KeyKind, _ key: OpaquePointer?) {
        guard let key else { return nil }
        self.kind = kind
        self.key = key
    }

    deinit { EVP_PKEY_free(key) }

    /// - Returns: nil if the numbers are not a valid key, or the key is too short.
    static func rsa(modulus: [UInt8], exponent: [UInt8]) -> VerificationKey? {
        let numbers = [modulus, exponent].map { (bytes: [UInt8]) in BN_bin2bn(bytes, Int32(bytes.count), nil) }
        defer { for number in numbers { BN_free(number) } }
        let made = withNames(OSSL_PKEY_PARAM_RSA_N, OSSL_PKEY_PARAM_RSA_E) { first, second in
            make("RSA") { parameters in
                OSSL_PARAM_BLD_push_BN(parameters, first, numbers[0]) == 1 && OSSL_PARAM_BLD_push_BN(parameters, second, numbers[1]) == 1
            }
        }
        guard let key = VerificationKey(.rsa, made) else { return nil }
        return EVP_PKEY_get_bits(key.key) >= rsaBitsMin ? key : nil
    }

    /// - Returns: nil if the point is not on the curve.
    static func point(_ x: [UInt8], _ y: [UInt8], on curve: EllipticCurve) -> VerificationKey? {
        // The prefix 4 marks an uncompressed point.
        var point: [UInt8] = [4]
        // Some providers omit leading zeros, or add one for the sign. Kafka reads the coordinates as numbers.
        for coordinate in [x, y] {
            let digits = coordinate.drop { $0 == 0 }
            guard digits.count <= curve.bytes else { return nil }
            point += [UInt8](repeating: 0, count: curve.bytes - digits.count) + digits
        }
        let made = withNames(OSSL_PKEY_PARAM_GROUP_NAME, OSSL_PKEY_PARAM_PUB_KEY) { first, second in
            curve.rawValue.withCString { name in
                point.withUnsafeBytes { point in
                    make("EC") { parameters in
                        OSSL_PARAM_BLD_push_utf8_string(parameters, first, name, 0) == 1
                            && OSSL_PARAM_BLD_push_octet_string(parameters, second, point.baseAddress, point.count) == 1
                    }
                }
            }
        }
        return VerificationKey(.curve(curve), made)
    }

    static func ed25519(_ bytes: [UInt8]) -> VerificationKey? {
        VerificationKey(.ed25519, EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, bytes, bytes.count))
    }

    /// OpenSSL's parameter builder keeps pointers to names and values until it finishes, so they must stay valid for all of `body`.
    private static func withNames(
        _ first: String, _ second: String, _ body: (UnsafePointer<CChar>, UnsafePointer<CChar>) -> OpaquePointer?
    ) -> OpaquePointer? {
        first.withCString { first in second.withCString { second in body(first, second) } }
    }

    /// - Parameter fill: adds the key's parameters to the builder, and returns false if that fails.
    private static func make(_ type: String, _ fill: (OpaquePointer) -> Bool) -> OpaquePointer? {
        guard let builder = OSSL_PARAM_BLD_new() else { return nil }
        defer { OSSL_PARAM_BLD_free(builder) }
        guard fill(builder), let parameters = OSSL_PARAM_BLD_to_param(builder) else { return nil }
        defer { OSSL_PARAM_free(parameters) }
        let context = EVP_PKEY_CTX_new_from_name(nil, type, nil)
        defer { EVP_PKEY_CTX_free(context) }
        var key: OpaquePointer?
        guard EVP_PKEY_fromdata_init(context) == 1, EVP_PKEY_fromdata(context, &key, COpenSSLPublicKey, parameters) == 1 else { return nil }
        return key
    }

    func isSignature(_ signature: [UInt8], of text: [UInt8], _ algorithm: SignatureAlgorithm) -> Bool {
        guard algorithm.keyKind == kind else { return false }
        var signature = signature
        if case .curve(let curve) = kind {
            guard let inOrder = Self.structured(signature, curve) else { return false }
            signature = inOrder
        }
        let context = EVP_MD_CTX_new()
        defer { EVP_MD_CTX_free(context) }
        var parameters: OpaquePointer?
        guard EVP_DigestVerifyInit(context, &parameters, algorithm.digest, nil, key) == 1 else { return false }
        if algorithm.isPadded {
            guard EVP_PKEY_CTX_set_rsa_padding(parameters, RSA_PKCS1_PSS_PADDING) == 1,
                EVP_PKEY_CTX_set_rsa_pss_saltlen(parameters, RSA_PSS_SALTLEN_DIGEST) == 1
            else { return false }
        }
        return EVP_DigestVerify(context, signature, signature.count, text, text.count) == 1
    }

    /// Converts an ECDSA signature from the JWT form (two concatenated numbers) to the DER form that OpenSSL expects.
    private static func structured(_ signature: [UInt8], _ curve: EllipticCurve) -> [UInt8]? {
        guard signature.count == 2 * curve.bytes, let pair = ECDSA_SIG_new() else { return nil }
        defer { ECDSA_SIG_free(pair) }
        let halves = [signature[..<curve.bytes], signature[curve.bytes...]].map { half in BN_bin2bn(Array(half), Int32(half.count), nil) }
        // The pair owns both from here on.
        guard ECDSA_SIG_set0(pair, halves[0], halves[1]) == 1 else { return nil }
        var bytes: UnsafeMutablePointer<UInt8>?
        let count = i2d_ECDSA_SIG(pair, &bytes)
        guard count > 0, let bytes else { return nil }
        defer { CRYPTO_free(bytes, nil, 0) }
        return Array(UnsafeBufferPointer(start: bytes, count: Int(count)))
    }
}

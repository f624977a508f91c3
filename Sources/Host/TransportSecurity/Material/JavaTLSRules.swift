import CBoringSSLBinding
import NIOSSL

/// Creates every TLS context, with the rules of Java where BoringSSL's defaults differ. Kafka's users bring files that rely on them.
enum JavaTLSRules {
    /// BoringSSL's defaults, with P-521 and Ed25519.
    private static let signatures: [SignatureAlgorithm] = [
        .ecdsaSecp256R1Sha256, .rsaPssRsaeSha256, .rsaPkcs1Sha256, .ecdsaSecp384R1Sha384, .rsaPssRsaeSha384, .rsaPkcs1Sha384,
        .ecdsaSecp521R1Sha512, .rsaPssRsaeSha512, .rsaPkcs1Sha512, .ed25519, .rsaPkcs1Sha1,
    ]
    /// NIOSSL's defaults, with P-521. In TLS 1.2, the list must include the curve of the peer's key.
    private static let curves: [NIOTLSCurve] = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
    /// Java rejects a handshake message of more than 32 KiB.
    private static let authorityNameBytesMax = 30_000

    /// Without suites and a verifier, this uses only NIOSSL's API, as the library must: its users choose their own version of NIOSSL.
    /// - Parameters:
    ///   - tls13Suites: in order of preference; empty for all.
    ///   - verifier: replaces BoringSSL's. NIOSSL's own callback for that always sends the alert certificate_unknown.
    static func context(_ configuration: TLSConfiguration, tls13Suites: [TLS13Suite] = [], verifier: ChainVerifier? = nil) throws
        -> NIOSSLContext
    {
        var configuration = configuration
        configuration.verifySignatureAlgorithms = signatures
        configuration.curves = curves
        let context = try NIOSSLContext(configuration: configuration)
        if !tls13Suites.isEmpty {
            guard martlet_tls_set_tls13_suites(try native(context), tls13Suites.map(\.identifier), tls13Suites.count) else {
                throw TLSProblem("the TLS 1.3 cipher suites cannot be set")
            }
        }
        if let verifier { try install(verifier, in: native(context)) }
        return context
    }

    /// The `SSL_CTX`, which NIOSSL does not expose.
    private static func native(_ context: NIOSSLContext) throws(TLSProblem) -> UnsafeMutableRawPointer {
        guard let native = Swift.Mirror(reflecting: context).descendant("sslContext") as? OpaquePointer else {
            throw TLSProblem("this version of swift-nio-ssl is not supported: its NIOSSLContext has no sslContext")
        }
        return UnsafeMutableRawPointer(native)
    }

    private static func install(_ verifier: ChainVerifier, in context: UnsafeMutableRawPointer) throws(TLSProblem) {
        let verify: martlet_tls_verify = { owner, certificates, count, isClient in
            let chain = (0..<count).map { Array(UnsafeBufferPointer(start: certificates[$0].bytes, count: certificates[$0].count)) }
            let verifier = Unmanaged<ChainVerifier>.fromOpaque(owner).takeUnretainedValue()
            return verifier.verify(chain, of: isClient ? .client : .server(host: nil))?.alert ?? 0
        }
        let owner = Unmanaged.passRetained(verifier)
        guard martlet_tls_set_verifier(context, owner.toOpaque(), verify, { Unmanaged<ChainVerifier>.fromOpaque($0).release() }) else {
            owner.release()
            throw TLSProblem("the certificate verifier cannot be set")
        }
        // A resumed session skips the verifier, so its path would be unknown when a later list revokes a part of it.
        if verifier.revocations != nil { martlet_tls_disable_resumption(context) }
    }

    /// Whether the names of these CAs fit into a certificate request. A client with several keys chooses one by them.
    static func canAdvertise(_ authorities: [CertificateDetails]) -> Bool {
        // In DER, a name and each of its attributes take some bytes more than in text.
        let sizes = authorities.map { 6 + $0.subject.utf8.count + 16 * $0.subject.split(separator: ",").count }
        return sizes.reduce(0, +) <= authorityNameBytesMax
    }
}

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
    /// As in Java's `jdk.certpath.disabledAlgorithms`.
    private static let rsaBitsMin: Int32 = 1024
    /// Java rejects a handshake message of more than 32 KiB.
    private static let authorityNameBytesMax = 30_000

    /// Applies only the rules for which NIOSSL has an API. The library's users choose their own version of it, so they get no others.
    static func portableContext(_ configuration: TLSConfiguration) throws -> NIOSSLContext {
        var configuration = configuration
        configuration.verifySignatureAlgorithms = signatures
        configuration.curves = curves
        return try NIOSSLContext(configuration: configuration)
    }

    /// Needs the version of NIOSSL that the program is built with.
    /// - Parameters:
    ///   - tls13Suites: in order of preference; empty for all.
    ///   - isStrict: whether Java's checks also apply to a chain that ends in a trusted root. Releases up to 0.6.0 accept such a chain
    ///     without them, and an upgrade must not cut off mirrors, commands, or a cluster that runs on such chains.
    static func context(_ configuration: TLSConfiguration, tls13Suites: [TLS13Suite] = [], isStrict: Bool = false) throws -> NIOSSLContext {
        let context = try portableContext(configuration)
        // NIOSSL cannot choose TLS 1.3 suites, and its verification callback loses the alerts that tell a peer why it was rejected.
        guard let native = Swift.Mirror(reflecting: context).descendant("sslContext") as? OpaquePointer else {
            throw TLSProblem("this version of swift-nio-ssl is not supported: its NIOSSLContext has no sslContext")
        }
        if isStrict {
            setChainVerifier(native, { verification, _ in JavaTLSRules.verifyChain(verification, isStrict: true) ? 1 : 0 }, nil)
        } else {
            setChainVerifier(native, { verification, _ in JavaTLSRules.verifyChain(verification, isStrict: false) ? 1 : 0 }, nil)
        }
        let identifiers = tls13Suites.map(\.identifier)
        guard setTLS13Suites(native, identifiers, nil, identifiers.count) == 1 else {
            throw TLSProblem("the TLS 1.3 cipher suites cannot be set")
        }
        return context
    }

    /// Whether a server's own CAs accept its certificate only without Java's checks. Kafka cannot work with such files, but 0.6.0 could.
    static func failsOnlyStrictChecks(_ configuration: TLSConfiguration) throws -> Bool {
        var server = configuration
        server.certificateVerification = .none
        var client = configuration
        client.certificateVerification = .noHostnameVerification
        func isAccepted(isStrict: Bool) throws -> Bool {
            let ends = (client: try context(client, isStrict: isStrict), server: try portableContext(server))
            guard case .success = Result(catching: { try MemoryHandshake.run(client: ends.client, server: ends.server) }) else {
                return false
            }
            return true
        }
        return try !isAccepted(isStrict: true) && isAccepted(isStrict: false)
    }

    /// Whether the names of these CAs fit into a certificate request. A client with several keys chooses one by them.
    static func canAdvertise(_ authorities: [CertificateDetails]) -> Bool {
        // In DER, a name and each of its attributes take some bytes more than in text.
        let sizes = authorities.map { 6 + $0.subject.utf8.count + 16 * $0.subject.split(separator: ",").count }
        return sizes.reduce(0, +) <= authorityNameBytesMax
    }

    /// Every trusted certificate is a trust anchor, whether it is a root, an intermediate CA or the peer's own. The chain still
    /// continues through the trusted issuers of an anchor, so their expiry and constraints apply.
    /// - Parameter verification: an `X509_STORE_CTX`.
    private static func verifyChain(_ verification: OpaquePointer, isStrict: Bool) -> Bool {
        setVerificationFlags(verification, BoringSSLConstant.partialChain)
        guard let anchors = newStack() else { return false }
        defer { freeStack(anchors) }
        let found = AnchorSearch(verification: verification).run()
        for anchor in found.anchors {
            guard pushElement(anchors, anchor) > 0 else { return false }
        }
        // Without an anchor, BoringSSL searches the store and reports why the chain is not trusted.
        if stackCount(anchors) > 0 { setTrustedStack(verification, anchors) }
        guard verifyCertificate(verification) == 1, let chain = verifiedChain(verification) else { return false }
        let endsInRoot = extensionFlags(stackElement(chain, stackCount(chain) - 1)) & BoringSSLConstant.selfSigned != 0
        if !isStrict, endsInRoot, !found.needsLaterCandidate { return true }
        // BoringSSL does not check the key usage of a pinned certificate. Java and 0.6.0 accept a self-signed one in either role.
        let own = stackElement(chain, 0)
        let isSelfSigned = extensionFlags(own) & BoringSSLConstant.selfSigned != 0
        let isOfClient = isServer(attachment(verification, connectionIndex())) == 1
        guard isSelfSigned || hasPurpose(own, isOfClient ? BoringSSLConstant.client : BoringSSLConstant.server, 0) == 1 else {
            setVerificationError(verification, BoringSSLConstant.invalidPurpose)
            return false
        }
        for index in 0..<stackCount(chain) {
            let certificate = stackElement(chain, index)
            // BoringSSL does not check that an anchor is a CA. The owner of a pinned certificate could otherwise issue any name.
            guard index == 0 || isAuthority(certificate) == 1 else {
                setVerificationError(verification, BoringSSLConstant.invalidAuthority)
                return false
            }
            guard let key = publicKey(certificate), keyType(key) != BoringSSLConstant.rsa || keyBits(key) >= rsaBitsMin else {
                setVerificationError(verification, BoringSSLConstant.certificateRejected)
                return false
            }
        }
        return true
    }
}

/// Selects among trusted certificates that have one subject, as pinned certificates or the two CAs of a rotation often do. Unless a key
/// identifier tells them apart, BoringSSL tries only the first. Java tries all.
private struct AnchorSearch {
    struct Found {
        var anchors: [OpaquePointer] = []
        /// Whether an issuer is not the first of its subject. 0.6.0 rejects such a chain.
        var needsLaterCandidate = false
    }

    /// These limit the work that a peer can cause. A chain that needs more is left to BoringSSL's own search.
    private static let presentedMax = 16
    private static let signatureChecksMax = 64

    /// An `X509_STORE_CTX`.
    let verification: OpaquePointer

    /// The peer's own certificate if it is pinned, then the trusted certificates that signed its chain, and their trusted issuers.
    func run() -> Found {
        var chain = elements(of: presentedChain(verification))
        guard let own = chain.first, chain.count <= Self.presentedMax else { return Found() }
        // A failed signature check leaves an error, which would be reported as the cause of a failed handshake.
        defer { clearErrors() }
        var found = Found(anchors: trusted(named: subjectName(own)).filter { compareCertificates($0, own) == 0 })
        var checks = 0
        while !chain.isEmpty {
            let certificate = chain.removeFirst()
            guard extensionFlags(certificate) & BoringSSLConstant.selfSigned == 0 else { continue }
            let candidates = trusted(named: issuerName(certificate)).filter { issuerProblem($0, certificate) == 0 }
            checks += candidates.count
            guard checks <= Self.signatureChecksMax else { return Found() }
            let signers = candidates.filter { issuer in
                // Only the first candidate may be no CA: 0.6.0 accepts it, and `verifyChain` decides whether that still applies.
                guard issuer == candidates.first || isAuthority(issuer) == 1 else { return false }
                guard !found.anchors.contains(issuer), let key = publicKey(issuer) else { return false }
                return verifySignature(certificate, key) == 1
            }
            // A CA that was renewed with its old key has several certificates.
            let preferred = signers.filter { isCurrent($0) } + signers.filter { !isCurrent($0) }
            if let best = preferred.first, best != candidates.first { found.needsLaterCandidate = true }
            found.anchors += preferred
            // BoringSSL takes the first match and never goes back, so the issuers of trusted certificates must precede those of others.
            chain.insert(contentsOf: preferred, at: 0)
        }
        return found
    }

    /// The store keeps these certificates alive.
    private func trusted(named name: OpaquePointer) -> [OpaquePointer] {
        guard let stack = trustedCertificates(verification, name) else { return [] }
        let certificates = elements(of: stack)
        for certificate in certificates { releaseCertificate(certificate) }
        freeStack(stack)
        return certificates
    }

    private func elements(of stack: OpaquePointer?) -> [OpaquePointer] {
        guard let stack else { return [] }
        return (0..<stackCount(stack)).map { stackElement(stack, $0) }
    }

    private func isCurrent(_ certificate: OpaquePointer) -> Bool {
        compareWithNow(validityStart(certificate)) < 0 && compareWithNow(validityEnd(certificate)) > 0
    }
}

// MARK: - BoringSSL

// swift-nio-ssl does not export its C module, whose names would also clash with those of COpenSSL. These functions pass only pointers and
// integers, for which Swift's calling convention is that of C. They are weak, so the library also links with a version that lacks them.

private enum BoringSSLConstant {
    /// `X509_V_FLAG_PARTIAL_CHAIN`
    static let partialChain: UInt = 0x80000
    /// `X509_V_ERR_INVALID_CA`
    static let invalidAuthority: Int32 = 24
    /// `X509_V_ERR_CERT_REJECTED`
    static let certificateRejected: Int32 = 28
    /// `X509_V_ERR_INVALID_PURPOSE`
    static let invalidPurpose: Int32 = 26
    /// `X509_PURPOSE_SSL_CLIENT`
    static let client: Int32 = 1
    /// `X509_PURPOSE_SSL_SERVER`
    static let server: Int32 = 2
    /// `EXFLAG_SS`
    static let selfSigned: UInt32 = 0x2000
    /// `EVP_PKEY_RSA`
    static let rsa: Int32 = 6
}

@_weakLinked @_silgen_name("CNIOBoringSSL_SSL_CTX_set1_tls13_ciphers")
private func setTLS13Suites(_ context: OpaquePointer, _ identifiers: UnsafePointer<UInt16>, _ flags: OpaquePointer?, _ count: Int) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_SSL_CTX_set_cert_verify_callback")
private func setChainVerifier(
    _ context: OpaquePointer, _ verify: @escaping @convention(c) (OpaquePointer, OpaquePointer?) -> Int32, _ argument: OpaquePointer?)

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_set_flags")
private func setVerificationFlags(_ verification: OpaquePointer, _ flags: UInt)

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_set_error")
private func setVerificationError(_ verification: OpaquePointer, _ error: Int32)

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_verify_cert")
private func verifyCertificate(_ verification: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_get0_chain")
private func verifiedChain(_ verification: OpaquePointer) -> OpaquePointer?

@_weakLinked @_silgen_name("CNIOBoringSSL_OPENSSL_sk_num")
private func stackCount(_ stack: OpaquePointer) -> Int

@_weakLinked @_silgen_name("CNIOBoringSSL_OPENSSL_sk_value")
private func stackElement(_ stack: OpaquePointer, _ index: Int) -> OpaquePointer

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_check_ca")
private func isAuthority(_ certificate: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_get0_pubkey")
private func publicKey(_ certificate: OpaquePointer) -> OpaquePointer?

@_weakLinked @_silgen_name("CNIOBoringSSL_EVP_PKEY_id")
private func keyType(_ key: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_EVP_PKEY_bits")
private func keyBits(_ key: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_get_extension_flags")
private func extensionFlags(_ certificate: OpaquePointer) -> UInt32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_check_purpose")
private func hasPurpose(_ certificate: OpaquePointer, _ purpose: Int32, _ asAuthority: Int32) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_SSL_get_ex_data_X509_STORE_CTX_idx")
private func connectionIndex() -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_get_ex_data")
private func attachment(_ verification: OpaquePointer, _ index: Int32) -> OpaquePointer

@_weakLinked @_silgen_name("CNIOBoringSSL_SSL_is_server")
private func isServer(_ connection: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_get0_untrusted")
private func presentedChain(_ verification: OpaquePointer) -> OpaquePointer?

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_get1_certs")
private func trustedCertificates(_ verification: OpaquePointer, _ subject: OpaquePointer) -> OpaquePointer?

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_STORE_CTX_set0_trusted_stack")
private func setTrustedStack(_ verification: OpaquePointer, _ stack: OpaquePointer)

@_weakLinked @_silgen_name("CNIOBoringSSL_OPENSSL_sk_new_null")
private func newStack() -> OpaquePointer?

@_weakLinked @_silgen_name("CNIOBoringSSL_OPENSSL_sk_push")
private func pushElement(_ stack: OpaquePointer, _ element: OpaquePointer) -> Int

@_weakLinked @_silgen_name("CNIOBoringSSL_OPENSSL_sk_free")
private func freeStack(_ stack: OpaquePointer)

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_free")
private func releaseCertificate(_ certificate: OpaquePointer)

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_cmp")
private func compareCertificates(_ first: OpaquePointer, _ second: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_check_issued")
private func issuerProblem(_ issuer: OpaquePointer, _ certificate: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_verify")
private func verifySignature(_ certificate: OpaquePointer, _ key: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_get_subject_name")
private func subjectName(_ certificate: OpaquePointer) -> OpaquePointer

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_get_issuer_name")
private func issuerName(_ certificate: OpaquePointer) -> OpaquePointer

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_get0_notBefore")
private func validityStart(_ certificate: OpaquePointer) -> OpaquePointer

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_get0_notAfter")
private func validityEnd(_ certificate: OpaquePointer) -> OpaquePointer

@_weakLinked @_silgen_name("CNIOBoringSSL_X509_cmp_current_time")
private func compareWithNow(_ time: OpaquePointer) -> Int32

@_weakLinked @_silgen_name("CNIOBoringSSL_ERR_clear_error")
private func clearErrors()

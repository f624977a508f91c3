import Environment
import Glibc
import NIOSSL
import TextCoding

/// A TLS context, and the verifier that explains its verdicts. There is none if it requests no certificates.
struct SecureContext: Sendable {
    let native: NIOSSLContext
    let verifier: ChainVerifier?

    /// Tells the revocation lists which certificate another node has just presented.
    func note(_ certificate: NIOSSLCertificate, of node: NodeID, isDialled: Bool) {
        guard let revocations = verifier?.revocations, let path = verifier?.path(of: certificate) else { return }
        revocations.note(path, of: node, isDialled: isDialled)
    }
}

/// The parsed contents of ``TLSFiles``.
struct TLSMaterial: Sendable {
    /// The node's own certificate first.
    private let chain: [NIOSSLCertificate]
    private let key: NIOSSLPrivateKey
    let authorities: [NIOSSLCertificate]
    let chainDetails: [CertificateDetails]
    let authorityDetails: [CertificateDetails]
    let trusted: TrustStore
    let pathEnd: PathEnd
    private let files: TLSFiles

    /// Reads the files; blocks on the disk.
    init(_ files: TLSFiles) throws(TLSProblem) {
        self.files = files
        (chain, key) = try Self.identity(files)
        authorities =
            if let path = files.authorities { try Self.authorities(path, password: files.authoritiesPassword, texts: files.texts) } else {
                []
            }
        chainDetails = try Self.details(chain, files.certificate)
        authorityDetails = try Self.details(authorities, files.authorities ?? "")
        do {
            trusted = try TrustStore(authorities)
            pathEnd = PathEnd(try TrustStore(chain).all, trusted: trusted)
        } catch {
            throw TLSProblem("a certificate in \(files.paths.joined(separator: " or ")) cannot be decoded")
        }
    }

    /// The node's own certificate and its issuers; nil if the CAs do not accept it.
    var ownPath: [DecodedCertificate]? {
        let verifier = ChainVerifier(trusted)
        return verifier.verify(chain, of: .server(host: nil)) == nil ? verifier.path(of: chain[0]) : nil
    }

    /// For the log.
    var summary: String {
        let until = chainDetails[0].notAfter.day
        return "\(chainDetails[0].subject), valid until \(until), issued by \(chainDetails[0].issuer)"
            + (authorities.isEmpty ? "" : ", with \(authorities.count) CA certificate\(authorities.count == 1 ? "" : "s")")
    }

    /// A context for either side of a connection.
    func context(_ policy: TLSPolicy, revocations: Revocations? = nil) throws(TLSProblem) -> SecureContext {
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) }, privateKey: .privateKey(key))
        policy.apply(to: &configuration)
        // Do not wait long for the peer's close_notify.
        configuration.shutdownTimeout = .seconds(1)
        if policy.peerCertificate != .none {
            guard !authorities.isEmpty else {
                throw TLSProblem("peer certificates are requested, but no CA is configured to verify them: set tls.ca")
            }
            configuration.trustRoots = .certificates(authorities)
            configuration.sendCANameList = JavaTLSRules.canAdvertise(authorityDetails)
            configuration.certificateVerification = policy.peerCertificate == .required ? .noHostnameVerification : .optionalVerification
        }
        do {
            let verifier = policy.peerCertificate == .none ? nil : ChainVerifier(trusted, revocations: revocations)
            let native = try JavaTLSRules.context(configuration, tls13Suites: policy.tls13Suites, verifier: verifier)
            return SecureContext(native: native, verifier: verifier)
        } catch NIOSSLError.failedToLoadPrivateKey {
            throw TLSProblem("\(files.key) is not the key of the certificate in \(files.certificate)")
        } catch {
            throw TLSProblem("\(files.certificate) and \(files.key) cannot be used: \(error)")
        }
    }

    // MARK: Reading

    /// The node's own certificate with its issuers, and its key. A store holds both.
    /// - Parameter texts: PEM texts and stores by name. A name that is in it stands for those bytes, not for a file.
    static func identity(
        _ files: TLSFiles, texts: [String: [UInt8]] = [:]
    ) throws(TLSProblem) -> (chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) {
        let path = files.certificate
        let texts = texts.merging(files.texts) { given, _ in given }
        let bytes = try read(files.certificate, texts)
        if JavaKeyStore.isOne(bytes) {
            let store = try JavaKeyStore(bytes, path: path, password: files.storePassword, setting: PKCS12Store.Password().setting)
            return try identity(store.bestIdentity(keyPassword: files.keyPassword), path)
        }
        guard PKCS12Store.isOne(bytes) else { return (try certificates(inPEM: bytes, path), try key(files, texts)) }
        let password = PKCS12Store.Password(text: files.storePassword ?? files.keyPassword)
        return try identity(PKCS12Store(bytes, path: path, password: password).identity(keyPassword: files.keyPassword), path)
    }

    private static func identity(
        _ identity: PKCS12Store.Identity, _ path: String
    ) throws(TLSProblem) -> (chain: [NIOSSLCertificate], key: NIOSSLPrivateKey) {
        let chain = try certificates(inDER: identity.chain, path)
        do {
            return (chain, try NIOSSLPrivateKey(bytes: identity.key, format: .der))
        } catch {
            throw TLSProblem("the key in \(path) cannot be used for TLS: create an RSA or EC key (keytool -genkeypair -keyalg RSA)")
        }
    }

    /// The trusted CAs in a PEM file or a store.
    static func authorities(_ path: String, password: String?, texts: [String: [UInt8]] = [:]) throws(TLSProblem) -> [NIOSSLCertificate] {
        let bytes = try read(path, texts)
        if JavaKeyStore.isOne(bytes) {
            let setting = PKCS12Store.Password(isOfTrustStore: true).setting
            let store = try JavaKeyStore(bytes, path: path, password: password, setting: setting)
            return try certificates(inPEM: store.authorities(), path)
        }
        guard PKCS12Store.isOne(bytes) else { return try certificates(inPEM: bytes, path) }
        let store = try PKCS12Store(bytes, path: path, password: PKCS12Store.Password(text: password, isOfTrustStore: true))
        return try certificates(inDER: store.trusted, path)
    }

    private static func certificates(inDER encoded: [[UInt8]], _ path: String) throws(TLSProblem) -> [NIOSSLCertificate] {
        guard !encoded.isEmpty else { throw TLSProblem("\(path) holds no trusted certificate: add one with keytool -importcert") }
        do {
            return try encoded.map { try NIOSSLCertificate(bytes: $0, format: .der) }
        } catch {
            throw TLSProblem("a certificate in \(path) cannot be read")
        }
    }

    private static func certificates(inPEM bytes: [UInt8], _ path: String) throws(TLSProblem) -> [NIOSSLCertificate] {
        // The magic number of JCEKS.
        if bytes.starts(with: [0xCE, 0xCE, 0xCE, 0xCE]) {
            throw TLSProblem(
                "\(path) is a JCEKS store, which only Java reads; convert it to PKCS#12, and use the result in its place: "
                    + "keytool -importkeystore -srckeystore \(path) -destkeystore store.p12 -deststoretype PKCS12")
        }
        do {
            let found = try NIOSSLCertificate.fromPEMBytes(PEMText.plain(bytes))
            if !found.isEmpty { return found }
        } catch {}  // Reported below: the library's error adds no detail.
        throw TLSProblem("\(path) holds no certificate in PEM format (-----BEGIN CERTIFICATE-----)\(advice(path, bytes, "x509"))")
    }

    private static func details(_ certificates: [NIOSSLCertificate], _ path: String) throws(TLSProblem) -> [CertificateDetails] {
        var details: [CertificateDetails] = []
        for certificate in certificates {
            guard let found = CertificateDetails(certificate) else { throw TLSProblem("a certificate in \(path) cannot be read") }
            details.append(found)
        }
        return details
    }

    private static func key(_ files: TLSFiles, _ texts: [String: [UInt8]]) throws(TLSProblem) -> NIOSSLPrivateKey {
        let bytes = try read(files.key, texts)
        do {
            // Always pass a callback. Without one, the library prompts for a password on the terminal.
            return try NIOSSLPrivateKey(bytes: PEMText.plain(bytes), format: .pem) { $0(Array((files.keyPassword ?? "").utf8)) }
        } catch {
            let isEncrypted = String(decoding: PEMText.plain(bytes), as: UTF8.self).contains("ENCRYPTED")
            if isEncrypted {
                throw TLSProblem(
                    "the key in \(files.key) is encrypted, and "
                        + (files.keyPassword == nil ? "no password is given: set ssl.key.password" : "ssl.key.password does not decrypt it")
                )
            }
            let elsewhere = files.key == files.certificate ? ": specify the key file in tls.key" : advice(files.key, bytes, "pkey")
            throw TLSProblem("\(files.key) holds no private key in PEM format (-----BEGIN PRIVATE KEY-----)\(elsewhere)")
        }
    }

    private static func advice(_ path: String, _ bytes: [UInt8], _ tool: String) -> String {
        if PKCS12Store.isOne(bytes) || JavaKeyStore.isOne(bytes) {
            return "; it is a key store: name it in tls.certificate or ssl.keystore.location"
        }
        let isNamedAsStore = [".p12", ".pfx", ".jks", ".keystore", ".truststore"].contains { path.lowercased().hasSuffix($0) }
        if isNamedAsStore { return "; nor is it a JKS or PKCS#12 store" }
        // Windows exports certificates as DER by default. These bytes begin a DER sequence.
        if bytes.starts(with: [0x30, 0x82]) {
            return "; it is in DER format: convert it with: openssl \(tool) -inform der -in \(path) -out node.pem"
        }
        do { _ = try WrittenText.decode(bytes) } catch { return "; \(error)" }
        return ""
    }

    /// More than any certificate file has.
    private static let bytesMax = 16 << 20

    static func read(_ path: String, _ texts: [String: [UInt8]]) throws(TLSProblem) -> [UInt8] {
        if let bytes = texts[path] { return bytes }
        guard let file = fopen(path, "re") else { throw TLSProblem("\(path) cannot be read: \(String(cString: strerror(errno)))") }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 65536)
        while true {
            let count = fread(&part, 1, part.count, file)
            bytes += part[..<count]
            if count < part.count { break }
            guard bytes.count < bytesMax else { throw TLSProblem("\(path) is too large for a certificate file") }
        }
        guard ferror(file) == 0 else { throw TLSProblem("\(path) cannot be read: \(String(cString: strerror(errno)))") }
        return bytes
    }
}

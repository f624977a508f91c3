import Environment
public import NIOCore
import NIOSSL

/// Client-side TLS: the trusted CAs and the client certificate. One value serves all connections of a program.
public struct TLSDialler: Sendable {
    private let context: NIOSSLContext
    /// Nil if any certificate is accepted.
    private let verifier: ChainVerifier?
    /// NIOSSL's own check is never used: it accepts a certificate for an IP address under any name that resolves to that address.
    private let checksHostName: Bool
    let configuration: TLSConfiguration

    /// Reads the files; blocks on the disk.
    ///
    /// - Parameters:
    ///   - authorities: the CAs that are trusted, a PEM file; nil: those of the system.
    ///   - certificate: the client certificate, a PEM file; nil: none.
    ///   - key: the certificate's private key; nil: in the same file.
    public init(authorities: String?, certificate: String? = nil, key: String? = nil) throws(TLSProblem) {
        let identity = certificate.map { TLSFiles(certificate: $0, key: key ?? $0) }
        try self.init(authorities: authorities, password: nil, identity: identity, texts: [:], policy: nil, checksHostName: true)
    }

    /// - Parameter password: that of `authorities`, if it is a PKCS#12 store.
    package init(authorities: String?, password: String?, certificate: String? = nil, key: String? = nil) throws(TLSProblem) {
        let identity = certificate.map { TLSFiles(certificate: $0, key: key ?? $0) }
        try self.init(authorities: authorities, password: password, identity: identity, texts: [:], policy: nil, checksHostName: true)
    }

    /// - Parameters:
    ///   - identity: the client certificate and its key; nil: none.
    ///   - texts: PEM texts and stores by name. A name that is in it stands for those bytes, not for a file.
    ///   - policy: the TLS versions and cipher suites; nil: the library's.
    ///   - checksHostName: if false, the server's certificate must still be issued by a trusted CA.
    ///   - protocols: the application protocols to offer (ALPN).
    package init(
        authorities: String?, password: String?, identity: TLSFiles?, texts: [String: [UInt8]], policy: TLSPolicy?, checksHostName: Bool,
        protocols: [String] = []
    ) throws(TLSProblem) {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.shutdownTimeout = .seconds(1)
        configuration.applicationProtocols = protocols
        if let authorities {
            configuration.trustRoots = .certificates(try TLSMaterial.authorities(authorities, password: password, texts: texts))
        }
        if let identity { try Self.show(identity, texts: texts, by: &configuration) }
        policy?.apply(to: &configuration)
        do {
            try self.init(configuration, checksHostName: checksHostName, tls13Suites: policy?.tls13Suites ?? [])
        } catch {
            if let identity, (error as? NIOSSLError) == .failedToLoadPrivateKey {
                throw TLSProblem("\(identity.key) is not the key of the certificate in \(identity.certificate)")
            }
            throw TLSProblem("\(identity?.certificate ?? authorities ?? "the system trust store") cannot be used: \(error)")
        }
    }

    /// A client without a certificate.
    init(trusting authorities: [NIOSSLCertificate]) throws {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.shutdownTimeout = .seconds(1)
        configuration.trustRoots = .certificates(authorities)
        try self.init(configuration)
    }

    /// A client without a certificate.
    /// - Parameter bundle: a PEM file or a hashed directory with the trusted CAs, as in `AWS_CA_BUNDLE`; nil: those of the system.
    package init(bundle: String?) throws(TLSProblem) {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.shutdownTimeout = .seconds(1)
        if let bundle { configuration.trustRoots = .file(bundle) }
        do {
            try self.init(configuration)
        } catch {
            throw TLSProblem("\(bundle ?? "the system trust store") cannot be used: \(error)")
        }
    }

    private init(_ configuration: TLSConfiguration, checksHostName: Bool = true, tls13Suites: [TLS13Suite] = []) throws {
        self.configuration = configuration
        self.checksHostName = checksHostName
        verifier = try ChainVerifier.make(for: configuration)
        // The verifier has the trusted CAs, and checks the name.
        var reduced = configuration
        reduced.trustRoots = .certificates([])
        reduced.additionalTrustRoots = []
        if verifier != nil { reduced.certificateVerification = .noHostnameVerification }
        context = try JavaTLSRules.context(reduced, tls13Suites: tls13Suites)
    }

    private static func show(_ files: TLSFiles, texts: [String: [UInt8]] = [:], by configuration: inout TLSConfiguration) throws(TLSProblem)
    {
        let (chain, key) = try TLSMaterial.identity(files, texts: texts)
        configuration.certificateChain = chain.map { .certificate($0) }
        configuration.privateKey = .privateKey(key)
    }

    /// A dialler that trusts the system's CAs too. It always checks host names, because those CAs issue certificates to anybody.
    package func addingSystemAuthorities() throws -> TLSDialler {
        var configuration = configuration
        if case .certificates(let own)? = configuration.trustRoots { configuration.additionalTrustRoots = [.certificates(own)] }
        configuration.trustRoots = .default
        configuration.certificateVerification = .fullVerification
        return try TLSDialler(configuration)
    }

    /// Accepts any server certificate. Use it only to check that a server is reachable, and never to send sensitive data.
    /// - Parameter files: the client certificate and key; nil: none.
    public static func trustingAnybody(as files: TLSFiles? = nil) throws(TLSProblem) -> TLSDialler {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateVerification = .none
        configuration.shutdownTimeout = .seconds(1)
        if let files { try show(files, by: &configuration) }
        do {
            return try TLSDialler(configuration, checksHostName: false)
        } catch {
            throw TLSProblem("TLS cannot be set up: \(error)")
        }
    }

    /// Adds TLS to an outgoing channel. Call it on the channel's loop, before adding the application's handlers.
    ///
    /// - Parameters:
    ///   - secured: called after the handshake, with the server's certificate.
    ///   - failed: called at most once, if the handshake fails. The channel closes then.
    public func secure(
        _ channel: any Channel, host: String, secured: @escaping (CertificateDetails?) -> Void, failed: @escaping (TLSRefusal) -> Void
    ) throws {
        let (handler, watch) = try handlers(for: host, secured: secured, failed: failed)
        try channel.pipeline.syncOperations.addHandlers([handler, watch])
    }

    /// Puts TLS beneath the handlers of a connected channel that has sent no request yet. Call it on the channel's loop.
    /// - Returns: the end of the handshake. It fails with a ``TLSRefusal`` or `ChannelError.connectTimeout`, and the channel closes then.
    package func secureHTTP(_ channel: any Channel, host: String, timeout: TimeAmount) -> EventLoopFuture<Void> {
        // The first result counts.
        let result = channel.eventLoop.makePromise(of: Void.self)
        let timer = channel.eventLoop.scheduleTask(in: timeout) { result.fail(ChannelError.connectTimeout(timeout)) }
        channel.closeFuture.whenComplete { _ in result.fail(TLSRefusal.leftEarly) }
        do {
            let (handler, watch) = try handlers(for: host, secured: { _ in result.succeed() }, failed: { result.fail($0) })
            watch.reportsUncleanShutdown = true
            // The TLS handler starts its handshake when it is added.
            try channel.pipeline.syncOperations.addHandler(watch, position: .first)
            try channel.pipeline.syncOperations.addHandler(handler, position: .first)
        } catch {
            result.fail(error)
        }
        result.futureResult.whenFailure { _ in channel.close(promise: nil) }
        return result.futureResult.always { _ in timer.cancel() }
    }

    private func handlers(
        for host: String, secured: @escaping (CertificateDetails?) -> Void, failed: @escaping (TLSRefusal) -> Void
    ) throws -> (NIOSSLClientHandler, HandshakeWatch) {
        let handler = try handler(for: host)
        let watch = HandshakeWatch(handler, verifier: verifier, secured: secured) { error, peer in
            failed(TLSRefusal(error, dialled: host, peer))
        }
        return (handler, watch)
    }

    /// Tries a handshake with a server, and closes the channel. Call it on the loop of a connected channel.
    package func probe(_ host: String, on channel: any Channel) throws -> EventLoopFuture<ProbeOutcome> {
        HandshakeProbe.run(try handler(for: host), verifier: verifier, on: channel, host: host)
    }

    private func handler(for host: String) throws -> NIOSSLClientHandler {
        // SNI allows only host names (RFC 6066, section 3). An IP address is still checked against the certificate.
        let name = CertificateDetails.parsed(address: host) == nil ? host : nil
        guard let verifier else { return try NIOSSLClientHandler(context: context, serverHostname: name) }
        let role = ChainVerifier.Role.server(host: checksHostName ? host : nil)
        // Like a Java client, this rejects a server with the alert certificate_unknown, before it presents its own certificate.
        let verify: NIOSSLCustomVerificationCallback = { chain, verdict in
            verdict.succeed(verifier.verify(chain, of: role) == nil ? .certificateVerified : .failed)
        }
        return try NIOSSLClientHandler(context: context, serverHostname: name, customVerificationCallback: verify)
    }
}

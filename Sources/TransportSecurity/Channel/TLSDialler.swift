import Environment
public import NIOCore
package import NIOSSL

/// TLS for a program that dials: whom it trusts, and who it is. One for all its connections.
public struct TLSDialler: Sendable {
    private let context: NIOSSLContext
    /// For libraries that set up TLS themselves.
    package let configuration: TLSConfiguration

    /// Reads the files; blocks on the disk.
    ///
    /// - Parameters:
    ///   - authorities: the CAs that are trusted, a PEM file; nil: those of the system.
    ///   - certificate: shown to who asks for one, a PEM file; nil: none.
    ///   - key: the certificate's private key; nil: in the same file.
    public init(authorities: String?, certificate: String? = nil, key: String? = nil) throws(TLSProblem) {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.shutdownTimeout = .seconds(1)
        if let authorities { configuration.trustRoots = .certificates(try TLSMaterial.certificates(authorities)) }
        if let certificate { try Self.show(TLSFiles(certificate: certificate, key: key ?? certificate), by: &configuration) }
        do {
            try self.init(configuration)
        } catch {
            throw TLSProblem("\(certificate ?? authorities ?? "the system trust store") cannot be used: \(error)")
        }
    }

    private init(_ configuration: TLSConfiguration) throws {
        context = try NIOSSLContext(configuration: configuration)
        self.configuration = configuration
    }

    private static func show(_ files: TLSFiles, by configuration: inout TLSConfiguration) throws(TLSProblem) {
        configuration.certificateChain = try TLSMaterial.certificates(files.certificate).map { .certificate($0) }
        configuration.privateKey = .privateKey(try TLSMaterial.key(files))
    }

    /// Takes any certificate for good: only to find out whether somebody is there. Nothing that matters may go over such a connection.
    /// - Parameter files: what is shown to who asks for a certificate; nil: nothing.
    public static func trustingAnybody(as files: TLSFiles? = nil) throws(TLSProblem) -> TLSDialler {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateVerification = .none
        configuration.shutdownTimeout = .seconds(1)
        if let files { try show(files, by: &configuration) }
        do {
            return try TLSDialler(configuration)
        } catch {
            throw TLSProblem("TLS cannot be set up: \(error)")
        }
    }

    /// Puts TLS on a channel that connects to a host, before those handlers that are to speak through it; on its loop.
    ///
    /// - Parameters:
    ///   - secured: called when the handshake is done, with the certificate that was shown.
    ///   - failed: called at most once, if the handshake fails. The channel closes then.
    public func secure(
        _ channel: any Channel, host: String, secured: @escaping (CertificateDetails?) -> Void, failed: @escaping (TLSRefusal) -> Void
    ) throws {
        // An address is looked for in the certificate without being named: TLS knows only host names (RFC 6066, section 3).
        let handler = try NIOSSLClientHandler(context: context, serverHostname: Self.isAddress(host) ? nil : host)
        let watch = HandshakeWatch(handler, secured: secured, failed: { error, peer in failed(TLSRefusal(error, dialled: host, peer)) })
        try channel.pipeline.syncOperations.addHandlers([handler, watch])
    }

    private static func isAddress(_ host: String) -> Bool {
        do {
            _ = try SocketAddress(ipAddress: host, port: 0)
            return true
        } catch {
            return false
        }
    }
}

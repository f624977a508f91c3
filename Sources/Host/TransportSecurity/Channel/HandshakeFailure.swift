import Environment
import NIOCore
import NIOSSL

/// Why a TLS handshake failed: one sentence for an operator, with the remedy if one is known.
struct HandshakeFailure: Hashable {
    var cause: String
    /// Whether the failure deserves a warning. Port checks and clients that disconnect are routine.
    var isNotable = true

    init(_ cause: String, isNotable: Bool = true) {
        self.cause = cause
        self.isNotable = isNotable
    }

    static let leftEarly = HandshakeFailure("it disconnected during the handshake", isNotable: false)
    static let nodeLeft = HandshakeFailure(
        "it disconnected during the handshake, which is normal for a node that is stopping or starting", isNotable: false)
    static let silent = HandshakeFailure("it sent nothing", isNotable: false)
    static let timedOut = HandshakeFailure("it did not finish the handshake in time")

    /// Nil if the bytes begin a TLS connection.
    init?(firstBytes bytes: ByteBuffer) {
        guard let first = bytes.getInteger(at: bytes.readerIndex, as: UInt8.self), first != 0x16 else { return nil }
        let cause: String
        switch ForeignProtocol(firstBytes: bytes.getInteger(at: bytes.readerIndex, as: UInt32.self) ?? 0) {
        case .http?: cause = "it sent HTTP without TLS"
        case .proxy(let version)?: cause = ForeignProtocol.unexpectedProxyHeader(version: version)
        case .tls?, nil: cause = "it does not use TLS: set security.protocol=SSL in the client, or connect it to a plaintext listener"
        }
        self.init(cause)
    }

    /// - Parameters:
    ///   - alert: the unencrypted alert that the peer sent, if any.
    ///   - peer: the peer's certificate, if the handshake got that far.
    ///   - own: this node's certificate.
    init(_ error: any Error, alert: UInt8?, peer: CertificateDetails?, own: CertificateDetails, at now: WallTime) {
        if let refusal = error as? TLSProblem {
            self.init(refusal.description)
            return
        }
        if let fault = error as? ChainFault {
            self.init(fault.description + (fault.kind == .unknownIssuer ? " (tls.ca)" : ""))
            return
        }
        switch alert.flatMap(Self.word) ?? Self.word(error) {
        case "CERTIFICATE_VERIFY_FAILED": self.init("its certificate\(peer.map { " (\($0.subject))" } ?? "") cannot be verified")
        case "PEER_DID_NOT_RETURN_A_CERTIFICATE":
            self.init("it presented no certificate, but one is required: give the client a certificate and its key (ssl.keystore.location)")
        case "TLSV1_ALERT_UNKNOWN_CA":
            self.init("it does not trust our certificate (\(own.subject)): give the client the CA that issued it, \(own.issuer)")
        case "SSLV3_ALERT_BAD_CERTIFICATE", "SSLV3_ALERT_CERTIFICATE_UNKNOWN", "SSLV3_ALERT_CERTIFICATE_EXPIRED",
            "SSLV3_ALERT_UNSUPPORTED_CERTIFICATE":
            self.init(Self.rejection(own, at: now))
        case "SSLV3_ALERT_CERTIFICATE_REVOKED":
            self.init("it rejects our certificate (\(own.subject)) as revoked: issue a new certificate, with a new key")
        case "UNSUPPORTED_PROTOCOL", "TLSV1_ALERT_PROTOCOL_VERSION", "WRONG_VERSION_NUMBER":
            self.init("it offers no TLS version that is allowed here (ssl.enabled.protocols)")
        case "NO_SHARED_CIPHER":
            self.init("it offers no cipher suite that is allowed here (ssl.cipher.suites)")
        case nil:
            self.init("it aborted the handshake; a client that always does so may not trust our certificate (\(own.subject))")
        case let word?: self.init("the handshake failed: \(word.lowercased().replacing("_", with: " "))")
        }
    }

    /// BoringSSL's reason code, such as `CERTIFICATE_VERIFY_FAILED`; nil if the connection just ended. Its error texts have the form
    /// `...:OPENSSL_internal:WORD at FILE:LINE`.
    static func word(_ error: any Error) -> String? {
        var cause = error as? BoringSSLError
        if case .handshakeFailed(let inner)? = error as? NIOSSLError { cause = inner }
        guard case .sslError(let stack)? = cause, let text = stack.first.map({ "\($0)" }) else { return nil }
        return text.firstRange(of: "OPENSSL_internal:").map { text[$0.upperBound...].prefix { $0 != " " } }.map(String.init)
    }

    /// The reason code for an alert number (RFC 8446, section 6).
    private static func word(_ alert: UInt8) -> String? {
        switch alert {
        case 42: "SSLV3_ALERT_BAD_CERTIFICATE"
        case 43: "SSLV3_ALERT_UNSUPPORTED_CERTIFICATE"
        case 44: "SSLV3_ALERT_CERTIFICATE_REVOKED"
        case 45: "SSLV3_ALERT_CERTIFICATE_EXPIRED"
        case 46: "SSLV3_ALERT_CERTIFICATE_UNKNOWN"
        case 48: "TLSV1_ALERT_UNKNOWN_CA"
        case 70: "TLSV1_ALERT_PROTOCOL_VERSION"
        default: nil
        }
    }

    private static func rejection(_ own: CertificateDetails, at now: WallTime) -> String {
        if now > own.notAfter {
            return "it rejects our certificate (\(own.subject)), which expired on \(own.notAfter.day)"
        }
        return "it rejects our certificate: the client must trust \(own.issuer), and connect by a name in the certificate: "
            + (own.names.isEmpty ? own.subject : own.names.joined(separator: ", "))
    }
}

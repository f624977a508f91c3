import Environment

/// Why a TLS connection failed or ended, from the client's point of view.
public enum TLSRefusal: Error, Hashable, Sendable {
    /// The server's certificate or its chain is invalid, or its CA is not trusted. Nil: the certificate cannot be read.
    case notTrusted(CertificateDetails?)
    /// The certificate does not match the host name that the client connected to.
    case otherName(dialled: String, CertificateDetails?)
    /// The server does not use TLS on this port.
    case noTLS
    /// The server disconnected during the handshake without giving a reason.
    case leftEarly
    /// The server requires a client certificate, and none was presented.
    case certificateWanted
    case ownNotTrusted
    /// Any other failure, with BoringSSL's reason.
    case failed(String)

    /// Nil for an error that has nothing to do with TLS.
    public init?(_ error: any Error) {
        switch HandshakeFailure.word(error) {
        case "CERTIFICATE_VERIFY_FAILED": self = .notTrusted(nil)
        case "WRONG_VERSION_NUMBER": self = .noTLS
        case "TLSV1_ALERT_CERTIFICATE_REQUIRED": self = .certificateWanted
        case "TLSV1_ALERT_UNKNOWN_CA": self = .ownNotTrusted
        case let word?: self = .failed(word.lowercased().replacing("_", with: " "))
        case nil: return nil
        }
    }

    /// - Parameter peer: the server's certificate, if the handshake got that far.
    init(_ error: any Error, dialled host: String, _ peer: CertificateDetails?) {
        guard let fault = error as? ChainFault else {
            self = TLSRefusal(error) ?? .leftEarly
            if case .notTrusted = self { self = .notTrusted(peer) }
            return
        }
        var peer = peer
        if fault.kind != .unknownIssuer || !fault.isOfOwnCertificate { peer?.rejection = fault.description }
        self = fault.kind == .otherName ? .otherName(dialled: host, peer) : .notTrusted(peer)
    }
}

extension TLSRefusal: CustomStringConvertible {
    public var description: String {
        switch self {
        case .notTrusted(let peer):
            "its certificate is not trusted here: "
                + (peer.map { $0.rejection ?? "\($0.subject), valid until \($0.notAfter.day), issued by \($0.issuer)" }
                    ?? "specify the CA that issued it")
        case .otherName(let host, let peer):
            if let names = peer?.names, !names.isEmpty {
                "its certificate is not for \(host), but for \(names.joined(separator: ", ")): connect by one of these names"
            } else {
                "its certificate is not for \(host)"
            }
        case .noTLS: "it does not use TLS on that port"
        case .leftEarly: "it aborted the TLS handshake; is that a TLS listener?"
        case .certificateWanted: "it requires a client certificate, but none was presented"
        case .ownNotTrusted: "it does not trust our certificate"
        case .failed(let words): "TLS failed: \(words)"
        }
    }
}

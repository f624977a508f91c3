import TransportSecurity

/// Explains how our security settings differ from a server's, and names the setting that fixes it.
enum SecurityMismatch {
    static let brokerWantsTLS =
        "it did not respond with gRPC: if it uses TLS, write SSL://HOST:PORT in seaweedmq.broker and set seaweedmq.tls.certificate"
    static let filerWantsTLS = "it uses HTTPS: write https://HOST:PORT in seaweedmq.filer"
    static let filerClosed = "the connection was lost; if it uses HTTPS, write https://HOST:PORT in seaweedmq.filer"
    static let tokenMissing = "it requires a signed token: put the key of its [jwt.filer_signing.read] into seaweedmq.signing-key-file"
    static let tokenRejected =
        "it rejects our token: seaweedmq.signing-key-file must hold the key of its [jwt.filer_signing.read], and the clocks must agree"
    static let writeTokenRequired =
        "Martlet signs no tokens for writes: unset grpc_require_token in the filer's security.toml. Only seaweedmq.offsets.enable and "
        + "added partitions need this port"
    /// With TLS 1.3, a server checks the client's certificate after the client's handshake has ended, and its alert can get lost.
    static let closedAfterHandshake = "it closed the connection after the TLS handshake: \(acceptedCertificate)"

    private static let acceptedCertificate = "set seaweedmq.tls.certificate to a certificate that SeaweedFS's security.toml accepts"

    /// - Parameter scheme: what marks an address with TLS in the setting.
    static func explain(_ refusal: TLSRefusal, scheme: String, in setting: String) -> String {
        switch refusal {
        case .notTrusted: "\(refusal); set seaweedmq.tls.ca to the CA that issued it"
        case .otherName: "\(refusal); for certificates without host names, set seaweedmq.tls.verify-host-name=false"
        case .noTLS, .leftEarly: "\(refusal); for a server without TLS, remove \(scheme) from \(setting)"
        case .certificateWanted, .ownNotTrusted: "\(refusal): \(acceptedCertificate)"
        case .failed(let reason) where reason.contains("certificate"): "it rejects our certificate (\(reason)): \(acceptedCertificate)"
        case .failed: refusal.description
        }
    }
}

import Environment

/// A certificate that expires within 30 days, or has expired.
struct CertificateExpiry {
    static let day: Int64 = 86_400_000
    private static let warning = 30 * day

    private let what: String
    private let end: WallTime
    private let left: Int64

    /// Nil if it has more than a month left.
    init?(_ certificate: CertificateDetails, in file: String, at now: WallTime) {
        end = certificate.notAfter
        left = end.milliseconds - now.milliseconds
        guard left <= Self.warning else { return nil }
        what = "\(certificate.subject) in \(file)"
    }

    func logExpiry(_ log: (LogLevel, String) -> Void) {
        if left <= 0 {
            log(.error, "TLS: \(what) expired on \(end.day): no client accepts it; \(NodeProblem.certificateRemedy)")
        } else {
            log(.warning, "TLS: \(what) expires in \(left / Self.day) days, on \(end.day); \(NodeProblem.certificateRemedy)")
        }
    }
}

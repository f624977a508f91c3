import Environment
import Glibc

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
            log(.error, "TLS: \(what) expired on \(Self.text(end)): no client accepts it; \(NodeProblem.certificateRemedy)")
        } else {
            log(.warning, "TLS: \(what) expires in \(left / Self.day) days, on \(Self.text(end)); \(NodeProblem.certificateRemedy)")
        }
    }

    /// A day as people read it: `2027-01-31`.
    static func text(_ time: WallTime) -> String {
        var seconds = time_t(time.milliseconds / 1000)
        var parts = tm()
        gmtime_r(&seconds, &parts)
        func two(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        return "\(parts.tm_year + 1900)-\(two(parts.tm_mon + 1))-\(two(parts.tm_mday))"
    }
}

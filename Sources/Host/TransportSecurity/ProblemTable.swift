package import Environment

// The health problems of certificates and other reloaded files. After a change, run `scripts/generate/problem-codes`.

extension NodeProblem.Kind {
    /// A certificate, key or token file cannot be used, or an OAuth provider's keys cannot be read. The node keeps the previous ones, which
    /// a restart may lose. Remedy: Correct the file, restore the previous one, or repair the key URL. Alert: MartletCredentialsUnusable.
    package static let reloadFailed = Self("reload_failed", .degraded, mayStop: .noNode)
    /// A certificate, key or token file has never been usable, so what needs it does not work. Remedy: Correct the file. Alert:
    /// MartletCredentialsUnusable.
    package static let fileUnusable = Self("file_unusable", .degraded, mayStop: .anyNode)
    /// A certificate that is in use is rejected by another node or a server, or cannot work for clients. Open connections still work, but
    /// new ones fail. Remedy: Add the missing CA to the side that rejects it, or replace the certificate. Alert:
    /// MartletCredentialsUnusable.
    package static let certificateRejected = Self("certificate_rejected", .degraded, mayStop: .noNode)
    /// A list in `tls.crl` is past its next update. It stays in use, but may lack later revocations. Remedy: Replace it with the CA's
    /// current list. Alert: MartletCredentialsUnusable.
    package static let revocationListExpired = Self("revocation_list_expired", .degraded, mayStop: .anyNode)
}

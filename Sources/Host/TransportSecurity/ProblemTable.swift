package import Environment

// The health problems of certificates and other reloaded files. After a change, run `scripts/generate/problem-codes`.

extension NodeProblem.Kind {
    /// A changed certificate, key or token file cannot be used. The node keeps the previous contents, which a restart would lose. Remedy:
    /// Correct the file, or restore the previous one. Alert: MartletCredentialsUnusable.
    package static let reloadFailed = Self("reload_failed", .degraded, mayStop: .noNode)
    /// A certificate, key or token file has never been usable, so what needs it does not work. Remedy: Correct the file. Alert:
    /// MartletCredentialsUnusable.
    package static let fileUnusable = Self("file_unusable", .degraded, mayStop: .anyNode)
    /// A certificate that is in use is rejected by another node or a server, or cannot work for clients. Open connections still work, but
    /// new ones fail. Remedy: Add the missing CA to the side that rejects it, or replace the certificate. Alert:
    /// MartletCredentialsUnusable.
    package static let certificateRejected = Self("certificate_rejected", .degraded, mayStop: .noNode)
    /// `tls.crl` has an older list than the one in use, lacks one, or has one that would cut the node off from the majority. The node keeps
    /// its lists, also over a restart. Remedy: Give the node all current lists. If the file is right, restart the node once with
    /// `--accept-revocation-lists`. Alert: MartletCredentialsUnusable.
    package static let revocationListRefused = Self("revocation_list_refused", .degraded, mayStop: .anyNode)
    /// A list in `tls.crl` is past its next update. It stays in use, but may lack later revocations. Remedy: Replace it with the CA's
    /// current list. Alert: MartletCredentialsUnusable.
    package static let revocationListExpired = Self("revocation_list_expired", .degraded, mayStop: .anyNode)
}

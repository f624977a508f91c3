import Environment
package import Raft

/// An unclean election of the metadata by a node that had not reached `FeatureLevel.recoveryNotices`. Its only trace is the term, which
/// it raised to the minutes since 1970.
package enum UnloggedRecovery {
    /// Ordinary elections never reach it.
    private static let termMin = Term(10_000_000)

    /// Whether there was one, even if the controller has yet to log it.
    package static func isShown(by term: Term?) -> Bool { term ?? .zero >= termMin }

    /// Whether the controller must log one now.
    static func needsNotice(in image: MetadataImage, term: Term) -> Bool {
        term >= termMin && image.featureLevel >= FeatureLevel.recoveryNotices && !image.hasHadUncleanElection
    }
}

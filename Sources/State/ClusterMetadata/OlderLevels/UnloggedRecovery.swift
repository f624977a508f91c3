package import Environment
package import Raft

/// An unclean election of the metadata by a node that had not reached `FeatureLevel.recoveryNotices`. Its only trace is the term, which
/// it raised to the minutes since 1970.
package enum UnloggedRecovery {
    /// Ordinary elections never reach it.
    private static let termMin = Term(10_000_000)

    /// Whether there was one that the feature level does not allow to log.
    package static func isAssumed(at level: FeatureLevel, term: Term?) -> Bool {
        level < FeatureLevel.recoveryNotices && term ?? .zero >= termMin
    }

    /// Whether the controller must log one now.
    static func needsNotice(in image: MetadataImage, term: Term) -> Bool {
        term >= termMin && image.featureLevel >= FeatureLevel.recoveryNotices && !image.hasHadUncleanElection
    }
}

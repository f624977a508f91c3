package import Environment

// The health problems of this feature. After a change, run `scripts/generate/problem-codes`.

extension NodeProblem.Kind {
    /// The controller cannot reach the source of a link. Remedy: Check the source, or change its address or credentials with `martlet
    /// mirror update`. If it is lost, run `martlet mirror promote --force`. Alert: MartletMirrorFailing.
    package static let mirrorSourceDown = Self("mirror_source_down", .degraded, mayStop: .anyNode)
    /// A link does not copy a topic, a partition, offsets, ACLs or quotas, or a reversal is stuck. Remedy: `martlet mirror status` names
    /// the cause and the next command. Alert: MartletMirrorFailing.
    package static let mirrorStalled = Self("mirror_stalled", .degraded, mayStop: .anyNode)
    /// Clients that a link's source denies can use its topics through this cluster. Remedy: Enable ACLs here, and run `martlet mirror
    /// update --acls`. To accept it, add the link to `mirror.open.access.links`. Alert: MartletSecuritySettings.
    package static let mirrorOpensAccess = Self("mirror_opens_access", .warning, mayStop: .anyNode)
    /// A group has long been waiting to move from a link's source, or runs in both clusters. Remedy: Stop its members on the source. If the
    /// source is down, run `martlet mirror move-group`. Alert: MartletMirrorFailing.
    package static let mirrorGroupStuck = Self("mirror_group_stuck", .warning, mayStop: .anyNode)
    /// A producer has written to a topic on the source after its promotion. Those records are not copied. Remedy: Move the producer, and
    /// copy its records with `scripts/copy-records`. Deleting the link ends the problem. Alert: MartletMirrorFailing.
    package static let mirrorSourceWritten = Self("mirror_source_written", .warning, mayStop: .anyNode)
}

/// A situation that a ``Drill`` has reached.
package enum DrillCoverage: CaseIterable, Sendable {
    /// The checks have passed after a node started from an older disk. The next five say the same of the other disasters.
    case diskRolledBack
    case onlyReplicaRecovered
    case majorityRecovered
    case clusterRestored
    case namedTopicsRestored
    case standbyPromoted
    /// A recovery or a restore lost an acknowledged schema, whose id must not be used again.
    case schemaLost
    /// A record could not be decoded, because a recovery had lost its schema.
    case recordOfLostSchemaRead
    /// A restored record has a schema that was registered after the last flush of the archive.
    case recordOfRecentSchemaRestored
    /// A consumer found that records which it had read were gone, and went back.
    case consumerWentBack
    /// A partition without a replica stayed offline until the operator had accepted its loss.
    case emptyRestartRefused
    /// A partition restarted empty for the second time, while its leader epoch was still near the clock.
    case emptyRestartRepeated
    /// A recovery lowered the offset of a group that had stopped.
    case offsetLowered
    /// A restore returned more of a share group's state than its start offset.
    case deliveryStateRestored
    /// The standby had records that the source had lost, and added no later ones to them.
    case standbyStoppedAtLoss
    /// A recovery lost archived data, and the operator reclaimed the archive.
    case archiveReclaimed
    case deadLetterDecoded

    init(survived disaster: DrillDisaster) {
        self =
            switch disaster {
            case .rollback: .diskRolledBack
            case .lostReplica: .onlyReplicaRecovered
            case .lostMajority: .majorityRecovered
            case .restore: .clusterRestored
            case .namedRestore: .namedTopicsRestored
            }
    }
}

/// A kind of state that the nodes replicate, and what becomes of it outside its Raft group.
///
/// Each section of a partition, each coordinator and each metadata command must name its kind. A new kind does not compile until it has a
/// ``contract``, a step in a recovery point (`RecoveryAttempt`), in a restore (`RestoreRun`) and in `cluster recover` (`ClusterRecovery`),
/// and a check of that restore (`RestoredStateTests`).
package enum ReplicatedState: CaseIterable, Sendable {
    /// Topics, settings, users, ACLs and quotas.
    case settings
    case schemas
    case records
    /// The delivery state of share groups.
    case deliveries
    /// The members and the committed offsets of groups.
    case groups
    /// Producer ids, sequence numbers and open transactions.
    case producers
    /// How far a partition is published to SeaweedMQ.
    case publishing
    /// The links to other clusters, and how far a partition is copied.
    case mirroring

    /// Where tiered storage keeps a kind.
    package enum Archiving: Sendable {
        case clusterManifest
        /// In the objects of a topic. An object is uploaded only after those of the kind's dependencies.
        case objects
        case recoveryPoint
        /// A restored cluster begins without it.
        case nowhere
    }

    /// Which unclean election recovers a kind after the loss of a majority. `losing` is what has no replica left, in an operator's words.
    package enum Recovery: Sendable {
        /// That of its own Raft groups, which ElectLeaders knows by a name of Kafka's.
        case groups(named: String, losing: String)
        /// That of the partitions of its topics.
        case partitions(losing: String)
        /// It is in the log of the records that it refers to, and is cut with them.
        case withRecords
    }

    package struct Contract: Sendable {
        /// The kinds that it refers to. They reach the archive before it does, and a restore returns them first.
        package let dependencies: [ReplicatedState]
        package let archiving: Archiving
        /// Whether a link copies it from another cluster.
        package let isMirrored: Bool
        package let recovery: Recovery
    }

    package var contract: Contract {
        switch self {
        case .settings:
            Contract(
                dependencies: [], archiving: .clusterManifest, isMirrored: true,
                recovery: .groups(named: "__cluster_metadata", losing: "all topics, users, ACLs and settings"))
        case .schemas:
            Contract(dependencies: [.settings], archiving: .objects, isMirrored: false, recovery: .partitions(losing: "all schemas"))
        case .records:
            Contract(
                dependencies: [.settings, .schemas], archiving: .objects, isMirrored: true, recovery: .partitions(losing: "all its records")
            )
        case .deliveries: Contract(dependencies: [.records], archiving: .recoveryPoint, isMirrored: true, recovery: .withRecords)
        case .groups:
            Contract(
                dependencies: [.records, .deliveries], archiving: .recoveryPoint, isMirrored: true,
                recovery: .groups(named: "__consumer_offsets", losing: "the committed offsets and the members of its groups"))
        case .producers:
            Contract(
                dependencies: [.records, .groups], archiving: .nowhere, isMirrored: true,
                recovery: .groups(named: "__transaction_state", losing: "its transactional ids and their open transactions"))
        case .publishing: Contract(dependencies: [.records], archiving: .nowhere, isMirrored: false, recovery: .withRecords)
        case .mirroring: Contract(dependencies: [.records], archiving: .nowhere, isMirrored: false, recovery: .withRecords)
        }
    }

    /// All kinds, each after its dependencies.
    package static let ordered: [ReplicatedState] = {
        var order: [ReplicatedState] = []
        func add(_ state: ReplicatedState) {
            guard !order.contains(state) else { return }
            for dependency in state.contract.dependencies { add(dependency) }
            order.append(state)
        }
        for state in allCases { add(state) }
        return order
    }()

    /// The kinds that tiered storage keeps, each after its dependencies. A restore follows this order. A recovery point reads them in
    /// reverse, so that whatever it has read refers only to things that it reads later.
    package static let archived: [ReplicatedState] = ordered.filter { $0.contract.archiving != .nowhere }
}

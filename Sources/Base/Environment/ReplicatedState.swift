/// A kind of state that the nodes replicate, and what becomes of it outside its Raft group.
///
/// Each section of a partition and each coordinator must name its kind. A new kind does not compile until it has a ``contract``, a step
/// in a recovery point (`RecoveryAttempt`) and in a restore (`RestoreRun`), and a check of that restore (`RestoredStateTests`).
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
    /// How far a partition is copied from another cluster.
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

    package struct Contract: Sendable {
        /// The kinds that it refers to. They reach the archive before it does, and a restore returns them first.
        package let dependencies: [ReplicatedState]
        package let archiving: Archiving
        /// Whether a link copies it from another cluster.
        package let isMirrored: Bool
    }

    package var contract: Contract {
        switch self {
        case .settings: Contract(dependencies: [], archiving: .clusterManifest, isMirrored: true)
        case .schemas: Contract(dependencies: [.settings], archiving: .objects, isMirrored: false)
        case .records: Contract(dependencies: [.settings, .schemas], archiving: .objects, isMirrored: true)
        case .deliveries: Contract(dependencies: [.records], archiving: .recoveryPoint, isMirrored: true)
        case .groups: Contract(dependencies: [.records, .deliveries], archiving: .recoveryPoint, isMirrored: true)
        case .producers: Contract(dependencies: [.records], archiving: .nowhere, isMirrored: true)
        case .publishing: Contract(dependencies: [.records], archiving: .nowhere, isMirrored: false)
        case .mirroring: Contract(dependencies: [.records], archiving: .nowhere, isMirrored: false)
        }
    }

    /// The kinds that tiered storage keeps, each after its dependencies. A restore follows this order. A recovery point reads them in
    /// reverse, so that whatever it has read refers only to things that it reads later.
    package static let archived: [ReplicatedState] = {
        var order: [ReplicatedState] = []
        func add(_ state: ReplicatedState) {
            guard !order.contains(state) else { return }
            for dependency in state.contract.dependencies { add(dependency) }
            order.append(state)
        }
        for state in allCases where state.contract.archiving != .nowhere { add(state) }
        return order
    }()
}

import Coordination
package import Environment
package import HashTreeCollections
package import Placement

/// What the metadata records for healing and balancing. Only ``totals`` exists below `FeatureLevel.balancing`.
package struct PlacementState: Sendable {
    /// The partitions whose replicas or leader an operator has chosen.
    package internal(set) var manual = TreeDictionary<RaftGroupID, ManualPlacement>()
    /// The replicas that partitions had before healing, until they have them again. Balancing or an operator's reassignment ends the claim.
    /// The entry of the metadata group has the voters. Since `FeatureLevel.replicaHomes`.
    package internal(set) var homes = TreeDictionary<RaftGroupID, [NodeID]>()
    /// The partitions that asked for the default replication factor, and got fewer than three replicas because the cluster was too small.
    /// An operator's reassignment ends that. Since `FeatureLevel.growingTopics`.
    package internal(set) var growing = TreeSet<RaftGroupID>()
    /// Whether an operator has requested a balancing run that has not ended.
    package internal(set) var isBalanceRequested = false
    /// Whether the cluster was bootstrapped with healing, and not upgraded to it.
    package internal(set) var healsByDefault = false
    /// Follows from the topics, so it is not stored.
    package internal(set) var totals = ReplicaTotals()

    mutating func replay(_ change: PlacementChange) {
        switch change {
        case .markManual(let groups, let kind):
            for group in groups where manual[group] != .replicas { manual[group] = kind }
            for group in groups { homes[group] = nil }
            if kind == .replicas { growing.subtract(groups) }
        case .markGrowing(let groups): growing.formUnion(groups)
        case .forgetManual: manual = [:]
        case .requestBalance(let isRequested): isBalanceRequested = isRequested
        case .healByDefault: healsByDefault = true
        case .setHomes(let partitions):
            for partition in partitions { homes[partition.group] = partition.replicas.isEmpty ? nil : partition.replicas }
        }
    }

    /// - Parameter replicas: empty if the partition is deleted.
    mutating func replayMove(of partition: PartitionRecord, to replicas: [NodeID]) {
        totals.remove(partition.replicas)
        totals.add(replicas)
        homes[partition.group] = nil
    }

    /// Ends the claims of a decommissioned node in favour of the nodes that have its replicas. The claims of other nodes remain.
    mutating func replayRemoval(of node: NodeID, in image: MetadataImage) {
        for partition in image.topics.values.lazy.flatMap(\.partitions) {
            guard var home = homes[partition.group], let slot = home.firstIndex(of: node) else { continue }
            // The replica in the same position comes first.
            let candidates = Array(partition.replicas.dropFirst(slot)) + partition.replicas
            if let holder = candidates.first(where: { !home.contains($0) }) { home[slot] = holder }
            homes[partition.group] = home.allSatisfy(partition.replicas.contains) ? nil : home
        }
    }

    /// A node that joins inherits the claims of one node of its rack that healing has replaced. Replay must agree with release 0.7.0 on
    /// that, so the controller undoes it with ``restoringClaims(after:in:)``.
    /// - Parameter image: before the registration.
    mutating func replayRegistration(of node: NodeRecord, in image: MetadataImage) {
        guard image.nodes[node.id] == nil, !homes.isEmpty, !homes.values.joined().contains(node.id) else { return }
        let partitions = image.topics.values.flatMap(\.partitions)
        func replacedNodes(of partition: PartitionRecord) -> [NodeID] {
            homes[partition.group]?.filter { !partition.replicas.contains($0) } ?? []
        }
        let replaced = Set(partitions.flatMap(replacedNodes))
        guard let predecessor = replaced.filter({ image.nodes[$0]?.rack == node.rack }).min() else { return }
        for partition in partitions where !partition.replicas.contains(predecessor) {
            guard let home = homes[partition.group] else { continue }
            homes[partition.group] = home.map { $0 == predecessor ? node.id : $0 }
        }
    }

    /// The commands that must follow a registration, so that the replaced nodes keep their claims.
    func restoringClaims(after registration: NodeRecord, in image: MetadataImage) -> [MetadataCommand] {
        var after = self
        after.replayRegistration(of: registration, in: image)
        let lost = homes.compactMap { after.homes[$0.key] == $0.value ? nil : PartitionRecord(group: $0.key, replicas: $0.value) }
        return lost.isEmpty ? [] : [.placement(.setHomes(lost.sorted { $0.group < $1.group }))]
    }

    /// The commands that end the reassignments of these partitions.
    func arrival(of partitions: [PartitionRecord]) -> [MetadataCommand] {
        guard !partitions.isEmpty else { return [] }
        let returned = partitions.filter { homes[$0.group]?.allSatisfy($0.replicas.contains) == true }.map(\.group).sorted()
        let forgetting = MetadataCommand.placement(.setHomes(returned.map { PartitionRecord(group: $0, replicas: []) }))
        return (returned.isEmpty ? [] : [forgetting]) + [.endMoves(partitions.map(\.group).sorted())]
    }
}

/// Since `FeatureLevel.balancing`.
package enum PlacementChange: Sendable {
    case markManual([RaftGroupID], ManualPlacement)
    case forgetManual
    case requestBalance(Bool)
    case healByDefault
    /// An empty list of replicas deletes the entry. Since `FeatureLevel.replicaHomes`.
    case setHomes([PartitionRecord])
    /// Since `FeatureLevel.growingTopics`.
    case markGrowing([RaftGroupID])
}

extension EntryWriter {
    mutating func placementChange(_ change: PlacementChange) {
        switch change {
        case .markManual(let groups, let kind):
            int(UInt8(1))
            self.groups(groups)
            int(kind.rawValue)
        case .forgetManual: int(UInt8(2))
        case .requestBalance(let isRequested):
            int(UInt8(3))
            flag(isRequested)
        case .healByDefault: int(UInt8(4))
        case .setHomes(let partitions):
            int(UInt8(5))
            homes(partitions)
        case .markGrowing(let groups):
            int(UInt8(6))
            self.groups(groups)
        }
    }

    mutating func groups(_ groups: [RaftGroupID]) { list(groups) { $0.int($1.rawValue) } }

    private mutating func homes(_ partitions: [PartitionRecord]) {
        list(partitions) {
            $0.int($1.group.rawValue)
            $0.nodes($1.replicas)
        }
    }

    mutating func placementState(_ state: PlacementState, withHomes: Bool) {
        list(state.manual.sorted { $0.key < $1.key }) {
            $0.int($1.key.rawValue)
            $0.int($1.value.rawValue)
        }
        flag(state.isBalanceRequested)
        flag(state.healsByDefault)
        if withHomes { homes(state.homes.sorted { $0.key < $1.key }.map { PartitionRecord(group: $0.key, replicas: $0.value) }) }
    }
}

extension EntryReader {
    mutating func placementChange() throws(EntryCodingError) -> PlacementChange {
        let kind: UInt8 = try int()
        switch kind {
        case 1: return .markManual(try groups(), try manualPlacement())
        case 2: return .forgetManual
        case 3: return .requestBalance(try flag())
        case 4: return .healByDefault
        case 5: return try homes()
        case 6: return .markGrowing(try groups())
        default: throw EntryCodingError(description: "a placement change of kind \(kind): written by a newer Martlet; upgrade this node")
        }
    }

    mutating func groups() throws(EntryCodingError) -> [RaftGroupID] {
        try list { (reader: inout EntryReader) throws(EntryCodingError) in RaftGroupID(try reader.int()) }
    }

    mutating func placementState(into state: inout PlacementState, withHomes: Bool) throws(EntryCodingError) {
        let manual = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            (RaftGroupID(try reader.int()), try reader.manualPlacement())
        }
        for (group, kind) in manual { state.manual[group] = kind }
        state.isBalanceRequested = try flag()
        state.healsByDefault = try flag()
        if withHomes { state.replay(try homes()) }
    }

    private mutating func homes() throws(EntryCodingError) -> PlacementChange {
        .setHomes(try replicas().map { PartitionRecord(group: $0.0, replicas: $0.1) })
    }

    private mutating func manualPlacement() throws(EntryCodingError) -> ManualPlacement {
        let number: UInt8 = try int()
        guard let kind = ManualPlacement(rawValue: number) else {
            throw EntryCodingError(description: "a manual placement of kind \(number): written by a newer Martlet; upgrade this node")
        }
        return kind
    }
}

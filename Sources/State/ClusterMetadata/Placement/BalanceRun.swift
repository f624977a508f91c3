import Environment

/// The decisions of `martlet cluster balance`. The request is in the metadata, so any controller continues it.
package enum BalanceRun {
    /// - Parameter includesManual: whether to forget which placements are manual.
    package static func start(in image: MetadataImage, includesManual: Bool) -> MetadataDecision<OperationError?> {
        let changes: [PlacementChange] = (includesManual ? [.forgetManual] : []) + [.requestBalance(true)]
        return MetadataDecision(changes.map { .placement($0) }, nil)
    }

    /// Ends the run, and sends its unfinished moves back. Those that replace a leaving or unavailable node continue.
    /// - Returns: the number of partitions that move back; nil if no run was requested.
    package static func cancel(in image: MetadataImage, _ conditions: NodeConditions) -> MetadataDecision<Int?> {
        guard image.placement.isBalanceRequested else { return MetadataDecision([], nil) }
        let usable = Set(image.nodesForReplicas.map(\.id).filter { conditions.outages[$0] == nil })
        var commands = [MetadataCommand.placement(.requestBalance(false))]
        var count = 0
        for topic in image.moves.isEmpty ? [] : image.topics.values.sorted(by: { $0.name < $1.name }) {
            let moves = topic.partitions.enumerated().compactMap { index, partition -> ReplicaMove? in
                guard let former = image.formerReplicas(ofAutomaticMove: partition), Set(former) != Set(partition.replicas),
                    usable.isSuperset(of: former)
                else { return nil }
                return ReplicaMove(partition: Int32(index), replicas: former)
            }
            count += moves.count
            if !moves.isEmpty { commands.append(.moveReplicas(topic: topic.id, moves)) }
        }
        return MetadataDecision(commands, count)
    }

    /// Ends the run after a plan has found nothing to do, unless the metadata has changed in a way that may give it more.
    package static func finish(in image: MetadataImage, plannedFor planned: MetadataImage) -> MetadataDecision<Void> {
        let isSame = image.nodes == planned.nodes && image.placement.manual.count == planned.placement.manual.count
        guard image.placement.isBalanceRequested, isSame else { return MetadataDecision([], ()) }
        // The operator has asked for these racks, so a node that healing has replaced must not undo them when it returns.
        let groups = image.topics.values.flatMap(\.partitions) + [PartitionRecord(group: .metadata, replicas: image.shards?.replicas ?? [])]
        let kept = groups.filter { image.repairsRacks($0.replicas, replacing: image.placement.homes[$0.group] ?? []) }.map(\.group).sorted()
        let forgetting = MetadataCommand.placement(.setHomes(kept.map { PartitionRecord(group: $0, replicas: []) }))
        return MetadataDecision((kept.isEmpty ? [] : [forgetting]) + [.placement(.requestBalance(false))], ())
    }
}

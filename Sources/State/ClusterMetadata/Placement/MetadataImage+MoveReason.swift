import Environment
import Placement

extension MetadataImage {
    /// Why a partition is being reassigned. The metadata stores no reasons, so any node derives them from the old and the new replicas.
    package func reason(forMoving partition: PartitionRecord, _ conditions: NodeConditions) -> String {
        let former = moves[partition.group] ?? partition.replicas
        let removed = former.filter { !partition.replicas.contains($0) }
        let added = partition.replicas.filter { !former.contains($0) }
        if former == partition.replicas { return "its move was cancelled" }
        if former.count != partition.replicas.count { return "its replication factor changes" }
        if added.isEmpty { return "its preferred leader changes" }
        if let node = removed.first(where: { state(of: $0) == .leaving }) { return MoveReason.leavingNode(node).explanation }
        if let home = placement.homes[partition.group] {
            if let node = added.first(where: home.contains) { return MoveReason.returnedNode(node).explanation }
            if let node = removed.first(where: { conditions.outages[$0] != nil }) { return MoveReason.deadNode(node).explanation }
            if let node = removed.first(where: { home.contains($0) && conditions.inSync[partition.group]?.contains($0) == false }) {
                return "node \(node) was dead, and is not in sync yet"
            }
        }
        guard formerReplicas(ofAutomaticMove: partition) != nil else { return "an operator has reassigned it" }
        if survivesRack(partition.replicas), !survivesRack(former) { return "spreads its replicas over the racks" }
        let filling = removed.first { conditions.disks[$0]?.isFilling == true }
        return filling.map { MoveReason.fillingDisk($0).explanation } ?? "balances the nodes"
    }
}

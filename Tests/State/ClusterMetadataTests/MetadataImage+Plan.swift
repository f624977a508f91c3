import ClusterMetadata
import Environment

extension MetadataImage {
    /// What the controller would do next, with healing off.
    func plan(living: Set<NodeID>) -> [MetadataCommand] {
        let rules = PlacementRules(self, NodeConditions(down: Set(nodes.keys).subtracting(living)), mode: .off)
        return rules.upkeep() + MoveQueue.begin(MovePlan(rules, sizes: nil).moves, in: self).commands
    }
}

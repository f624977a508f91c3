/// Identifies one incarnation of a simulated node. Events from before a restart do not reach the new incarnation.
struct NodeKey: Hashable, Sendable {
    /// The node's zero-based index.
    var node: Int
    /// Counts the node's starts.
    var life: Int
}

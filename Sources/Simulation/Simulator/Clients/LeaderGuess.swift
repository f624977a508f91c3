import Environment

/// A client's cached leader of a partition.
struct LeaderGuess {
    /// The node's zero-based index; nil if the leader must be looked up.
    var node: Int?
    /// Kafka's leader epoch; -1 while unknown. Never decreases.
    var epoch: Int32 = -1

    /// Records the leader that a node reported. Ignores an older epoch, as clients do with Metadata.
    mutating func learn(node: NodeID, epoch: Int32) {
        guard epoch >= self.epoch else { return }
        self.epoch = epoch
        self.node = node.linkIndex
    }
}

extension NodeID {
    /// The zero-based index of a client's link to this broker. The one broker of a single-address listener uses the first link.
    var linkIndex: Int { self == .singleAddress ? 0 : Int(rawValue) - 1 }
}

public import Environment

/// Decides which nodes have been down so long that they are no longer advertised to clients. Tools query every listed node, and fail if one
/// does not respond. Kafka's controller does the same with brokers whose session has expired. Confined to one core.
public struct AbsenceWatch {
    private let patience: Duration
    private let silencePatience: Duration
    private var awaySince: [NodeID: Instant] = [:]
    /// Nodes that have been down long enough. They stay here until they are heard from again.
    private var absent: Set<NodeID> = []
    /// The nodes that are down, but not yet for so long that Kafka would have stopped listing them.
    public private(set) var recentlyLost: Set<NodeID> = []

    /// - Parameters:
    ///   - patience: how long a node may be down. Must be longer than a restart takes.
    ///   - silencePatience: the limit for a node that became unresponsive with its connections still open. That is never a restart, and
    ///     clients keep waiting for such a node while it is advertised.
    public init(patience: Duration, silencePatience: Duration) {
        self.patience = patience
        self.silencePatience = silencePatience
    }

    /// - Parameters:
    ///   - nodes: all nodes of the cluster.
    ///   - silent: see ``PeerTable/silent()``.
    public mutating func look(
        for nodes: some Collection<NodeID>, _ presence: Presence, silent: Set<NodeID> = [], at now: Instant
    ) -> Set<NodeID> {
        var since: [NodeID: Instant] = [:]
        for node in nodes where !presence.isServing(node) { since[node] = awaySince[node] ?? now }
        awaySince = since
        recentlyLost = Set(since.filter { now - $0.value < patience }.keys)
        let longAway = since.filter { node, since in now - since >= (silent.contains(node) ? min(patience, silencePatience) : patience) }
        absent = absent.intersection(since.keys).union(longAway.keys)
        // A node that is cut off from the majority is itself the absent one. It reports only the nodes whose machines refuse connections.
        let isCutOff = presence.lacksMajority(nodes)
        return isCutOff ? absent.intersection(presence.gone) : absent
    }
}

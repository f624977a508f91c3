import ClusterMetadata
import Environment
import Gateway
import Replication

/// Logs once which Raft groups lack a majority and which nodes are missing, and again when all have recovered. Confined to the home core.
struct MajorityWatch {
    /// The Raft groups that lack a majority because of one set of missing nodes.
    private struct Lack {
        var hasMetadata = false
        var shards = 0
        var partitions: [String] = []
        var partitionCount = 0
        /// The missing nodes may be running, and lead these groups without this node.
        var mayBeLedElsewhere = false
    }

    private static let namedMax = 5

    private var presence: Presence?
    private var version: UInt64?
    private var lines: [String] = []
    /// The nodes that counted as missing at the last look.
    private var missing: Set<NodeID> = []

    /// - Parameter brieflyAway: these do not count as missing yet, so that a brief loss of a majority, as while nodes start, is not logged.
    /// - Returns: what to log now.
    mutating func look(_ image: MetadataImage, _ seen: Presence, brieflyAway: [NodeID]) -> [String] {
        var presence = seen
        // A node behind a broken link is missing already when it begins to be away.
        for node in brieflyAway where image.nodes[node] != nil && !missing.contains(node) { presence.living.insert(node) }
        missing = Set(image.nodes.keys).subtracting(presence.living)
        guard presence != self.presence || image.version != version else { return [] }
        self.presence = presence
        version = image.version
        let before = lines
        lines = Self.describe(image, presence)
        guard lines != before else { return [] }
        return lines.isEmpty ? ["every Raft group has a majority of its nodes again"] : lines
    }

    private static func describe(_ image: MetadataImage, _ presence: Presence) -> [String] {
        var lacks: [[NodeID]: Lack] = [:]
        let here = [presence.own] + presence.living
        func note(_ replicas: [NodeID], _ change: (inout Lack) -> Void) {
            // A short array is much faster to search than a set, and nearly all partitions end here.
            var present = 0
            for node in replicas where here.contains(node) { present += 1 }
            guard present <= replicas.count / 2 else { return }
            let missing = replicas.filter { !presence.isHere($0) }.sorted()
            if presence.mayBeLedElsewhere(replicas) { lacks[missing, default: Lack()].mayBeLedElsewhere = true }
            change(&lacks[missing, default: Lack()])
        }
        if let shards = image.shards {
            note(shards.replicas) {
                $0.hasMetadata = true
                $0.shards = image.coordinators.reduce(0) { $0 + Int($1.count) }
            }
        }
        for name in image.topicNamesInOrder {
            for (index, partition) in (image.topics[name]?.partitions ?? []).enumerated() {
                note(partition.electorate(in: image)) {
                    $0.partitionCount += 1
                    if $0.partitions.count < namedMax { $0.partitions.append("\(name)-\(index)") }
                }
            }
        }
        return lacks.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { text($1, missing: $0) }
    }

    private static func text(_ lack: Lack, missing: [NodeID]) -> String {
        var groups: [String] = []
        if lack.hasMetadata { groups += ["the metadata", "\(lack.shards) coordinator shards"] }
        if lack.partitionCount > 0 {
            let more = lack.partitionCount - lack.partitions.count
            groups.append(
                "\(lack.partitionCount) partitions (\(lack.partitions.joined(separator: ", "))\(more > 0 ? " and \(more) more" : ""))")
        }
        let nodes = "node\(missing.count == 1 ? "" : "s") \(missing.map { "\($0)" }.joined(separator: ", "))"
        let consequence =
            lack.mayBeLedElsewhere
            ? "if those nodes are running, they lead these groups without this node, and clients are directed to them"
            : "writes to them fail until enough of those nodes are back; committed records can be read"
        return "\(groups.joined(separator: ", ")) lack a majority of their nodes, because \(nodes) cannot be reached: "
            + "\(consequence) [no_majority]"
    }
}

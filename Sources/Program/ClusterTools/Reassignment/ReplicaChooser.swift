/// Chooses which replicas to add or drop when a replication factor changes, so that racks, replicas and leaderships stay balanced.
struct ReplicaChooser {
    private let layout: ClusterLayout
    private var load: [Int32: Int] = [:]
    private var preferred: [Int32: Int] = [:]

    init(_ layout: ClusterLayout) {
        self.layout = layout
        for partition in layout.partitions { count(partition.replicas, 1) }
    }

    /// Keeps as many of the present replicas as it can, because each new one costs a copy of the partition.
    mutating func resize(_ replicas: [Int32], to wanted: Int) -> [Int32] {
        guard replicas.count != wanted else { return replicas }
        count(replicas, -1)
        let result = replicas.count < wanted ? grown(replicas, to: wanted) : shrunk(replicas, to: wanted)
        count(result, 1)
        return result
    }

    private func grown(_ replicas: [Int32], to wanted: Int) -> [Int32] {
        var result = replicas
        while result.count < wanted {
            func cost(_ node: Int32) -> (Int, Int, Int, Int32) {
                (layout.isUp(node) ? 0 : 1, rackMates(of: node, in: result), load[node] ?? 0, node)
            }
            guard let next = layout.stayingNodes.filter({ !result.contains($0) }).min(by: { cost($0) < cost($1) }) else { break }
            result.append(next)
        }
        // Otherwise a cluster that has grown from one node would keep all leaderships there.
        let candidates = result.prefix(1) + result.dropFirst(replicas.count).filter { layout.nodes[$0]?.state == .active }
        guard let leader = candidates.min(by: { preferred[$0] ?? 0 < preferred[$1] ?? 0 }) else { return result }
        return [leader] + result.filter { $0 != leader }
    }

    private func shrunk(_ replicas: [Int32], to wanted: Int) -> [Int32] {
        var result = replicas
        while result.count > wanted {
            func expendability(_ node: Int32) -> (Int, Int, Int, Int, Int32) {
                let isUnusable = !layout.isUp(node) || layout.nodes[node]?.state == .leaving
                return (isUnusable ? 1 : 0, rackMates(of: node, in: result), node == replicas.first ? 0 : 1, load[node] ?? 0, node)
            }
            guard let dropped = result.max(by: { expendability($0) < expendability($1) }) else { break }
            result.removeAll { $0 == dropped }
        }
        return result
    }

    private func rackMates(of node: Int32, in replicas: [Int32]) -> Int {
        guard let rack = layout.nodes[node]?.rack else { return 0 }
        return replicas.count { $0 != node && layout.nodes[$0]?.rack == rack }
    }

    private mutating func count(_ replicas: [Int32], _ change: Int) {
        for node in replicas { load[node, default: 0] += change }
        if let first = replicas.first { preferred[first, default: 0] += change }
    }
}

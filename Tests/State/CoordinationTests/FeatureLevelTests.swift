import Coordination
import Environment
import NIOCore
import Raft
import Testing

/// Records and images in a cluster whose nodes are of two releases, or have just become one.
struct FeatureLevelTests {
    private func add(_ amount: Int64, at node: ShardCluster.Node) {
        node.shard.perform(onFullDisk: true, reply: { (_: Result<Int64, CoordinatorError>) in }) { registers, decision in
            registers.add(amount, to: "a", reply: { _ in }, &decision)
        }
    }

    /// The version is the first byte.
    private func snapshotVersion(of node: ShardCluster.Node) -> UInt8? {
        let bytes = node.shard.snapshot(at: .initial(node.shard.replica.configuration))
        return bytes.getInteger(at: bytes.readerIndex)
    }

    @Test func newFormatsAreNeitherLoggedNorSentBelowTheirFeatureLevel() throws {
        let cluster = try ShardCluster(3)
        for node in cluster.nodes { node.core.featureLevel = .first }
        let leader = try #require(cluster.elect())
        add(1, at: leader)
        cluster.advance(by: .seconds(1))
        for node in cluster.nodes {
            #expect(node.shard.image.values == ["a": 1] && node.shard.image.times.isEmpty)
            #expect(snapshotVersion(of: node) == 1)
        }
        leader.core.featureLevel = FeatureLevel(2)
        add(1, at: leader)
        cluster.advance(by: .seconds(1))
        #expect(snapshotVersion(of: leader) == 2)
        for node in cluster.nodes { #expect(node.shard.image.times.count == 1) }
    }

    /// The metadata and the groups come by different ways, and one may be late.
    @Test func aNodeThatHasNotHeardOfTheLevelKeepsWhatItWasGiven() throws {
        let cluster = try ShardCluster(3)
        for node in cluster.nodes { node.core.featureLevel = .first }
        let leader = try #require(cluster.elect())
        leader.core.featureLevel = FeatureLevel(2)
        add(1, at: leader)
        cluster.advance(by: .seconds(1))
        let late = try #require(cluster.nodes.firstIndex { $0 !== leader })
        #expect(cluster.nodes[late].core.featureLevel == FeatureLevel(1))
        #expect(snapshotVersion(of: cluster.nodes[late]) == 2)
        cluster.nodes[late].core.checkpoint([ShardCluster.group])
        cluster.settle()
        try cluster.restart(late)
        cluster.nodes[late].core.featureLevel = .first
        #expect(cluster.nodes[late].shard.image.times == leader.shard.image.times)
        #expect(snapshotVersion(of: cluster.nodes[late]) == 2)
    }
}

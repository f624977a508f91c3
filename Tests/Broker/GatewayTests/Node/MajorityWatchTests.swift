import ClusterMetadata
import Environment
import Replication
import Testing

@testable import Node

/// What node 1 of two logs about the majority.
struct MajorityWatchTests {
    private let peer = NodeID(2)
    private let alone = Presence(own: NodeID(1))
    private let image: MetadataImage

    init() {
        var image = MetadataImage()
        let nodes = [NodeID(1), NodeID(2)]
        for id in nodes {
            image.replay(.registerNode(NodeRecord(id: id, directory: 1, rack: "a", endpoints: [], features: FeatureLevel.known)))
        }
        image.replay(.placeShards(ShardPlacement(count: 4, replicas: nodes)))
        self.image = image
    }

    @Test func onlyALastingLossIsLogged() {
        var watch = MajorityWatch()
        let brief = watch.look(image, alone, brieflyAway: [peer])
        let lasting = watch.look(image, alone, brieflyAway: [])
        #expect(brief.isEmpty)
        #expect(lasting.count == 1)
    }

    /// The peer is behind a broken link, and then fails.
    @Test func aMajorityReturnsOnlyWhenTheMissingNodeIsHeard() {
        var watch = MajorityWatch()
        var together = alone
        together.living = [peer]
        let apart = watch.look(image, alone, brieflyAway: [])
        let failed = watch.look(image, alone, brieflyAway: [peer])
        let returned = watch.look(image, together, brieflyAway: [])
        #expect(apart.count == 1)
        #expect(failed.isEmpty)
        #expect(returned == ["every Raft group has a majority of its nodes again"])
    }
}

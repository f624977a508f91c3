import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Replication
import Testing

struct ReplicaSetTests {
    @Test func theOldReplicasKeepTheirOrder() {
        var image = MetadataImage()
        let id = KafkaUUID(high: 1, low: 1)
        let before = PartitionRecord(group: .firstPartition, replicas: [NodeID(2), NodeID(1)])
        image.replay(.createTopic(TopicRecord(name: "t", id: id, partitions: [before], configs: [:])))
        image.replay(.moveReplicas(topic: id, [ReplicaMove(partition: 0, replicas: [NodeID(3)])]))
        let sync = SyncTable()
        let reported = ChangingMembers(group: before.group, voters: before.replicas.sorted(), caughtUp: [])
        sync.note([:], changing: [before.group: reported], from: NodeID(2), core: 0)
        let members = ReplicaSet(before.group, target: [NodeID(3)], ledBy: NodeID(2), in: image, sync.view)
        #expect(members.voters == before.replicas && members.replicas == [NodeID(3)] + before.replicas)
    }

    @Test func aCancelledReassignmentIsOverUnlessTheVotersHaveChanged() throws {
        var image = MetadataImage()
        let id = KafkaUUID(high: 1, low: 1)
        let before = PartitionRecord(group: .firstPartition, replicas: [NodeID(2), NodeID(1)])
        image.replay(.createTopic(TopicRecord(name: "t", id: id, partitions: [before], configs: [:])))
        image.replay(.moveReplicas(topic: id, [ReplicaMove(partition: 0, replicas: [NodeID(2), NodeID(3)])]))
        let sync = SyncTable()
        let moving = try #require(image.partition("t", 0))
        #expect(moving.isBeingReassigned(ledBy: NodeID(2), in: image, sync.view))
        image.replay(.moveReplicas(topic: id, [ReplicaMove(partition: 0, replicas: before.replicas)]))
        #expect(!before.isBeingReassigned(ledBy: NodeID(2), in: image, sync.view))
        let changed = ChangingMembers(group: before.group, voters: moving.replicas, caughtUp: [])
        sync.note([:], changing: [before.group: changed], from: NodeID(2), core: 0)
        #expect(before.isBeingReassigned(ledBy: NodeID(2), in: image, sync.view))
    }

    @Test func theOldReplicasElectTheLeaderUntilAReassignmentEnds() throws {
        var image = MetadataImage()
        let id = KafkaUUID(high: 1, low: 1)
        let before = PartitionRecord(group: .firstPartition, replicas: [NodeID(1)])
        image.replay(.createTopic(TopicRecord(name: "t", id: id, partitions: [before], configs: [:])))
        image.replay(.moveReplicas(topic: id, [ReplicaMove(partition: 0, replicas: [NodeID(3)])]))
        let moving = try #require(image.partition("t", 0))
        let members = ReplicaSet(moving.group, target: moving.replicas, ledBy: nil, in: image, SyncTable().view)
        #expect(members.replicas == [NodeID(3), NodeID(1)] && members.outOfSync == [NodeID(3)])
        #expect(members.voters == before.replicas && moving.electorate(in: image) == before.replicas)
        image.replay(.endMoves([moving.group]))
        #expect(moving.electorate(in: image) == moving.replicas)
    }
}

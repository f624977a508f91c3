import KafkaMessages
import NodeFixtures
import Testing

/// A node that starts again begins with metadata of an earlier time: groups that it has there, and of which nothing is on disk any more,
/// are not opened. (The simulator's seed 30300: the node had forgotten what it had acknowledged, and another one still counted on it.)
@Suite struct ForgottenGroupTests {
    @Test func aDeletedPartitionIsNotOpenedBecauseOldMetadataHasIt() throws {
        let fixture = try NodeFixture()
        // From here the node's next life begins.
        fixture.node.checkpointAll {}
        fixture.settle()
        try fixture.restart(opened: { #expect(fixture.partitionCount == 3, "what is on disk is opened at once") })

        let deletion = DeleteTopicsRequest.with {
            $0.topicNames = [NodeFixture.topic]
            $0.timeoutMs = 1000
        }
        let deleted: DeleteTopicsResponse = try fixture.ask(deletion, version: 5, on: fixture.connect())
        #expect(deleted.responses.allSatisfy { $0.errorCode.isNone })
        try fixture.restart(opened: { #expect(fixture.partitionCount == 0) })
        #expect(fixture.partitionCount == 0)
    }
}

extension NodeFixture {
    fileprivate var partitionCount: Int { cores.reduce(0) { $0 + $1.engine.count } }
}

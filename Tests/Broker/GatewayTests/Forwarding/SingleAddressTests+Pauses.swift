import Environment
import KafkaMessages
import KafkaProtocol
import Testing

extension SingleAddressTests {
    enum LateRequest: CaseIterable { case readBeforePause, sentDuringPause, connectedDuringPause }

    @Test(arguments: LateRequest.allCases)
    func aNodeThatWasPausedDoesNotForwardWhatItsClientHasRepeatedElsewhere(late: LateRequest) throws {
        let nodes = try SingleAddressCluster()
        let (coordinator, entry) = try nodes.roles(ofGroups: true)
        var client = try nodes.connect(to: entry)
        #expect(try client.send(OffsetCommitRequest.wide(at: 1), version: 8).topics[0].partitions[0].errorCode == .none)
        if late == .readBeforePause { try client.submit(OffsetCommitRequest.wide(at: 2), version: 8) }
        nodes.cluster.paused = [entry]
        try nodes.cluster.advance(by: .seconds(4))
        #expect(
            try nodes.connect(to: coordinator).send(OffsetCommitRequest.wide(at: 3), version: 8).topics[0].partitions[0].errorCode == .none)
        nodes.cluster.paused = []
        if late == .sentDuringPause { try client.submit(OffsetCommitRequest.wide(at: 2), version: 8) }
        try nodes.cluster.advance(by: .milliseconds(200))
        let later = try nodes.connect(to: entry)
        if late == .connectedDuringPause {
            // The node takes the connection from the kernel's queue long after the pause.
            try nodes.cluster.advance(by: .seconds(2))
            client = try ClusterConnection(to: entry, of: nodes.cluster, queued: .seconds(6))
            try client.submit(OffsetCommitRequest.wide(at: 2), version: 8)
        }
        try nodes.cluster.advance(by: .seconds(4))
        #expect(!client.output.closes.isEmpty)
        let offsets = OffsetFetchRequest.with {
            ($0.groupId, $0.topics) = ("g", [.with { ($0.name, $0.partitionIndexes) = ("wide", [0]) }])
        }
        let committed = try later.send(offsets, version: 7).topics[0].partitions[0].committedOffset
        #expect(committed == 3)
    }
}

import ClusterMetadata
import Environment
import Gateway
import Node
import Testing

@Suite struct DeposedControllerTests {
    /// The acknowledgements wait in the socket of a paused controller. They commit its entry, but do not show that it still leads.
    @Test func acknowledgementsFromBeforeARequestDoNotConfirmLeadership() throws {
        let cluster = try ClusterFixture(nodes: 3)
        let controllers = cluster.members.compactMapValues { $0.cores.lazy.compactMap(\.gateway.controller).first }
        let (id, controller) = try #require(controllers.first { $0.value.isLeading })
        var (writes, reads): ([Bool], [Bool]) = ([], [])
        let record = try #require(controller.image.nodes[NodeID(id)])
        controller.perform({ _ in MetadataDecision([.registerNode(record)], ()) }, done: { writes.append($0.isSuccess) })
        cluster.run(id)
        cluster.deliver()
        for follower in 1...3 as ClosedRange<Int32> where follower != id { cluster.run(follower) }
        cluster.deliver()
        cluster.isolated = [id]
        #expect(writes.isEmpty)
        controller.perform({ _ in MetadataDecision([], ()) }, done: { reads.append($0.isSuccess) })
        try cluster.run(until: "the read is answered") { !reads.isEmpty }
        #expect(writes == [true] && reads == [false])
    }
}

extension Result {
    fileprivate var isSuccess: Bool { if case .success = self { true } else { false } }
}

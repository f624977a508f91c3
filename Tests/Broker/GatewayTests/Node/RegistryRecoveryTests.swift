import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import KafkaProtocol
import NIOCore
import Node
import Raft
import RecordFormats
import RegistryService
import Replication
import SchemaRegistry
import Synchronization
import Testing

@Suite struct RegistryRecoveryTests {
    private final class Reply: Sendable {
        private let response = Mutex<RegistryResponse?>(nil)

        var value: RegistryResponse? { response.withLock { $0 } }

        func set(_ new: RegistryResponse) { response.withLock { $0 = new } }
    }

    private let cluster: ClusterFixture

    init() throws { cluster = try ClusterFixture(nodes: 3) { $0.servesRegistry = true } }

    private func begin(_ method: String, _ target: String, _ body: String = "", on id: Int32) throws -> Reply {
        let (reply, registry) = (Reply(), try #require(cluster.members[id]).node.gateway.registry)
        registry.serve(method, target, body: ByteBuffer(string: body), from: RegistryCaller(.anonymous, at: "")) { reply.set($0) }
        return reply
    }

    /// The subject has the name of the schema's type.
    private func register(_ type: String, on id: Int32) throws -> Reply {
        try begin("POST", "/subjects/\(type)/versions", #"{"schema":"\"\#(type)\""}"#, on: id)
    }

    private func body(of reply: Reply) throws -> String {
        try cluster.run(until: "the registry responds") { reply.value != nil }
        let response = try #require(reply.value)
        try #require(response.status == 200, "\(response.body)")
        return response.body
    }

    /// The lost part of the metadata may have had the registry's topic.
    @Test func theMetadataRecordsItsUncleanElectionWhateverTheTerm() throws {
        let survivor = try #require(cluster.members[1])
        let gateway = survivor.node.gateway
        try #require(!gateway.metadata.current.hasHadUncleanElection)
        for id: Int32 in [2, 3] { try cluster.stop(id) }
        for id: Int32 in [2, 3] { try cluster.startEmpty(id) }
        try cluster.advance(by: .seconds(3))
        for core in survivor.cores { core.replication.refound(.metadata, after: Term(100)) }
        try cluster.run(until: "the metadata has a leader") { survivor.cores.contains { $0.replication.isLed(.metadata) } }
        try cluster.advance(by: .seconds(1))
        #expect(try MetadataImage(decoding: gateway.metadata.current.encoded).hasHadUncleanElection)
    }

    @Test func aSchemaThatOnlyADeposedLeaderHasKeepsAnIDOfItsOwn() throws {
        _ = try body(of: register("int", on: 1))
        try cluster.advance(by: .seconds(2))
        let first = try #require(cluster.members[1]).node.gateway
        let group = try #require(first.metadata.current.partition(RegistryTopic.name, 0)).group
        let leader = try #require(first.leaders.leader(of: group)).node.rawValue
        let survivor = try #require(cluster.members[leader])
        let replica = try #require(survivor.cores.compactMap { $0.replication.replica(group) }.first)
        let others = cluster.members.keys.sorted().filter { $0 != leader }

        // The first entry is the reservation, and the second is the schema.
        let proposed = replica.last.next.next
        _ = try register("long", on: leader)
        for _ in 0..<100 where replica.last < proposed {
            cluster.deliver()
            for id in others + [leader] { cluster.run(id) }
        }
        try #require(replica.last == proposed && replica.applied < proposed)
        cluster.isolated = [leader]
        let majority = try #require(cluster.members[others[0]]).node.gateway
        try cluster.run(until: "the majority has a new leader") {
            majority.leaders.leader(of: group).map { $0.node.rawValue != leader } ?? false
        }
        let acknowledged = try body(of: register("string", on: others[0]))
        #expect(acknowledged.contains(#""id":3,"#))

        for id in others { try cluster.stop(id) }
        try cluster.run(until: "the survivor leads again") {
            for core in survivor.cores { core.replication.refound(group, after: Term(10_000)) }
            return survivor.node.gateway.leaders.leader(of: group).map { $0.term > Term(10_000) } ?? false
        }
        try cluster.advance(by: .seconds(2))
        let recovered = try body(of: begin("GET", "/subjects/long/versions/1", on: leader))
        #expect(recovered.contains(#""id":2,"#))
    }
}

import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import NIOCore
import Node
import RecordFormats
import RegistryService
import SchemaRegistry
import Synchronization
import TestTraits
import Testing

@testable import Simulator

@Suite(.slow) struct RegistrySimulationTests {
    static let marks: Set<Coverage> = [.schemaRegistered, .registryRequestFailed]

    @Test func registrationsRaceUnderFaultsAndEveryNodeReturnsThem() throws {
        var reached: Set<Coverage> = []
        for (seed, nodes) in [(1, 3), (8, 3), (19, 5)] as [(UInt64, Int)] {
            let world = SimulatedWorld(seed: seed) { profile in
                profile.resize(to: nodes)
                (profile.duration, profile.faultPause, profile.registrars) = (.seconds(6), .seconds(1), 3)
            }
            defer { world.end() }
            try world.live()
            reached.formUnion(world.coverage.keys)
        }
        #expect(reached.isSuperset(of: Self.marks))
    }

    @Test func nodesWithoutAReplicaServeEverythingAndAKilledLeaderIsReplacedWithinASecond() throws {
        let cluster = try ScriptedCluster(nodes: 5)
        #expect(try cluster.register("int", on: 1)["id"]?.integer == 1)
        let outsiders = cluster.nodeIDs.filter { cluster.replica(on: $0) == nil }
        try #require(outsiders.count == 2)
        #expect(try cluster.request("GET", "/schemas/ids/1", on: outsiders[0])["schema"]?.string == #""int""#)

        cluster.kill(try #require(cluster.leader(among: cluster.nodeIDs)))
        let killedAt = cluster.world.queue.now
        #expect(try cluster.request("GET", "/schemas/ids/1", on: outsiders[0])["schema"] != nil)
        #expect(cluster.world.queue.now == killedAt)
        #expect(try cluster.register("long", on: outsiders[0])["id"]?.integer == 2)
        #expect(cluster.world.queue.now - killedAt < 1_000_000_000)
        #expect(try cluster.request("GET", "/subjects/s/versions/latest", on: outsiders[1])["id"]?.integer == 2)
    }

    @Test func aNodeThatRestartsWithoutAMajorityLoadsTheSchemasOfItsReplica() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.register("int", on: 1)
        try cluster.run(for: .seconds(2))
        cluster.node(1)?.checkpointAll {}
        try cluster.run(for: .seconds(1))
        for id in cluster.nodeIDs { cluster.kill(id) }
        cluster.start(1)
        try cluster.run(until: "node 1 has the schema") { cluster.node(1)?.gateway.registry.image.schemaCount == 1 }
        #expect(try cluster.request("GET", "/schemas/ids/2", on: 1)["error_code"]?.integer == 50004)

        cluster.start(2)
        try cluster.run(until: "the topic has a leader") { cluster.leader(among: [1, 2]) != nil }
        #expect(try cluster.register("long", on: 1)["id"]?.integer == 2)
    }

    @Test func aLeaderThatIsCutOffServesKnownSchemasButNothingOutdated() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.register("int", on: 1)
        try cluster.run(for: .seconds(2))
        let old = try #require(cluster.leader(among: cluster.nodeIDs))
        cluster.isolate(old)
        let isolatedAt = cluster.world.queue.now
        #expect(try cluster.request("GET", "/schemas/ids/1?format=serialized", on: old)["schema"] != nil)
        #expect(cluster.world.queue.now - isolatedAt < 1_000_000_000)
        // This node still takes the old leader for the leader, and must not wait for it.
        #expect(try cluster.register("long", on: old % 3 + 1)["id"]?.integer == 2)

        for target in ["/schemas/ids/2", "/subjects/s/versions/latest", "/subjects"] {
            #expect(try cluster.request("GET", target, on: old)["error_code"]?.integer == 50004, "\(target)")
        }
        #expect(try cluster.register("double", on: old)["error_code"]?.integer == 50004)
        #expect(try cluster.register("int", on: old)["id"]?.integer == 1)
        func isReported() -> Bool { cluster.node(old)?.problems.all.contains { $0.kind == .registryUnavailable } ?? false }
        try cluster.run(until: "the node reports the problem", isReported)
        let reportedAt = cluster.world.queue.now
        #expect(try cluster.request("GET", "/subjects/s/versions/1", on: old)["id"]?.integer == 1)
        #expect(cluster.world.queue.now - reportedAt < 1_000_000_000)

        cluster.healNetwork()
        try cluster.run(until: "the problem has ended") { !isReported() }
        #expect(try cluster.register("double", on: old)["id"]?.integer == 3)
    }

    @Test func theLeaderTellsEveryNodeWhichAliasAWriteFollowed() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        let schema = #"{"schema":"\"int\""}"#
        for id in cluster.nodeIDs {
            for alias in ["target-\(id)", ""] {
                #expect(try cluster.response("PUT", "/config/s", #"{"alias":"\#(alias)"}"#, on: id % 3 + 1).alias == "")
                let response = try cluster.response("POST", "/subjects/s/versions", schema, on: id)
                #expect(response.status == 200)
                #expect(response.alias == alias)
            }
        }
    }
}

extension ScriptedCluster {
    private final class Reply: Sendable {
        let response = Mutex<RegistryResponse?>(nil)
    }

    fileprivate func response(_ method: String, _ target: String, _ body: String, on id: Int) throws -> RegistryResponse {
        let reply = Reply()
        node(id)?.gateway.registry.serve(method, target, body: ByteBuffer(string: body), from: RegistryCaller(.anonymous, at: "")) {
            response in
            reply.response.withLock { $0 = response }
        }
        try run(until: "node \(id) responds") { reply.response.withLock { $0 != nil } }
        let response = reply.response.withLock { $0 }
        return try #require(response)
    }

    fileprivate func request(_ method: String, _ target: String, _ body: String = "", on id: Int) throws -> JSONValue {
        try JSONValue(parsing: ArraySlice(response(method, target, body, on: id).body.utf8))
    }

    @discardableResult func register(_ type: String, on id: Int) throws -> JSONValue {
        try request("POST", "/subjects/s/versions", #"{"schema":"\"\#(type)\""}"#, on: id)
    }
}

import ArchiveFormat
import ArchiveRestore
import ClusterMetadata
import Coordination
import Environment
import FeatureInterfaces
import Gateway
import KafkaProtocol
import NIOCore
import Node
import RegistryService
import SchemaRegistry
import ShareDelivery
import ShareGroups
import Storage
import TestTraits
import Testing
import TieredStorage

@testable import Simulator

/// A restore returns each kind of state together with the kinds that it refers to.
@Suite(.slow) struct RestoredStateTests {
    private static let tiered = ["remote.storage.enable": "true"]

    @Test func archivedStateDependsOnlyOnStateThatIsRestoredBeforeIt() {
        for (position, state) in ReplicatedState.archived.enumerated() {
            #expect(state.contract.archiving != .nowhere)
            #expect(state.contract.dependencies.allSatisfy(ReplicatedState.archived[..<position].contains))
        }
    }

    @Test func aRestoreFulfilsTheContractOfEveryKindOfState() throws {
        let old = try original()
        let (admin, topic) = (try SimulatedCommand(on: old), old.world.topics[0].name)
        let accepting = ["errors.deadletterqueue.group.enable": "true"]
        try admin.createTopic("dlq.jobs", partitions: 1, replicationFactor: 1, configs: accepting, validateOnly: false)
        try old.commit(.setGroupConfigs(group: "workers", [ConfigUpdate(name: "errors.deadletterqueue.topic.name", value: "dlq.jobs")]))
        try old.configure("log.retention.ms", "999999999")
        try admin.setStartOffsets([topic: [.init(partition: 0, offset: 0, metadata: "")]], ofShareGroup: "workers")
        for sequence: Int32 in 0..<5 { _ = try old.append(.record(sequence: sequence), on: 1).get() }
        try admin.commit([topic: [.init(partition: 0, offset: 2, metadata: "")]], of: "readers", as: nil)
        let worker = try ScriptedWorker(old)
        try #require(try worker.fetch() == [0, 1, 2, 3, 4])
        try worker.acknowledge([0], .release)
        try worker.acknowledge([1], .reject)
        try worker.acknowledge([2, 3], .accept)
        try old.run(for: .seconds(1))
        try #require(try old.share().failed == 1)
        try #require(try admin.flush(within: .seconds(10)).isEmpty)

        let new = try cluster(seed: 3, sharing: old)
        try restore(into: new)
        let command = try SimulatedCommand(on: new)
        let partition = try #require(new.topicsByName[topic]?.partitions.first?.group)
        for state in ReplicatedState.allCases {
            switch state {
            case .settings: #expect(new.clusterSettings["log.retention.ms"] == "999999999")
            case .schemas: #expect(try status("GET", "/schemas/ids/1", in: new) == 200)
            case .records:
                #expect(try command.awaitExtents(ofTopic: topic) == [0: 0..<5])
                #expect(try command.awaitExtents(ofTopic: "dlq.jobs") == [0: 0..<1])
            case .deliveries:
                let request = ShareStateRequest(group: "workers", partition: partition, operation: .describe(from: 0, rangesMax: 10))
                let figures = try new.perform(on: 1) { $0.gateway.shareStates.perform([request], done: $1) }[0].get()
                #expect(figures.failed == 1 && figures.unfinished.first?.deliveryCount == 1)
                let successor = try ScriptedWorker(new)
                let delivered = try (0..<3).flatMap { _ in try successor.fetch() }
                #expect(delivered.sorted() == [0, 4])
            case .groups: #expect(try command.committedOffsets(of: "readers") == [topic: [0: 2]])
            case .producers, .publishing, .mirroring: #expect(state.contract.archiving == .nowhere)
            }
        }
    }

    @Test func recordsWaitForTheirSchemaAndANamedRestoreBringsIt() throws {
        let old = try original()
        old.store.intercept { request in
            guard case .write(let name) = request, name.contains(RegistryTopic.name) else { return nil }
            return .unavailable("it is down")
        }
        // More uploads than may run at once wait for the registry's.
        let admin = try SimulatedCommand(on: old)
        try admin.createTopic("wide", partitions: 5, replicationFactor: 1, configs: Self.tiered, validateOnly: false)
        _ = try admin.awaitExtents(ofTopic: "wide")
        let partitions = try #require(old.topicsByName["wide"]).partitions.map(\.group)
        for partition in partitions {
            let batch = try AppendBatch.record(bytes: 6000)
            _ = try old.perform(on: 1) { $0.engine.append(batch, to: partition, done: $1) }.get()
        }
        let archivers = partitions.compactMap { old.core(1)?.engine.partition($0)?.archiver }
        try old.run(for: .seconds(13))
        #expect(archivers.contains { $0.uploadTrouble?.contains("must be archived first") == true })
        #expect(old.recordObjects == [])
        old.store.intercept(nil)
        try old.run(for: .seconds(10))
        try old.run(until: "the records are archived") { archivers.count { $0.manifestEnd == 1 } == 5 }

        let new = try cluster(seed: 3, sharing: old)
        try restore(into: new) { $0.topics = ["wide"] }
        #expect(try status("GET", "/schemas/ids/1", in: new) == 200)
        // The rest may follow with other options.
        try restore(into: new) { ($0.topics, $0.isLatest) = ([old.world.topics[0].name], true) }
    }

    @Test func aBacklogWaitsForTheRegistryOnceAndNewerRecordsWaitAgain() throws {
        let cluster = try ScriptedCluster.archiving(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3], configs: Self.tiered)
        try #require(try status("POST", "/subjects/s/versions", #"{"schema":"\"int\""}"#, in: cluster) == 200)
        try cluster.appendRecords(1)
        try cluster.awaitManifest(end: 1)
        for (one, other) in [(0, 1), (0, 2), (1, 2)] {
            cluster.world.network.shape(between: one, and: other, roundTrip: .milliseconds(200), bytesPerSecond: 1 << 30)
        }
        try cluster.run(for: .seconds(8))
        let registry = try #require(cluster.topicsByName[RegistryTopic.name]?.partitions.first?.group)
        try #require(cluster.core(1)?.engine.partition(registry)?.isLeading == false)

        // Each record is one object. Logging it takes one round trip, and a wait for the registry takes three.
        for _ in 0..<30 { _ = try cluster.beginAppend(.record(), on: 1) }
        try cluster.run(for: .seconds(11))
        #expect(cluster.replica(on: 1)?.archiver?.manifestEnd == 31)

        cluster.store.intercept { request in
            guard case .write(let name) = request, name.contains(RegistryTopic.name) else { return nil }
            return .unavailable("it is down")
        }
        try #require(try status("POST", "/subjects/t/versions", #"{"schema":"\"long\""}"#, in: cluster) == 200)
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(4))
        #expect(cluster.replica(on: 1)?.archiver?.manifestEnd == 31)
    }

    @Test func aClusterWithOtherSchemasNeedsConsent() throws {
        let old = try original()
        try old.appendRecords(1)
        try #require(try SimulatedCommand(on: old).flush(within: .seconds(10)).isEmpty)
        let new = try cluster(seed: 3, sharing: old)
        let configs = ["cleanup.policy": "compact", "delete.retention.ms": "86400000", "remote.storage.enable": "false"]
        try SimulatedCommand(on: new).createTopic(
            RegistryTopic.name, partitions: 1, replicationFactor: 1, configs: configs, validateOnly: false)
        let topic = old.world.topics[0].name
        let refusal = #expect(throws: ArchiveProblem.self) { try restore(into: new) { $0.topics = [topic] } }
        #expect(refusal?.description.contains("the cluster has another schema registry") == true)
        #expect(new.topicsByName[topic] == nil)
        try restore(into: new) { ($0.topics, $0.acceptsLoss) = ([topic], true) }
        #expect(new.topicsByName[topic] != nil)
    }

    // MARK: - Scripts

    /// Only a flush uploads less than 5,000 bytes.
    private func cluster(seed: UInt64, sharing other: ScriptedCluster? = nil) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster.archiving(seed: seed) { ($0.objectBytesMax, $0.keepInherited) = (5000, .seconds(600)) }
        if let other { cluster.store.share(other.bucket) }
        return cluster
    }

    /// A cluster with an empty topic, and with a schema that is newer than its recovery point.
    private func original() throws -> ScriptedCluster {
        let old = try cluster(seed: 1)
        let (admin, topic) = (try SimulatedCommand(on: old), old.world.topics[0].name)
        try admin.createTopic(topic, partitions: 1, replicationFactor: 1, configs: Self.tiered, validateOnly: false)
        _ = try admin.awaitExtents(ofTopic: topic)
        try #require(try admin.flush(within: .seconds(10)).isEmpty)
        // A flush goes on for 2 s after its last request.
        try old.run(for: .seconds(3))
        try #require(try status("POST", "/subjects/s/versions", #"{"schema":"\"int\""}"#, in: old) == 200)
        return old
    }

    private func restore(into cluster: ScriptedCluster, adjust: (inout RestoreRequest) -> Void = { _ in }) throws {
        var request = RestoreRequest()
        request.takesOver = true
        adjust(&request)
        let failures = try SimulatedCommand(on: cluster).restore(request)
        try #require(failures == [])
    }

    private func status(_ method: String, _ target: String, _ body: String = "", in cluster: ScriptedCluster) throws -> Int {
        let (statuses, caller) = (Recorded<Int>(), RegistryCaller(.anonymous, at: ""))
        cluster.node(1)?.gateway.registry.serve(method, target, body: ByteBuffer(string: body), from: caller) { statuses.add($0.status) }
        try cluster.run(until: "the registry responds") { !statuses.all.isEmpty }
        return statuses.all[0]
    }
}

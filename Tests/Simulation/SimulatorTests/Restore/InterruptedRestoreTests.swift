import ArchiveFormat
import ArchiveRestore
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Storage
import TestTraits
import Testing

@testable import Simulator

/// Kills a restore after each of its writes. Each cluster has its own event queue, so one that the test does not run appears stopped.
@Suite(.slow) struct InterruptedRestoreTests {
    private static let topics: [String: [Int32]] = ["orders": [0, 1], "payments": [0]]
    private static let groups = ["audit", "billing"]
    /// How the writes of a whole restore begin, in their order.
    private static let writes: [String] = [
        "set archive.restore", "README.txt",
        "recovery/handover/", "recovery/handover/", "manifest/recovery/handover/",
        "manifest/owner", "manifest/owner",
        "set log.retention.ms", "create orders", "create payments", "commit audit", "commit billing",
        "delete archive.restore", "flush",
        "recovery/handover/", "recovery/handover/", "manifest/recovery/handover/",
    ]

    /// What a restore must bring back.
    private struct Content: Equatable {
        var batches: [String: [ByteBuffer]] = [:]
        var offsets: [String: [String]] = [:]
        var topicSettings: [String: [String: String]] = [:]
        var clusterSettings: [String: String] = [:]
    }

    @Test func theInterruptionsCoverEveryWriteOfARestore() throws {
        let command = try SimulatedCommand(on: cluster(seed: 3, sharing: original()))
        #expect(try command.restore() == [])
        let isExpected = command.writes.all.elementsEqual(Self.writes) { $0.hasPrefix($1) }
        #expect(isExpected, "\(command.writes.all)")
    }

    @Test(arguments: 1...writes.count) func aSecondRunCompletesAnInterruptedRestore(writes: Int) throws {
        let old = try original()
        let new = try interruptRestore(of: old, after: writes)
        try restore(into: new, expecting: content(of: old))
        #expect(try ArchiveOwner.read(in: old.bucket)?.epoch == 2)
    }

    /// With `--latest`, the offsets come from the groups' files, which the interrupted owner may have replaced.
    @Test(arguments: 1...writes.count, [false, true]) func anotherClusterCompletesAnInterruptedRestore(writes: Int, isLatest: Bool) throws {
        let old = try original()
        var request = RestoreRequest()
        request.isLatest = isLatest
        _ = try interruptRestore(of: old, after: writes)
        try restore(request, into: cluster(seed: 5, sharing: old), expecting: content(of: old))
    }

    @Test(arguments: 1...writes.count) func aReclaimUndoesAnInterruptedRestore(writes: Int) throws {
        let old = try original()
        _ = try interruptRestore(of: old, after: writes)
        try produceAndCommit(in: old, offset: 3)
        #expect(try SimulatedCommand(on: old, killedAfter: 1).reclaim() == nil)
        #expect(try SimulatedCommand(on: old).reclaim() == [])
        try old.run(for: .seconds(2))
        #expect(old.problems(on: 1) == [])
        try restore(into: cluster(seed: 5, sharing: old), expecting: content(of: old))
    }

    // MARK: - Scripts

    private func cluster(seed: UInt64, sharing other: ScriptedCluster? = nil) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster.archiving(seed: seed) { ($0.heartbeatInterval, $0.keepInherited) = (.seconds(1), .seconds(600)) }
        if let other { cluster.store.share(other.bucket) }
        return cluster
    }

    private func original() throws -> ScriptedCluster {
        let old = try cluster(seed: 1)
        let admin = try SimulatedCommand(on: old)
        try old.configure("log.retention.ms", "999999999")
        for (name, partitions) in Self.topics.sorted(by: { $0.key < $1.key }) {
            let configs = ["remote.storage.enable": "true", "max.message.bytes": "5000"]
            try admin.createTopic(name, partitions: Int32(partitions.count), replicationFactor: 1, configs: configs, validateOnly: false)
            _ = try admin.awaitExtents(ofTopic: name)
        }
        try produceAndCommit(in: old, offset: 1)
        try #require(try admin.flush(within: .seconds(10)).isEmpty)
        try old.run(for: .seconds(2))
        return old
    }

    /// Appends two records to each partition. The first group commits `offset`, and the second the next one.
    private func produceAndCommit(in cluster: ScriptedCluster, offset: Int64) throws {
        let partitions: [RaftGroupID] = cluster.topicsByName.values.flatMap(\.partitions).map(\.group).sorted()
        for (number, partition) in (partitions + partitions).enumerated() {
            let batch = try AppendBatch.record(bytes: number + 1)
            _ = try cluster.perform(on: 1) { $0.engine.append(batch, to: partition, done: $1) }.get()
        }
        let client = try SimulatedCommand(on: cluster)
        for (group, offset) in zip(Self.groups, offset...) {
            let offsets = Self.topics.mapValues { $0.map { RecoveryPoint.Offset(partition: $0, offset: offset, metadata: "\"ä\"\n\u{0}") } }
            try client.commit(offsets, of: group, as: nil)
        }
    }

    /// - Returns: the new cluster, after it has restarted and archived whatever it has got.
    private func interruptRestore(of old: ScriptedCluster, after writes: Int) throws -> ScriptedCluster {
        let new = try cluster(seed: 3, sharing: old)
        try #require(try SimulatedCommand(on: new, killedAfter: writes).restore() == nil)
        new.kill(1)
        new.start(1)
        try new.run(for: .seconds(2))
        _ = try new.flush()
        // An owner that stops between its first recovery point and its first heartbeat counts as running.
        try new.run(for: .milliseconds(500))
        let isReleased = Self.writes.prefix(writes).contains("delete archive.restore")
        let response = try SimulatedCommand(on: new).fetchOffsets(of: Self.groups[0], in: Self.topics)
        #expect(response.errorCode == (isReleased ? ErrorCode.none : .coordinatorLoadInProgress), "consumers wait for their offsets")
        return new
    }

    private func restore(_ request: RestoreRequest = RestoreRequest(), into cluster: ScriptedCluster, expecting expected: Content) throws {
        try #require(try SimulatedCommand(on: cluster).restore(request) == [])
        #expect(try content(of: cluster) == expected)
        #expect(try ArchiveInventory(reading: cluster.bucket).handover == Handover())
        #expect(cluster.problems(on: 1) == [])
        #expect(cluster.bucket.violation == nil)
    }

    private func content(of cluster: ScriptedCluster) throws -> Content {
        var content = Content()
        content.clusterSettings = cluster.clusterSettings.filter { $0.key.hasPrefix("log.") }
        for (name, topic) in cluster.topicsByName {
            content.topicSettings[name] = topic.configs.filter { $0.key != "archive.origin" }
            for (index, partition) in topic.partitions.enumerated() {
                let replica = try #require(cluster.core(1)?.engine.partition(partition.group))
                content.batches["\(name)-\(index)"] = try replica.allBatches().map(\.bytes)
            }
        }
        let client = try SimulatedCommand(on: cluster)
        for group in Self.groups {
            let partitions = try client.fetchOffsets(of: group, in: Self.topics).topics.flatMap(\.partitions)
            try #require(partitions.count { $0.committedOffset > 0 } == 3)
            content.offsets[group] = partitions.map { "\($0.committedOffset) \($0.metadata ?? "")" }
        }
        return content
    }
}

import Environment
import Gateway
import Node
import RecordLog
import Storage
import Testing
import TransactionCoordinator

@testable import Simulator

/// When the controller takes recovery points, and what depends on them. `WholeNodeMutantTests` shows that they are consistent.
@Suite struct RecoveryPointTests {
    /// One node, whose every batch becomes an object at once. It returns after the first recovery point.
    private func cluster(interval: Duration, configs: [String: String] = [:], mutant: Mutant? = nil) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 1, mutant: mutant) { profile in
            (profile.traffic.isArchived, profile.traffic.shrinksArchiveLimits) = (true, false)
            (profile.limits.archive.objectBytesMax, profile.limits.archive.delayMax) = (1, interval)
        }
        cluster.world.queue.isCalm = true
        try cluster.run(until: "the feature level is the newest") { cluster.metadata(on: 1)?.featureLevel == .archiveManifest }
        try cluster.createPartition(on: [1], configs: configs)
        try cluster.run(until: "the first recovery point is published") { ends(of: cluster) == [0] }
        return cluster
    }

    private func ends(of cluster: ScriptedCluster) -> [Int64]? {
        (try? RecoveryPoint.all(throughOwnerEpoch: 1, in: cluster.bucket))?.first?.topics.first?.ends
    }

    private func isStalled(_ cluster: ScriptedCluster) -> Bool {
        cluster.node(1)?.problems.all.contains { $0.kind == .recoveryPointStalled } ?? false
    }

    @Test func anIdleClusterDoesNotRewriteItsPoint() throws {
        let cluster = try cluster(interval: .seconds(2))
        try cluster.appendRecords(3)
        try cluster.run(until: "the point covers the records") { ends(of: cluster) == [3] }
        let requests = cluster.recordRequests { _, _ in nil }
        try cluster.run(for: .seconds(10))
        #expect(!requests.all.contains(.write(RecoveryPoint.name(ownerEpoch: 1))))
    }

    @Test func aPointThatCannotBePublishedIsAHealthProblem() throws {
        let cluster = try cluster(interval: .seconds(2))
        cluster.store.intercept { $0 == .write(RecoveryPoint.name(ownerEpoch: 1)) ? .refused("no") : nil }
        try cluster.appendRecords(1)
        try cluster.run(for: .seconds(310))
        #expect(isStalled(cluster) && ends(of: cluster) == [0])
        cluster.store.intercept(nil)
        try cluster.run(until: "the point is published, and the problem is gone") { ends(of: cluster) == [1] && !isStalled(cluster) }
    }

    /// A restore would drop the second value of the key, so the first must stay.
    @Test(arguments: [nil, Mutant.compactionPassesRecoveryPoint])
    func transactionsAfterThePointReplaceNoArchivedRecord(mutant: Mutant?) throws {
        let configs = ["cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"]
        let cluster = try cluster(interval: .seconds(40), configs: configs, mutant: mutant)
        let producer = ProducerIdentity(id: 7, epoch: 0)
        for number in 1...2 as ClosedRange<UInt64> {
            let batch = KeyedBatch(
                changes: [.init(key: "key", value: "\(number)")], timestamp: SimulatedClock.epoch, producer: producer,
                sequence: Int32(number) - 1, transaction: number)
            _ = try cluster.append(batch.encoded, on: 1).get()
            let commit = TransactionEnd(producerID: producer.id, producerEpoch: 0, commits: true, serial: number, coordinatorEpoch: 0)
            try cluster.perform(on: 1) { $0.engine.endTransaction(commit, in: cluster.partition, done: $1) }.get()
        }
        try cluster.run(for: .seconds(10))
        #expect(ends(of: cluster) == [0])
        #expect((cluster.replica(on: 1)?.inspector.archiveCleanedUpTo == 0) == (mutant == nil))
        try cluster.run(until: "the next point lets the compaction go on") { cluster.replica(on: 1)?.inspector.archiveCleanedUpTo == 4 }
    }
}

import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaRecords
import NIOCore
import Node
import Replication
import Storage
import TestTraits
import Testing

@testable import Simulator

/// Makes each recurring job of node 1 fail, reads the verdict, and removes the cause.
@Suite(.slow) struct FailingJobTests {
    private struct Fault {
        var cluster: ScriptedCluster
        var code: String
        /// A part of the subject's name, and a part of the last error.
        var subject: String
        var error: String
        var remedy: () throws -> Void
    }

    private static let directory = "partitions/\(RaftGroupID.firstPartition)"

    @Test(arguments: Job.allCases) func aJobThatKeepsFailingIsInTheVerdictUntilItSucceeds(job: Job) throws {
        guard let fault = try fail(job) else { return }
        let cluster = fault.cluster
        let node = try #require(cluster.node(1))
        let jobs = node.environment.jobs
        func reports() -> [String] {
            let overdue = jobs.overdue.filter { $0.job == job }
            return zip(overdue, jobs.names(of: overdue.map(\.subject))).map { "\($1): \($0.cause ?? "")" }
        }
        func codes() -> [String] { HealthVerdict(node.gateway.health.facts).problems.map(\.kind.rawValue) }
        func run(until isDone: () -> Bool) throws {
            for _ in 0..<400 where !isDone() { try cluster.run(for: .seconds(1)) }
        }

        func isReported() -> Bool { reports().contains { $0.contains(fault.subject) && (fault.error.isEmpty || $0.contains(fault.error)) } }
        try run(until: isReported)
        #expect(isReported(), "\(reports())")
        #expect(codes().contains(fault.code), "\(codes())")
        try fault.remedy()
        try run { reports().isEmpty && !codes().contains(fault.code) }
        #expect(reports().isEmpty && !codes().contains(fault.code), "\(reports()) \(codes())")
    }

    @Test func aJobThatHangsIsInTheVerdict() throws {
        let cluster = try makePartition()
        cluster.world.nodes[0].slowdown.begin(until: cluster.world.queue.now + 130_000_000_000)
        cluster.node(1)?.checkpointAll {}
        try cluster.run(for: .seconds(125))
        #expect(cluster.node(1)?.problems.all.contains { $0.kind == .jobFailing && $0.text.contains("checkpoint") } == true)
        try cluster.run(for: .seconds(10))
        #expect(!cluster.problems(on: 1).contains(.jobFailing))
    }

    @Test(arguments: [Job.checkpoint, .scrubbing, .erasure]) func aDeletedTopicEndsTheProblemsOfItsJobs(job: Job) throws {
        let cluster = try #require(try fail(job)).cluster
        func isReported() -> Bool {
            cluster.node(1)?.environment.jobs.overdue.contains { $0.job == job && $0.subject == .group(cluster.partition) } == true
        }
        for _ in 0..<400 where !isReported() { try cluster.run(for: .seconds(1)) }
        try #require(isReported())
        try cluster.commit(.deleteTopic(id: cluster.world.topics[0].id))
        try cluster.run(for: .seconds(70))
        #expect(!isReported())
    }

    /// - Returns: nil for the jobs that need a real machine. `Tests/Clients/monitoring/test_failing_jobs.py` reads them from here.
    private func fail(_ job: Job) throws -> Fault? {
        switch job {
        case .auditLog, .fileReload, .mirror, .tokenKeys: return nil
        case .checkpoint:
            let cluster = try makePartition()
            defer { cluster.node(1)?.checkpointAll {} }
            return forbidWrites(to: Self.directory, in: cluster, code: "job_failing")
        case .retention: return try disputeClocks()
        case .compaction:
            let cluster = try makePartition(configs: ["cleanup.policy": "compact", "segment.bytes": "1048576"])
            for key in ["a", "a", "b", "b"] {
                var builder = RecordBatchBuilder()
                let value = ByteBuffer(repeating: 1, count: 400_000)
                try builder.append(key: ByteBuffer(string: key), value: value, timestamp: SimulatedClock.epoch)
                _ = try cluster.append(AppendBatch(bytes: builder.finish(), recordCount: 1, maxTimestamp: SimulatedClock.epoch), on: 1)
                    .get()
            }
            return forbidWrites(to: Self.directory, in: cluster, code: "not_compacted")
        case .erasure:
            let cluster = try makePartition { $0.limits.disk.erasureMax = .seconds(20) }
            try cluster.deleteRecords(before: 1)
            return forbidWrites(to: Self.directory, in: cluster, code: "erasure_overdue")
        case .scrubbing: return try hideSegment()
        case .stateFiles:
            let cluster = try makePartition()
            let fault = forbidWrites(to: "clock", in: cluster, code: "job_failing", subject: "the history of the clock")
            try cluster.restart()
            return fault
        case .upload: return try refuseWrites(code: "not_archived", subject: "partition")
        case .archiveUpkeep: return try refuseWrites(code: "not_archived", subject: "heartbeat")
        case .recoveryPoint: return try refuseWrites(code: "recovery_point_stalled", subject: "recovery point", error: "")
        case .publishing:
            let cluster = try makePartition(configs: ["seaweedmq.topic": "kafka/a"])
            return Fault(cluster: cluster, code: "publishing_stalled", subject: "partition", error: "no SeaweedMQ broker") {
                try cluster.commit(.setTopicConfigs(topic: cluster.world.topics[0].id, [ConfigUpdate(name: "seaweedmq.topic", value: nil)]))
            }
        case .deadLetters:
            let cluster = try ScriptedCluster(nodes: 1)
            try cluster.createQueue(records: 1, settings: ["errors.deadletterqueue.topic.name": "dlq.jobs"])
            let worker = try ScriptedWorker(cluster)
            try worker.acknowledge(worker.fetch(), .reject)
            return Fault(cluster: cluster, code: "dead_letters_stalled", subject: "simulated-0", error: "dlq.jobs does not exist") {
                try cluster.createDeadLetterTopic()
            }
        case .offsetsTopic:
            let cluster = try ScriptedCluster(nodes: 3)
            try cluster.enableOffsetsTopic(on: [1])
            return isolate(cluster, code: "offsets_topic_stalled", subject: "__consumer_offsets")
        case .schemaRegistry:
            let cluster = try ScriptedCluster(nodes: 3)
            try cluster.register("int", on: 1)
            return isolate(cluster, code: "registry_unavailable", subject: "__martlet_schemas")
        }
    }

    /// One node, and a partition with two records.
    private func makePartition(configs: [String: String] = [:], adjust: (inout Profile) -> Void = { _ in }) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 1, adjust: adjust)
        try cluster.createPartition(on: [1], configs: configs)
        try cluster.appendRecords(2)
        return cluster
    }

    private func forbidWrites(to path: String, in cluster: ScriptedCluster, code: String, subject: String = "partition") -> Fault {
        cluster.world.nodes[0].disk.faults.unwritable = [path]
        return Fault(cluster: cluster, code: code, subject: subject, error: path) { cluster.world.nodes[0].disk.faults.unwritable = [] }
    }

    private func hideSegment() throws -> Fault {
        let cluster = try makePartition { $0.limits.scrub.interval = .seconds(10) }
        cluster.node(1)?.checkpointAll {}
        try cluster.run(for: .seconds(1))
        let disk = cluster.world.nodes[0].disk
        let segment = try #require(try disk.list(Self.directory).first { $0.hasSuffix(".log") })
        disk.faults.inaccessible = ["\(Self.directory)/\(segment)"]
        return Fault(cluster: cluster, code: "job_failing", subject: "partition", error: segment) { disk.faults.inaccessible = [] }
    }

    private func disputeClocks() throws -> Fault {
        let cluster = try ScriptedCluster(nodes: 2) { $0.limits.recordLog.retentionInterval = .seconds(1) }
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(1)
        let hour: Int64 = 3_600_000_000_000
        for id in cluster.nodeIDs { cluster.kill(id) }
        cluster.world.nodes[0].clock.setWall(by: hour)
        for id in cluster.nodeIDs { cluster.start(id) }
        return Fault(cluster: cluster, code: "job_failing", subject: "partition", error: "clock") {
            cluster.world.nodes[0].clock.setWall(by: -hour)
        }
    }

    private func refuseWrites(code: String, subject: String, error: String = "no uploads today") throws -> Fault {
        let cluster = try ScriptedCluster.archiving { limits in
            limits.heartbeatInterval = .seconds(4)
            limits.delayMax = .seconds(2)
        }
        try cluster.createPartition(on: [1])
        try cluster.archiveRecords(1)
        cluster.store.intercept { if case .write = $0 { .refused("no uploads today") } else { nil } }
        try cluster.appendRecords(1)
        return Fault(cluster: cluster, code: code, subject: subject, error: error) { cluster.store.intercept { _ in nil } }
    }

    private func isolate(_ cluster: ScriptedCluster, code: String, subject: String) -> Fault {
        cluster.isolate(1)
        return Fault(cluster: cluster, code: code, subject: subject, error: "") { cluster.healNetwork() }
    }
}

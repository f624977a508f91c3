import Foundation
package import KafkaClient
import KafkaMessages
import Synchronization

/// Measures what a consumer group and a producer see when the group's coordinator fails. Somebody else kills the node.
package final class FailoverBench: Sendable {
    package struct Report: Encodable, Sendable {
        package var failedNode: Int32
        package var newCoordinator: Int32
        /// The longest time between two acknowledged commits of one member.
        package var commitPauseMs: Int
        /// The longest time between two acknowledged records.
        package var producePauseMs: Int
        /// Nil if the server does not report generations.
        package var generationBefore: Int32?
        package var generationAfter: Int32?
        package var records: Int
        package var lostRecords: Int
        package var repeatedRecords: Int
    }

    private enum Phase: Comparable {
        case joining
        case producing
        /// The producer waits for its last acknowledgement.
        case flushing
        /// The members read the remaining records.
        case draining
        case ended
    }

    package static let members = 3
    private static let partitions: Int32 = 6
    /// How long the load runs before the coordinator is announced, and after the failover.
    private static let margin: Duration = .seconds(1)

    /// Of the topic and of the group. Each run has its own, so that the members of an interrupted run cannot delay it.
    package let name = "bench-failover-\(UUID().uuidString.prefix(8).lowercased())"
    private let client: KafkaClient
    private let load: FailoverLoad
    private let failureWait: Duration
    private let phase = Mutex(Phase.joining)
    private let isInterrupted = Atomic(false)

    /// - Parameter failureWait: how long to wait for the coordinator to be killed.
    package init(bootstrap: [BrokerAddress], options: ClientOptions, failureWait: Duration) {
        var options = options
        options.retryBackoff = FailoverLoad.interval
        options.waits = { _ in }
        client = KafkaClient(bootstrap: bootstrap, options: options)
        load = FailoverLoad(client, name: name)
        self.failureWait = failureWait
    }

    /// Creates the topic and the group, measures, and deletes both.
    ///
    /// - Parameters:
    ///   - announce: called with the coordinator's id when it is time to kill that node.
    ///   - warn: called if the topic or the group cannot be deleted.
    /// - Throws: `CancellationError` after ``interrupt()``.
    package func run(announce: @escaping @Sendable (Int32) -> Void, warn: (String) -> Void) async throws -> Report {
        let nodes = try await client.cluster().brokers.count
        guard nodes >= 3 else { throw CommandRefusal("a failover needs three running nodes, and this cluster has \(nodes)") }
        _ = try await client.ensureTopic(NewTopic(name: name, partitions: Self.partitions, replicationFactor: 3))
        let result = await Task { try await measure(announce) }.result
        do throws(KafkaClientError) {
            // A retry after the node's failure may find that the first attempt has deleted the topic.
            do throws(KafkaClientError) { try await client.deleteTopics([name]) } catch {
                if error.code != .unknownTopicOrPartition { throw error }
            }
            // Deleting the topic has deleted the group's offsets, and an empty group may have gone with them.
            do throws(KafkaClientError) { try await client.deleteGroup(name) } catch { if error.code != .groupIdNotFound { throw error } }
        } catch {
            warn("the topic or the group \(name) remains: \(error)")
        }
        await client.close()
        return try result.get()
    }

    /// Ends the measurement without a result. ``run(announce:warn:)`` still deletes the topic and the group.
    package func interrupt() { isInterrupted.store(true, ordering: .relaxed) }

    private func measure(_ announce: @escaping @Sendable (Int32) -> Void) async throws -> Report {
        try await withThrowingTaskGroup(of: Report?.self) { tasks in
            for member in 0..<Self.members {
                tasks.addTask {
                    try await self.load.consume(as: member) { self.phase.withLock { $0 == .ended } }
                    return nil
                }
            }
            tasks.addTask {
                try await self.reach(.producing)
                try await self.load.produce { self.phase.withLock { $0 == .flushing } }
                self.phase.withLock { $0 = .draining }
                return nil
            }
            tasks.addTask { try await self.observe(announce) }
            // An interruption fails this task, which cancels the others.
            tasks.addTask {
                try await self.reach(.ended)
                return nil
            }
            var report: Report?
            for try await result in tasks { report = result ?? report }
            guard let report else { throw KafkaClientError.invalid("cancelled") }
            return report
        }
    }

    private func observe(_ announce: @Sendable (Int32) -> Void) async throws -> Report {
        try await require("the group's members have no partitions") {
            let group = try await describeGroup()
            return group.state == "Stable" && group.members.count { $0.assigned?.isEmpty == false } == Self.members
        }
        phase.withLock { $0 = .producing }
        try await awaitProgress()
        load.restartPauses()
        try await Task.sleep(for: Self.margin)
        let before = try await describeGroup()
        announce(before.coordinator)
        try await awaitFailure(of: before.coordinator)
        try await awaitProgress()
        try await Task.sleep(for: Self.margin)
        phase.withLock { $0 = .flushing }
        try await reach(.draining)
        // Records that have not arrived by then count as lost.
        _ = try await wait(atMost: client.options.retryTimeout) { load.tally.missing == 0 }
        let after = try await describeGroup()
        let tally = load.tally
        phase.withLock { $0 = .ended }
        return Report(
            failedNode: before.coordinator, newCoordinator: after.coordinator, commitPauseMs: Int(tally.commits.longest / .milliseconds(1)),
            producePauseMs: Int(tally.writes.longest / .milliseconds(1)), generationBefore: before.generation,
            generationAfter: after.generation, records: tally.acknowledged, lostRecords: tally.missing, repeatedRecords: tally.repeated)
    }

    /// Needs no time limit: the task that begins the phase has one, and its failure cancels the others.
    private func reach(_ awaited: Phase) async throws {
        while phase.withLock({ $0 < awaited }) {
            if isInterrupted.load(ordering: .relaxed) { throw CancellationError() }
            try await Task.sleep(for: FailoverLoad.interval)
        }
    }

    /// Waits until the producer and every member have succeeded once more.
    private func awaitProgress() async throws {
        let start = ContinuousClock.now
        try await require("records or commits are not acknowledged") {
            let tally = load.tally
            return tally.writes.clients(after: start) == 1 && tally.commits.clients(after: start) == Self.members
        }
    }

    private func awaitFailure(of node: Int32) async throws {
        var coordinator = node
        let hasFailed = try await wait(atMost: failureWait) {
            // In this order: if the node responds afterwards, it was alive when the group was described.
            let described = try await describeGroup().coordinator
            guard await responds(node) else { return true }
            coordinator = described
            return false
        }
        guard hasFailed else { throw KafkaClientError.invalid("node \(node) was not killed within \(failureWait) (--wait)") }
        guard coordinator == node else {
            throw KafkaClientError.invalid("the group had moved to node \(coordinator) before node \(node) stopped: measure again")
        }
        try await require("node \(node) still coordinates the group") { try await describeGroup().coordinator != node }
    }

    private func responds(_ node: Int32) async -> Bool {
        do throws(KafkaClientError) {
            _ = try await client.send(MetadataRequest.with { $0.topics = [] }, to: .node(node))
            return true
        } catch {
            return false
        }
    }

    /// Only a description with explanations has the generation.
    private func describeGroup() async throws -> GroupDescription { try await client.describeGroups([name], explaining: true)[0] }

    private func require(_ failure: String, _ condition: () async throws -> Bool) async throws {
        let limit = client.options.retryTimeout
        guard try await wait(atMost: limit, condition) else { throw KafkaClientError.invalid("\(failure) after \(limit) (--timeout)") }
    }

    /// - Returns: whether the condition was met in time.
    private func wait(atMost limit: Duration, _ condition: () async throws -> Bool) async throws -> Bool {
        let deadline = ContinuousClock.now + limit
        while try await !condition() {
            guard ContinuousClock.now < deadline else { return false }
            try await Task.sleep(for: .milliseconds(100))
        }
        return true
    }
}

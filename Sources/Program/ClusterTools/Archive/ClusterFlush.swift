import AdminProtocol
import ArchiveRestore
import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// Has all nodes upload what waits for the archive.
package enum ClusterFlush {
    /// How long uploads may fail without any progress before the command gives up.
    private static let failureTimeMax: Duration = .seconds(10)

    /// What the nodes have reported so far.
    private struct Tally {
        /// The partitions that are not flushed yet, by topic.
        var missing: [String: Set<Int32>] = [:]
        var waiting = 0
        var waitingBytes: Int64 = 0
        var troubles: [String] = []
        /// The nodes' reports of objects that are missing from the archive.
        var losses: [String] = []
        /// Why a node could not be asked.
        var silent: [String] = []

        var missingCount: Int { missing.values.reduce(0) { $0 + $1.count } }
        var isDone: Bool { waiting == 0 && silent.isEmpty && missingCount == 0 }

        /// Whether the two show the same amount of work.
        func isAsFar(as other: Tally) -> Bool {
            (missingCount, waiting) == (other.missingCount, other.waiting) && waitingBytes >= other.waitingBytes
        }

        var shortfall: String {
            let partitions = missing.sorted { $0.key < $1.key }.flatMap { topic, indexes in indexes.sorted().map { "\(topic)-\($0)" } }
            let more = partitions.count > 10 ? " and \(partitions.count - 10) more" : ""
            let what = partitions.isEmpty ? "offsets or settings" : "records of \(partitions.prefix(10).joined(separator: ", "))\(more)"
            let guess = "the uploads did not finish in time, a Raft group has no leader, or the cluster has just started and delays uploads"
            return "\(what) are not archived: \((troubles + silent).first ?? guess)"
        }
    }

    /// - Returns: the number of archived topics, and the nodes' reports of missing objects.
    package static func run(_ client: KafkaClient, within limit: Duration) async throws -> (topics: Int, losses: [String]) {
        let id = Int64.random(in: 1 ... .max)
        let deadline = ContinuousClock.now + limit
        var tally = Tally()
        var lastProgress = ContinuousClock.now
        while true {
            let before = tally
            tally = try await Self.poll(id, client, after: before)
            if tally.isDone { return (tally.missing.count, tally.losses) }
            let now = ContinuousClock.now
            if tally.troubles.isEmpty || !tally.isAsFar(as: before) { lastProgress = now }
            guard now < deadline, now - lastProgress < Self.failureTimeMax else { throw ArchiveProblem(tally.shortfall) }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Asks every node to begin or continue the flush. A partition stays flushed when its leadership moves.
    private static func poll(_ id: Int64, _ client: KafkaClient, after before: Tally) async throws -> Tally {
        var tally = Tally()
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: []) }
        try view.requireDirectListener()
        for broker in view.brokers {
            let status: NodeAccount
            let reply: FlushArchiveReply?
            do throws(KafkaClientError) {
                let connection = try await client.connection(to: .node(broker.id))
                reply = try await connection.administer(FlushArchive.with { $0.id = id })
                status = try await connection.account()
            } catch {
                guard error.code != .clusterAuthorizationFailed else {
                    throw ArchiveProblem("this user is not authorized: it needs Alter on the cluster")
                }
                tally.silent.append("node \(broker.id) does not respond: \(error)")
                continue
            }
            guard let reply else { throw ArchiveProblem("node \(broker.id) cannot flush the archive: upgrade it first") }
            if let node = status.node, node != broker.id {
                tally.silent.append("the advertised address of node \(broker.id) leads to node \(node)")
            }
            tally.waiting += Int(reply.waiting)
            tally.waitingBytes += status.archives.reduce(0) { $0 + $1.waitingBytes }
            let troubles = status.archives.compactMap(\.trouble) + status.problems.filter { $0.kind == "not_archived" }.map(\.text)
            tally.troubles += troubles.map { "node \(broker.id): \($0)" }
            tally.losses += status.problems.filter { $0.kind == NodeProblem.Kind.archiveIncomplete.rawValue }.map(\.text)
            for topic in reply.topics {
                let missing = tally.missing[topic.name] ?? before.missing[topic.name] ?? Set(0..<max(0, topic.partitionCount))
                tally.missing[topic.name] = missing.subtracting(topic.partitions)
            }
        }
        return tally
    }
}

package import KafkaClient
import NIOCore
import NIOPosix

/// Benchmarks consume-transform-produce transactions: records to many partitions, a group offset, then the commit.
package struct TransactionBench: Sendable {
    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "transactions"
        package var producers: Int
        package var recordsPerTransaction: Int
        package var transactions: Int
        package var seconds: Double
        package var transactionsPerSecond: Double
        /// The time from the first record to the commit's response, in milliseconds.
        package var latencyMs: LatencySummary
        /// The number of retried requests.
        package var retries: Int
        package var clientCPUMicrosecondsPerTransaction: Double
        package var server: ServerCost?
        package var probe: SyncComparison?
    }

    private let options: TransactionOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: TransactionOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``, ``SyncProbe/Failure``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: options.threads) { group in try await run(on: group) }
    }

    private func run(on group: MultiThreadedEventLoopGroup) async throws -> Report {
        let clients = (0..<options.producers).map { _ in KafkaClient(bootstrap: bootstrap, options: options.client, group: group) }
        let topic = try await clients[0].ensureTopic(NewTopic(name: options.topic, partitions: options.partitions))
        let shares = Share.of(options.transactions, among: options.producers)
        var workers: [TransactionWorker] = []
        for (index, client) in clients.enumerated() {
            workers.append(try await TransactionWorker(options, "\(options.prefix)-\(index)", client, topic))
        }

        let meter = try UseMeter(server: options.serverPID)
        let result = try await withThrowingTaskGroup(of: TransactionResult.self) { tasks in
            for (worker, share) in zip(workers, shares) where share > 0 { tasks.addTask { try await worker.run(share) } }
            var all = TransactionResult()
            for try await one in tasks { all.merge(one) }
            return all
        }
        let seconds = meter.seconds
        let own = try meter.ownCPUSeconds()
        for client in clients { await client.close() }
        let records = options.records(inEachOf: topic.partitions.count) * topic.partitions.count
        return Report(
            producers: options.producers, recordsPerTransaction: records, transactions: options.transactions,
            seconds: rounded(seconds, 3), transactionsPerSecond: (Double(options.transactions) / seconds).rounded(),
            latencyMs: LatencySummary(result.latencies), retries: result.retries,
            clientCPUMicrosecondsPerTransaction: rounded(own * 1e6 / Double(options.transactions), 2),
            server: try meter.serverCost(operations: options.transactions),
            probe: result.probe.map { SyncComparison($0, below: result.latencies) })
    }
}

/// The results of one producer, or of all of them merged.
struct TransactionResult: Sendable {
    var latencies = LatencyHistogram()
    var retries = 0
    var probe: LatencyHistogram?

    mutating func merge(_ other: TransactionResult) {
        latencies.merge(other.latencies)
        retries += other.retries
        probe = probe ?? other.probe
    }
}

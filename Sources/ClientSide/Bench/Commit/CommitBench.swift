package import KafkaClient
import NIOCore
import NIOPosix

/// Benchmarks offset commits from many clients, sent as fast as the server accepts them.
package struct CommitBench: Sendable {
    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "commit"
        package var committers: Int
        package var depth: Int
        package var offsetsPerCommit: Int
        package var commits: Int
        package var seconds: Double
        package var commitsPerSecond: Double
        /// The round-trip time of a commit, in milliseconds.
        package var latencyMs: LatencySummary
        package var failed: Int
        package var retries: Int
        package var firstError: String?
        package var clientCPUMicrosecondsPerCommit: Double
        package var server: ServerCost?
    }

    private let options: CommitOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: CommitOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: options.threads) { group in try await run(on: group) }
    }

    private func run(on group: MultiThreadedEventLoopGroup) async throws -> Report {
        let client = KafkaClient(bootstrap: bootstrap, options: options.client, group: group)
        let topic = try await client.ensureTopic(NewTopic(name: options.topic, partitions: options.partitions))
        guard topic.partitions.count >= options.offsetsPerCommit else {
            throw KafkaClientError.invalid("topic \(options.topic) has \(topic.partitions.count) partitions, fewer than --offsets")
        }
        var options = options
        options.partitions = Int32(min(topic.partitions.count, Int(options.partitions)))
        let groups = (0..<options.committers).map { "\(options.groupPrefix)-\($0)" }
        let coordinators = try await client.coordinators(of: groups)
        await client.close()
        let pipes = try await PipeConnector.connect(
            to: groups.compactMap { coordinators[$0]?.address }, on: group, options: options.client)
        let shares = Share.of(options.commits, among: options.committers)

        let meter = try UseMeter(server: options.serverPID)
        var results: [EventLoopFuture<CommitResult>] = []
        for (index, (loop, pipe)) in pipes.enumerated() where shares[index] > 0 {
            let options = options
            let name = groups[index]
            let share = shares[index]
            let result: EventLoopFuture<CommitResult> = loop.startWorker { done in
                try CommitWorker(options, group: name, share: share, pipe: pipe.value, loop: loop, done: done).start()
            }
            results.append(result)
        }
        var result = CommitResult()
        for future in results { result.merge(try await future.get()) }
        let seconds = meter.seconds
        let own = try meter.ownCPUSeconds()
        return Report(
            committers: options.committers, depth: options.depth, offsetsPerCommit: options.offsetsPerCommit, commits: result.commits,
            seconds: rounded(seconds, 3), commitsPerSecond: (Double(result.commits) / seconds).rounded(),
            latencyMs: LatencySummary(result.latencies), failed: result.failed, retries: result.retries, firstError: result.firstError,
            clientCPUMicrosecondsPerCommit: result.commits > 0 ? rounded(own * 1e6 / Double(result.commits), 2) : 0,
            server: try meter.serverCost(operations: result.commits))
    }
}

/// The results of one committer, or of all of them merged.
struct CommitResult: Sendable {
    var commits = 0
    var failed = 0
    var retries = 0
    var firstError: String?
    var latencies = LatencyHistogram()

    mutating func merge(_ other: CommitResult) {
        commits += other.commits
        failed += other.failed
        retries += other.retries
        firstError = firstError ?? other.firstError
        latencies.merge(other.latencies)
    }
}

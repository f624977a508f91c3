package import KafkaClient
import NIOCore
import NIOPosix

/// Benchmarks how a large group that rebalances continuously affects the heartbeats of other groups, its neighbours.
package struct StormBench: Sendable {
    package struct Phase: Sendable, Codable {
        /// The latency of the neighbours' heartbeats, in milliseconds.
        package var heartbeatMs: LatencySummary
        /// The lag of the event loop that runs the neighbours. This part of their latency is not caused by the server.
        package var generatorLagMs: LatencySummary

        init(_ taken: (heartbeats: LatencyHistogram, lag: LatencyHistogram)) {
            heartbeatMs = LatencySummary(taken.heartbeats)
            generatorLagMs = LatencySummary(taken.lag)
        }
    }

    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "storm"
        package var groupProtocol: BenchGroupProtocol
        package var stormMembers: Int
        package var neighbours: Int
        package var heartbeatIntervalMs: Double
        /// Measured while the large group is stable.
        package var peace: Phase
        /// Measured while the large group rebalances.
        package var storm: Phase
        /// The increase in the neighbours' p99 latency during the storm.
        package var movedP99Ms: Double
        package var rebalances: UInt64
        /// The duration of a rebalance, from the first member's join to the last member's assignment, in milliseconds.
        package var rebalanceMs: LatencySummary
        package var clientCPUSeconds: Double
        /// The server's cost during the storm. An operation is one rebalance.
        package var server: ServerCost?
    }

    private let options: StormOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: StormOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        try options.validate()
        // The storm gets its own thread, so that it does not delay the neighbours' heartbeats inside the load generator.
        return try await BenchRun.on(threads: 2) { group in try await run(loops: Array(group.makeIterator())) }
    }

    private func run(loops: [any EventLoop]) async throws -> Report {
        let interval = TimeAmount(options.heartbeatInterval)
        let calm = MemberSettings(heartbeatInterval: interval, topic: options.topic, patience: options.client.requestTimeout)
        var wild = MemberSettings(heartbeatInterval: .seconds(3), topic: options.topic, patience: options.client.requestTimeout)
        if options.groupProtocol == .consumer {
            try await wild.useConsumerProtocol(
                partitions: max(options.partitions, options.members), bootstrap: bootstrap, options: options.client)
        }
        var wildClient = options.client
        wildClient.software = options.software
        let count = options.neighbours / 3
        let groups = Share.of(options.neighbours, among: count).enumerated()
            .map { (name: "\(options.groupPrefix)-\($0.offset)", members: $0.element) }
        let neighbours = try await Fleets.connect(
            groups, settings: calm, bootstrap: bootstrap, options: options.client, loops: [loops[0]])
        let large = try await Fleets.connect(
            [("\(options.groupPrefix)-large", options.members)], settings: wild, bootstrap: bootstrap, options: wildClient,
            loops: [loops[1]])
        try await large.start()
        try await neighbours.start()
        _ = try await neighbours.take()
        try await Task.sleep(for: options.measured)
        let peace = Phase(try await neighbours.take())

        let meter = try UseMeter(server: options.serverPID)
        let drivers = try await large.onEach { fleet in
            let driver = NIOLoopBound(StormDriver(fleet.groups[0]), eventLoop: fleet.loop)
            driver.value.start()
            return fleet.loop.makeSucceededFuture(driver)
        }
        try await Task.sleep(for: options.measured)
        let storm = Phase(try await neighbours.take())
        // Throws if a member of the large group has failed.
        _ = try await large.take()
        let rebalances = try await drivers[0].eventLoop.flatSubmit {
            let ended = drivers[0].eventLoop.makePromise(of: LatencyHistogram.self)
            drivers[0].value.stop(ended)
            return ended.futureResult
        }.get()
        let own = try meter.ownCPUSeconds()
        let server = try meter.serverCost(operations: Int(clamping: rebalances.count))
        try await neighbours.stop()
        try await large.stop()
        return Report(
            groupProtocol: options.groupProtocol, stormMembers: options.members, neighbours: options.neighbours,
            heartbeatIntervalMs: Double(interval.nanoseconds) / 1e6,
            peace: peace, storm: storm, movedP99Ms: rounded(storm.heartbeatMs.p99 - peace.heartbeatMs.p99, 4),
            rebalances: rebalances.count, rebalanceMs: LatencySummary(rebalances), clientCPUSeconds: rounded(own, 3), server: server)
    }
}

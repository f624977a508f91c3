package import KafkaClient
import NIOCore
import NIOPosix

/// Benchmarks the coordinator's latency with one group that rebalances repeatedly.
package struct RebalanceBench: Sendable {
    package struct Kind: Sendable, Codable {
        /// The time from the last JoinGroup request to the last response, plus the same for SyncGroup, in milliseconds. It excludes the
        /// time that the coordinator waited for members. nil with the consumer protocol, which has no such phases.
        package var coordinatorMs: LatencySummary?
        /// The time from the triggering join or leave until the last member had its assignment, in milliseconds.
        package var totalMs: LatencySummary

        init(_ kind: RebalanceDriver.Kind, _ groupProtocol: BenchGroupProtocol) {
            coordinatorMs = groupProtocol == .classic ? LatencySummary(kind.coordinator) : nil
            totalMs = LatencySummary(kind.total)
        }
    }

    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "rebalance"
        package var groupProtocol: BenchGroupProtocol
        package var members: Int
        package var rounds: Int
        /// Nil if members sent heartbeats continuously during each rebalance, or when the server told them to.
        package var heartbeatIntervalMs: Double?
        /// The rebalances in which the last member joined.
        package var join: Kind
        /// The rebalances in which the last member left.
        package var leave: Kind
        package var seconds: Double
        package var clientCPUSeconds: Double
        /// The server's cost. An operation is one rebalance.
        package var server: ServerCost?
    }

    private let options: RebalanceOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: RebalanceOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: 1) { group in try await run(on: group) }
    }

    private func run(on group: MultiThreadedEventLoopGroup) async throws -> Report {
        var settings = MemberSettings(
            heartbeatInterval: TimeAmount(options.heartbeatInterval ?? .seconds(3)), topic: options.topic,
            patience: options.client.requestTimeout)
        if options.groupProtocol == .consumer {
            try await settings.useConsumerProtocol(
                partitions: max(options.partitions, options.members), bootstrap: bootstrap, options: options.client)
        }
        let fleets = try await Fleets.connect(
            [(options.group, options.members)], settings: settings, bootstrap: bootstrap, options: options.client,
            loops: Array(group.makeIterator()))
        try await fleets.start()
        let meter = try UseMeter(server: options.serverPID)
        let options = options
        let outcomes = try await fleets.onEach { fleet in
            let done = fleet.loop.makePromise(of: RebalanceDriver.Outcome.self)
            guard let members = fleet.groups.first else {
                done.fail(KafkaClientError.invalid("no coordinator for group \(options.group)"))
                return done.futureResult
            }
            members.failed = { done.fail($0) }
            RebalanceDriver(
                members, rounds: options.rounds, pause: TimeAmount(options.pause),
                looks: options.groupProtocol == .classic && options.heartbeatInterval == nil,
                loop: fleet.loop, done: done
            ).start()
            return done.futureResult
        }
        let seconds = meter.seconds
        let outcome = outcomes[0]
        let report = Report(
            groupProtocol: options.groupProtocol, members: options.members, rounds: options.rounds,
            heartbeatIntervalMs: options.heartbeatInterval.map { Double(TimeAmount($0).nanoseconds) / 1e6 },
            join: Kind(outcome.join, options.groupProtocol), leave: Kind(outcome.leave, options.groupProtocol),
            seconds: rounded(seconds, 3), clientCPUSeconds: rounded(try meter.ownCPUSeconds(), 3),
            server: try meter.serverCost(operations: 2 * options.rounds))
        try await fleets.stop()
        return report
    }
}

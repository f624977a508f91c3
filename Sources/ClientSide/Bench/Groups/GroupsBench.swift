package import KafkaClient
import NIOCore
import NIOPosix

/// Benchmarks many members in many groups: the time until the groups are stable, the heartbeat latency, and the server's resource use.
package struct GroupsBench: Sendable {
    /// The results of a run.
    package struct Report: Sendable, Codable {
        package var mode = "groups"
        package var groupProtocol: BenchGroupProtocol
        package var members: Int
        package var groups: Int
        /// The time until all members were connected.
        package var connectSeconds: Double?
        /// The time from the first join until every group was stable with all its members. All members join at once.
        package var stableSeconds: Double?
        /// The average number of generations or epochs that a group needed to become stable. The minimum is 1.
        package var generationsPerGroup: Double?
        /// With the consumer protocol, the interval that the server gave last.
        package var heartbeatIntervalMs: Double
        /// The round-trip time of a heartbeat while the groups were stable, in milliseconds. The members' heartbeats are spread over the
        /// interval. It includes the time for which the server holds a heartbeat open.
        package var heartbeatMs: LatencySummary?
        /// The load generator's event loop lag during that time. This part of the heartbeat latency is not caused by the server.
        package var generatorLagMs: LatencySummary?
        /// The average over the measured heartbeats; nil without members.
        package var clientCPUMicrosecondsPerHeartbeat: Double?
        /// The time from a member's rejoin until its group was stable again, in milliseconds.
        package var changeMs: LatencySummary?
        /// The round-trip time of the bystanders' heartbeats in milliseconds, by phase: `start`, `rest` and `changes`.
        package var bystanderHeartbeatMs: [String: LatencySummary]?
        package var offsetGroups: Int
        package var offsets: Int
        /// The time until all offsets were committed.
        package var fillSeconds: Double?
        /// The duration of one ListGroups across all nodes, in milliseconds.
        package var listMs: LatencySummary?
        package var listedGroups: Int?
        /// The server's cost from the first connection until all members were stable and all offsets committed.
        package var serverAtStart: ServerCost?
        /// The server's cost while heartbeats were measured. An operation is one heartbeat.
        package var serverAtRest: ServerCost?
    }

    private let options: GroupsOptions
    private let bootstrap: [BrokerAddress]

    package init(_ options: GroupsOptions, bootstrap: [BrokerAddress]) {
        self.options = options
        self.bootstrap = bootstrap
    }

    /// Runs the benchmark to completion.
    ///
    /// - Throws: ``KafkaClientError``, ``ProcessMeter/Unreadable``.
    package func run() async throws -> Report {
        try options.validate()
        return try await BenchRun.on(threads: options.threads) { group in
            guard options.bystanders > 0 else { return try await run(on: group, beside: nil) }
            return try await BenchRun.on(threads: 1) { own in
                try await run(on: group, beside: try await Bystanders(options, bootstrap: bootstrap, loop: own.next()))
            }
        }
    }

    private func run(on group: MultiThreadedEventLoopGroup, beside bystanders: Bystanders?) async throws -> Report {
        var disturbance: [String: LatencySummary] = [:]
        func phase(_ name: String, _ work: () async throws -> Void) async throws {
            guard let bystanders else { return try await work() }
            disturbance[name] = try await bystanders.latency(during: work)
        }
        var report = Report(
            groupProtocol: options.groupProtocol, members: options.members, groups: options.members > 0 ? options.groups : 0,
            heartbeatIntervalMs: Double(TimeAmount(options.heartbeatInterval).nanoseconds) / 1e6, offsetGroups: options.offsetGroups,
            offsets: options.offsetsPerGroup * options.offsetGroups)
        let meter = try UseMeter(server: options.serverPID)
        if options.offsetGroups > 0 { report.fillSeconds = try await seconds { try await fill(on: group) } }
        let fleets = options.members > 0 ? try await connect(&report, on: group) : nil
        if let fleets { try await phase("start") { report.stableSeconds = try await seconds { try await fleets.start() } } }
        report.serverAtStart = try meter.serverCost(operations: 0)
        if let fleets {
            report.generationsPerGroup = rounded(Double(try await fleets.generations()) / Double(options.groups), 2)
            try await phase("rest") { try await rest(fleets, &report) }
            if options.changes > 0 { try await phase("changes") { report.changeMs = try await change(fleets) } }
        }
        if bystanders != nil { report.bystanderHeartbeatMs = disturbance }
        try await bystanders?.stop()
        if options.lists > 0 { try await list(&report) }
        try await fleets?.stop()
        return report
    }

    private func connect(_ report: inout Report, on group: MultiThreadedEventLoopGroup) async throws -> Fleets {
        let shares = Share.of(options.members, among: options.groups)
        let groups = shares.enumerated().map { (name: "\(options.groupPrefix)-\($0.offset)", members: $0.element) }
        var settings = MemberSettings(
            sessionTimeoutMilliseconds: Int32(clamping: TimeAmount(options.sessionTimeout).nanoseconds / 1_000_000),
            heartbeatInterval: TimeAmount(options.heartbeatInterval), topic: options.topic, patience: options.client.requestTimeout)
        if options.groupProtocol == .consumer {
            try await settings.useConsumerProtocol(
                partitions: max(options.partitions, shares.max() ?? 0), bootstrap: bootstrap, options: options.client)
        }
        let start = NIODeadline.now()
        let fleets = try await Fleets.connect(
            groups, settings: settings, bootstrap: bootstrap, options: options.client, loops: Array(group.makeIterator()))
        report.connectSeconds = rounded(start.elapsedSeconds, 3)
        return fleets
    }

    /// Measures heartbeats in the steady state. The samples from the startup are discarded.
    private func rest(_ fleets: Fleets, _ report: inout Report) async throws {
        _ = try await fleets.take()
        let meter = try UseMeter(server: options.serverPID)
        try await Task.sleep(for: options.measured)
        let (heartbeats, lag) = try await fleets.take()
        report.heartbeatMs = LatencySummary(heartbeats)
        let intervals = try await fleets.onEach { $0.loop.makeSucceededFuture($0.meter.intervalMilliseconds) }
        if let interval = intervals.compactMap({ $0 }).first { report.heartbeatIntervalMs = Double(interval) }
        report.generatorLagMs = LatencySummary(lag)
        if heartbeats.count > 0 {
            report.clientCPUMicrosecondsPerHeartbeat = rounded(try meter.ownCPUSeconds() * 1e6 / Double(heartbeats.count), 2)
        }
        report.serverAtRest = try meter.serverCost(operations: Int(clamping: heartbeats.count))
    }

    private func change(_ fleets: Fleets) async throws -> LatencySummary {
        var latencies = LatencyHistogram()
        for _ in 0..<options.changes {
            let start = NIODeadline.now()
            try await fleets.rebalanceFirstGroup()
            latencies.record(nanoseconds: (NIODeadline.now() - start).nanoseconds)
            // The members whose partitions stay reach the new epoch with their next heartbeats. That work belongs to the rebalance.
            try await Task.sleep(for: .milliseconds(500))
        }
        return LatencySummary(latencies)
    }

    private func fill(on group: MultiThreadedEventLoopGroup) async throws {
        let client = KafkaClient(bootstrap: bootstrap, options: options.client, group: group)
        let topic = try await client.ensureTopic(NewTopic(name: options.topic, partitions: Int32(options.offsetsPerGroup)))
        guard topic.partitions.count >= options.offsetsPerGroup else {
            throw KafkaClientError.invalid(
                "topic \(options.topic) has \(topic.partitions.count) partitions, but \(options.offsetsPerGroup) are needed: choose another with --topic"
            )
        }
        let names = (0..<options.offsetGroups).map { "\(options.groupPrefix)-offsets-\($0)" }
        let coordinators = try await client.coordinators(of: names)
        await client.close()
        let byAddress = Dictionary(grouping: names.filter { coordinators[$0] != nil }) { coordinators[$0]?.address ?? bootstrap[0] }
        let addresses = byAddress.keys.sorted { $0.description < $1.description }
        let pipes = try await PipeConnector.connect(to: addresses, on: group, options: options.client)
        var results: [EventLoopFuture<Void>] = []
        for (address, (loop, pipe)) in zip(addresses, pipes) {
            let groups = byAddress[address] ?? []
            let topic = options.topic
            let perGroup = options.offsetsPerGroup
            let result: EventLoopFuture<Void> = loop.startWorker { done in
                try OffsetFiller(groups: groups, topic: topic, perGroup: perGroup, pipe: pipe.value, loop: loop, done: done).pump()
            }
            results.append(result)
        }
        for result in results { try await result.get() }
    }

    private func list(_ report: inout Report) async throws {
        let client = KafkaClient(bootstrap: bootstrap, options: options.client)
        _ = try await client.cluster()
        var latencies = LatencyHistogram()
        for _ in 0..<options.lists {
            let start = NIODeadline.now()
            report.listedGroups = try await client.listGroups().count
            latencies.record(nanoseconds: (NIODeadline.now() - start).nanoseconds)
        }
        await client.close()
        report.listMs = LatencySummary(latencies)
    }

    private func seconds(_ body: () async throws -> Void) async throws -> Double {
        let start = NIODeadline.now()
        try await body()
        return rounded(start.elapsedSeconds, 3)
    }
}

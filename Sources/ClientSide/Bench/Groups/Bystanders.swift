import KafkaClient
import NIOCore

/// Groups of one member that only send heartbeats. Their latency shows whether the benchmark's groups disturb other groups.
struct Bystanders: Sendable {
    private let fleets: Fleets

    /// - Parameter loop: one that the benchmark's own members do not use.
    init(_ options: GroupsOptions, bootstrap: [BrokerAddress], loop: any EventLoop) async throws {
        var client = options.client
        // The server responds to the heartbeats of an unknown client at once.
        client.software = (name: "martlet-bystander", version: "1")
        fleets = try await Fleets.connect(
            (0..<options.bystanders).map { (name: "\(options.groupPrefix)-bystander-\($0)", members: 1) },
            settings: MemberSettings(heartbeatInterval: .milliseconds(100), topic: options.topic, patience: client.requestTimeout),
            bootstrap: bootstrap, options: client, loops: [loop])
        try await fleets.start()
    }

    /// The round-trip time of their heartbeats while `work` runs.
    func latency(during work: () async throws -> Void) async throws -> LatencySummary {
        _ = try await fleets.take()
        try await work()
        return LatencySummary(try await fleets.take().heartbeats)
    }

    func stop() async throws { try await fleets.stop() }
}

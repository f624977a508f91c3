import KafkaClient
import NIOCore
import NIOPosix

/// The fleets of a benchmark, one per event loop, for `async` callers.
struct Fleets: Sendable {
    private let fleets: [NIOLoopBound<Fleet>]

    /// Connects all members, without joining. The members of a group share an event loop.
    ///
    /// - Parameters:
    ///   - groups: the name and the number of members of each group.
    ///   - loops: the event loops to use.
    static func connect(
        _ groups: [(name: String, members: Int)], settings: MemberSettings, bootstrap: [BrokerAddress], options: ClientOptions,
        loops: [any EventLoop]
    ) async throws -> Fleets {
        let client = KafkaClient(bootstrap: bootstrap, options: options)
        let coordinators = try await client.coordinators(of: groups.map(\.name))
        await client.close()
        var fleets: [NIOLoopBound<Fleet>] = []
        for loop in loops {
            fleets.append(try await loop.submit { NIOLoopBound(Fleet(loop: loop), eventLoop: loop) }.get())
        }
        for (index, group) in groups.enumerated() {
            guard let address = coordinators[group.name]?.address else { continue }
            let loop = loops[index % loops.count]
            let fleet = fleets[index % loops.count]
            let opening = (0..<group.members).map { _ in PipeConnector.connect(to: address, on: loop, options: options) }
            let pipes = try await EventLoopFuture.whenAllSucceed(opening, on: loop).get()
            try await loop.submit { try fleet.value.add(group.name, settings, pipes) }.get()
        }
        return Fleets(fleets: fleets)
    }

    /// Makes all members join at once, and returns once every group has been stable with all its members.
    func start() async throws {
        let all = fleets.map { fleet in fleet.eventLoop.flatSubmit { fleet.value.start() } }
        for future in all { try await future.get() }
    }

    /// Makes one member of the first group rejoin, and returns once that group is stable again.
    func rebalanceFirstGroup() async throws {
        guard let fleet = fleets.first else { return }
        try await fleet.eventLoop.flatSubmit { fleet.value.rebalanceFirstGroup() }.get()
    }

    func stop() async throws {
        let all = fleets.map { fleet in fleet.eventLoop.flatSubmit { fleet.value.stop() } }
        for future in all { try await future.get() }
    }

    /// Returns the samples since the last call.
    ///
    /// - Throws: the first error of any member.
    func take() async throws -> (heartbeats: LatencyHistogram, lag: LatencyHistogram) {
        var heartbeats = LatencyHistogram()
        var lag = LatencyHistogram()
        for fleet in fleets {
            let (some, late) = try await fleet.eventLoop.submit {
                if let failure = fleet.value.failure { throw failure }
                return (fleet.value.meter.take(), fleet.value.lag.take())
            }.get()
            heartbeats.merge(some)
            lag.merge(late)
        }
        return (heartbeats, lag)
    }

    /// The total number of generations of all groups so far.
    func generations() async throws -> Int {
        var sum = 0
        for fleet in fleets {
            sum += try await fleet.eventLoop.submit { fleet.value.groups.reduce(0) { $0 + $1.generations } }.get()
        }
        return sum
    }

    /// Runs `body` on each event loop, with that loop's fleet.
    func onEach<Value: Sendable>(_ body: @escaping @Sendable (Fleet) -> EventLoopFuture<Value>) async throws -> [Value] {
        let all = fleets.map { fleet in fleet.eventLoop.flatSubmit { body(fleet.value) } }
        var values: [Value] = []
        for future in all { values.append(try await future.get()) }
        return values
    }
}

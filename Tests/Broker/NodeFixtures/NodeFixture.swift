import AllFeatures
import ClusterMetadata
package import Environment
package import Gateway
import KafkaMessages
package import KafkaProtocol
package import NIOCore
package import Node
import Replication
package import SimulatedDisk
import Synchronization

/// A whole node of two cores, whose disk is simulated and whose time goes only when told.
package final class NodeFixture {
    package typealias Client = (connection: Connection, output: ScriptedOutput)

    package static let topic = "t"
    package private(set) var environment: NodeFixtureEnvironment
    package private(set) var node: Node
    package private(set) var cores: [NodeCore] = []
    private let limits: Limits
    private let partitions: Int32
    /// Changes the configuration at each restart.
    package var reconfigure: (inout NodeConfiguration) -> Void = { _ in }
    package var featuresAfterRestart = allFeatures

    package init(
        partitions: Int32 = 3, limits: Limits = Limits(), disk: SimulatedDisk = SimulatedDisk(seed: 3), seed: UInt64 = 0
    ) throws {
        self.limits = limits
        self.partitions = partitions
        environment = NodeFixtureEnvironment(disk: disk, now: .origin, seed: seed)
        node = try Node(Self.configuration(limits), features: allFeatures, environment: environment)
        try begin()
        let made = CreateTopicsRequest.with {
            $0.timeoutMs = 1000
            $0.topics = [
                .with {
                    $0.name = Self.topic
                    $0.numPartitions = partitions
                    $0.replicationFactor = 1
                }
            ]
        }
        _ = try ask(made, version: 7, on: connect(), as: CreateTopicsResponse.self)
    }

    /// One that goes on with what is on a disk.
    package init(on disk: SimulatedDisk) throws {
        (limits, partitions) = (Limits(), 0)
        environment = NodeFixtureEnvironment(disk: disk, now: .origin)
        node = try Node(Self.configuration(limits), features: allFeatures, environment: environment)
        try begin()
    }

    private static func configuration(_ limits: Limits) -> NodeConfiguration {
        var configuration = NodeConfiguration()
        configuration.limits = limits
        configuration.endpoints = [Endpoint(listener: "PLAINTEXT", host: "node.example", port: 9092)]
        return configuration
    }

    private func begin(_ opened: () throws -> Void = {}) throws {
        cores = try (0..<2).map { try node.makeCore($0) }
        try opened()
        settle()
        precondition(node.isReady, "a node alone is ready at once, but \(node.obstacle() ?? "it is now")")
    }

    /// The power goes, and the node starts again, over what else befalls the disk meanwhile.
    /// - Parameter opened: called when the cores are there, and before any has had a turn.
    package func restart(over befall: (SimulatedDisk) throws -> SimulatedDisk = { $0 }, opened: () throws -> Void = {}) throws {
        environment = NodeFixtureEnvironment(
            disk: try befall(environment.simulatedDisk.crash()), now: environment.clock.now, seed: environment.seed)
        var configuration = Self.configuration(limits)
        reconfigure(&configuration)
        node = try Node(configuration, features: featuresAfterRestart, environment: environment)
        try begin(opened)
    }

    package func connect(core: Int = 0) -> Client {
        let output = ScriptedOutput(highWatermark: limits.connections.answerBytesMax)
        let connection = cores[core].gateway.connections.open(
            remote: "198.51.100.7:4242", listener: ListenerName("PLAINTEXT"), output: output, at: environment.clock.now)
        output.connection = connection
        return (connection, output)
    }

    package func send(_ message: some RequestMessage, version: Int16, on client: Client) throws {
        try push(message, version: version, on: client)
        settle()
    }

    /// Sends, and lets no core have a turn.
    package func push(_ message: some RequestMessage, version: Int16, on client: Client) throws {
        client.connection.received(try frame(message, version: version), at: environment.clock.now)
    }

    package func frame(_ message: some RequestMessage, version: Int16) throws -> ByteBuffer {
        var writer = WireWriter()
        guard let bytes = try message.frame(correlationId: 7, clientId: "tester", version: version, with: &writer).joined() else {
            preconditionFailure("no files here")
        }
        return bytes
    }

    /// One turn of each core.
    package func turn() { for core in cores { _ = core.turn(at: environment.clock.now) } }

    /// The answers that the client has got since the last look.
    package func answers<Answer: ResponseMessage>(_ client: Client, version: Int16, as: Answer.Type = Answer.self) throws -> [Answer] {
        var answers: [Answer] = []
        while var frame = client.output.takeFrame() {
            frame.moveReaderIndex(forwardBy: Answer.apiKey.responseHeaderVersion(version) == 0 ? 4 : 5)
            answers.append(try Answer.decode(frame.slice(), version: version))
        }
        return answers
    }

    /// Sends, and gives back the one answer, for which the clock may go on a little.
    package func ask<Answer: ResponseMessage>(
        _ message: some RequestMessage, version: Int16, on client: Client, as: Answer.Type = Answer.self
    ) throws -> Answer {
        try send(message, version: version, on: client)
        for _ in 0..<100 {
            let answers: [Answer] = try answers(client, version: version)
            if let response = answers.first, answers.count == 1 { return response }
            precondition(answers.isEmpty, "one request has one answer")
            advance(by: .milliseconds(5))
        }
        throw NoResponse(request: "\(type(of: message)) v\(version)")
    }

    package struct NoResponse: Error {
        package var request: String

        package init(request: String) { self.request = request }
    }

    package func advance(by duration: Duration) {
        environment.advance(by: duration)
        settle()
    }

    /// Turns of both cores until nothing asks for another.
    package func settle() {
        for _ in 0..<1000 {
            let wakes = environment.wakes
            let now = environment.clock.now
            var next = Instant.distantFuture
            for core in cores { next = min(next, core.turn(at: now) ?? .distantFuture) }
            if environment.wakes == wakes, next > now { return }
        }
        preconditionFailure("the cores ask for turns without end")
    }
}

package final class NodeFixtureEnvironment: NodeEnvironment {
    package let jobs = RecurringJobs()
    package let simulatedDisk: SimulatedDisk
    /// Nodes with different seeds form clusters with different ids.
    package let seed: UInt64
    package let replayWitness: (any ReplayWitness)?
    package let reads = HeldLane()
    package let journal = HeldLane()
    package let background = HeldLane()
    private let time: Mutex<Instant>
    private let wakeCount = Mutex(0)
    private let randomCount = Mutex(UInt64(0))
    /// Whether the node may stop itself. Otherwise that ends the tests.
    private let mayStop: Bool
    private let stopped = Mutex<(reason: String, disk: SimulatedDisk)?>(nil)

    package init(disk: SimulatedDisk, now: Instant, seed: UInt64 = 0, replayWitness: (any ReplayWitness)? = nil, mayStop: Bool = false) {
        self.mayStop = mayStop
        self.replayWitness = replayWitness
        self.seed = seed
        simulatedDisk = disk
        time = Mutex(now)
    }

    package var wakes: Int { wakeCount.withLock { $0 } }
    package func advance(by duration: Duration) { time.withLock { $0 = $0 + duration } }

    package var clock: any Environment.Clock { FixtureClock(environment: self) }
    package var disk: any Disk { simulatedDisk }
    package var cores: any CoreHost { TwoCores(environment: self) }
    package var journalLane: any Lane { journal }
    package var backgroundLane: any Lane { background }
    package var readLane: any Lane { reads }
    /// Another each time it is asked for, or all topics would have the same id.
    package func random(for part: String) -> SeededRandom {
        let count = randomCount.withLock { count in
            count += 1
            return count
        }
        return SeededRandom(seed: part.utf8.reduce(count &+ seed << 32) { $0 &* 31 &+ UInt64($1) })
    }
    package func crash(_ reason: String) {
        guard mayStop else { violated(reason) }
        stopped.withLock { $0 = $0 ?? (reason, simulatedDisk.clone()) }
    }
    /// Why the node has stopped itself, and its disk at that moment.
    package var stop: (reason: String, disk: SimulatedDisk)? { stopped.withLock { $0 } }
    package func log(_ level: LogLevel, _ message: @autoclosure () -> String) {}

    private struct FixtureClock: Environment.Clock {
        let environment: NodeFixtureEnvironment
        var now: Instant { environment.time.withLock { $0 } }
        var wallTime: WallTime { WallTime(milliseconds: 1_700_000_000_000 + now.nanoseconds / 1_000_000) }
    }

    private struct TwoCores: CoreHost {
        let environment: NodeFixtureEnvironment
        var coreCount: Int { 2 }
        func wake(core: Int) { environment.wakeCount.withLock { $0 += 1 } }
    }
}

/// A lane that runs its jobs at once, unless it is told to hold them back.
package final class HeldLane: Lane {
    private let state = Mutex<(isHolding: Bool, jobs: [@Sendable () -> Void])>((false, []))

    package init() {}

    package var jobCount: Int { state.withLock { $0.jobs.count } }

    package func run(_ job: @escaping @Sendable () -> Void) {
        let isHeld = state.withLock { state in
            if state.isHolding { state.jobs.append(job) }
            return state.isHolding
        }
        if !isHeld { job() }
    }

    package func hold() { state.withLock { $0.isHolding = true } }

    package func release() {
        let jobs = state.withLock { state in
            defer { state = (false, []) }
            return state.jobs
        }
        for job in jobs { job() }
    }
}

import Environment
import Node
import Testing

@testable import ClusterMetadata
@testable import Simulator

/// Two faults in a row. The seed chooses their nodes, their lengths and the time between them.
///
/// The law: every group commits again within ``bound`` of the second fault, and its member keeps its partitions. The cluster is large
/// enough to keep a healthy majority, except during a stall of all nodes, so the bound counts from the end of such a stall.
final class FaultPair {
    enum Fault: String, CaseIterable, Sendable {
        case kill, powerLoss, pause, stall, brokenLink, slowDisk, restart, drain

        /// Whether it leaves a node that may not count towards a healthy majority.
        var takesNode: Bool { self != .stall && self != .drain }
    }

    /// A node that has just stalled waits 4.5 s for a paused peer. The election and the client's requests follow.
    static let bound: Duration = .milliseconds(5500)
    /// Long enough to include the return of a paused node.
    private static let observed: Duration = .seconds(12)

    let cluster: ScriptedCluster
    private(set) var consumers: [DefaultConsumer] = []
    /// What has happened, for the message of a failure.
    private(set) var story: [String] = []
    private var random: SeededRandom
    private var stallEnd: Int64 = 0
    /// The restarts in progress. Each is called repeatedly, until it returns true.
    private var restarts: [() -> Bool] = []

    private var world: SimulatedWorld { cluster.world }
    private var now: Int64 { world.queue.now }

    /// Returns when each node leads a partition and coordinates a group that commits.
    init(nodes: Int, seed: UInt64) throws {
        random = SeededRandom(seed: seed ^ 0x5041_4952)
        cluster = try ScriptedCluster(nodes: nodes, seed: seed) { profile in
            profile.hasDefaultTimeouts = true
            profile.cores = 1 + Int(seed % 2)
            profile.partitions = nodes
            profile.limits.groups.shards = nodes
            profile.crashBackoff = NodeConfiguration().crashBackoff
        }
        var topic = world.topics[0]
        topic.configs["seaweedmq.topic"] = nil
        try cluster.commit(.createTopic(topic))
        let shards = try #require(cluster.metadata(on: 1)?.shards)
        for (number, shard) in shards.groups.enumerated() {
            let group = try #require((0..<1000).lazy.map { "group-\($0)" }.first { shards.group(for: $0) == shard })
            let consumer = DefaultConsumer(
                index: world.clients.count, group: group, isClassic: (UInt64(number) + seed / 2).isMultiple(of: 2), topic: topic,
                nodes: nodes, random: random.fork())
            world.add { _, _ in consumer }
            consumers.append(consumer)
        }
        try cluster.run(until: "all groups commit") { consumers.allSatisfy { $0.commits.count > 5 } }
        try cluster.run(until: "the coordinators are spread over all nodes") {
            Set(shards.groups.compactMap { cluster.node(1)?.gateway.liveCluster.leader(of: $0)?.node }).count == nodes
        }
    }

    /// Strikes both faults, and returns the result of ``observe()``.
    static func run(_ first: Fault, _ second: Fault, seed: UInt64) throws -> (pause: Duration, violation: String?) {
        let pair = try FaultPair(nodes: first.takesNode && second.takesNode || seed.isMultiple(of: 5) ? 5 : 3, seed: seed)
        // With the same seed, each pair draws other times.
        pair.random = SeededRandom(seed: "\(first)-\(second)".utf8.reduce(seed) { $0 &* 31 &+ UInt64($1) })
        let victim = Int.random(in: 1...pair.world.nodes.count, using: &pair.random)
        try pair.strike(first, on: victim)
        // Most timers end within two seconds, so half of the seeds look there.
        try pair.run(for: pair.draw(milliseconds: 0...(pair.random.chance(0.5) ? 2000 : 10_000)))
        let running = pair.cluster.nodeIDs.filter { pair.cluster.node($0) != nil }
        let other = try #require(running.randomElement(using: &pair.random))
        try pair.strike(second, on: running.contains(victim) && pair.random.chance(0.25) ? victim : other)
        return try pair.observe()
    }

    /// - Parameter length: that of a pause or a stall; nil draws one.
    func strike(_ fault: Fault, on id: Int, length: Duration? = nil) throws {
        var detail = ""
        switch fault {
        case .kill: cluster.kill(id)
        case .powerLoss: world.end(id - 1, power: true)
        case .pause:
            let length = length ?? draw(milliseconds: 300...(random.chance(0.5) ? 2500 : 9000))
            world.pause(world.nodes[id - 1], for: length.nanosecondsSaturating)
            detail = " for \(length.milliseconds) ms"
        case .stall:
            let length = length ?? draw(milliseconds: 100...2000)
            for node in world.nodes where node.alive != nil { world.pause(node, for: length.nanosecondsSaturating) }
            stallEnd = max(stallEnd, now + length.nanosecondsSaturating)
            detail = " for \(length.milliseconds) ms"
        case .brokenLink:
            let partner = (id - 1 + Int.random(in: 1..<world.nodes.count, using: &random)) % world.nodes.count
            LinkFaults(world).begin(.brokenLink, on: id - 1, partner: partner, for: Duration.seconds(1000).nanosecondsSaturating)
            detail = " to node \(partner + 1)"
        case .slowDisk:
            let delay = random.chance(0.5) ? nil : draw(milliseconds: 200...2000)
            cluster.slowDown(id, for: .seconds(1000), by: delay)
            detail = delay.map { " by \($0.milliseconds) ms" } ?? " that hangs"
        case .restart: restart(id, downFor: draw(milliseconds: 200...4000))
        case .drain: try drain(id)
        }
        story.append("at \(now / 1_000_000) ms: \(fault) of node \(id)\(detail)")
    }

    private func draw(milliseconds: ClosedRange<Int>) -> Duration { .milliseconds(Int.random(in: milliseconds, using: &random)) }

    /// Stops the node once it has transferred its leaderships, or after two seconds, and starts it again.
    private func restart(_ id: Int, downFor downTime: Duration) {
        let node = world.nodes[id - 1]
        let deadline = now + Duration.seconds(2).nanosecondsSaturating
        restarts.append { [unowned self] in
            // The other fault has stopped it.
            guard let alive = node.alive else { return true }
            guard node.pausedUntil <= now else { return false }
            let leaderships = alive.cores.reduce(0) { $0 + $1.resign() }
            node.wakeCores()
            guard leaderships == 0 || now >= deadline else { return false }
            cluster.kill(id)
            world.queue.post(after: downTime.nanosecondsSaturating, .start(node: id - 1))
            return true
        }
    }

    private func drain(_ id: Int) throws {
        let command = MetadataCommand.setBrokerConfigs(node: NodeID(Int32(id)), [ConfigUpdate(name: NodeState.setting, value: "drained")])
        // The first fault may keep any one node from applying it.
        for entry in cluster.nodeIDs where cluster.node(entry) != nil {
            let _: ScriptedCluster.Pending<Result<Void, MetadataError>> = try cluster.begin(on: entry) { core, done in
                core.gateway.controller?.perform(within: .seconds(30), { _ in MetadataDecision([command], ()) }, done: done)
            }
        }
    }

    func run(for duration: Duration) throws {
        let end = now + duration.nanosecondsSaturating
        while now < end {
            restarts.removeAll { $0() }
            try world.run(until: min(end, now + 20_000_000))
        }
    }

    /// Watches the groups from now on.
    /// - Returns: the longest time without a commit, and how the run breaks the law if it does.
    func observe() throws -> (pause: Duration, violation: String?) {
        let begin = max(now, stallEnd)
        try run(for: .nanoseconds(begin - now) + Self.observed)
        try world.compareReplicas()
        var longest = Duration.zero
        var violations: [String] = []
        for consumer in consumers {
            let times = [begin] + consumer.commits.filter { $0 > begin } + [now]
            let pause = Duration.nanoseconds(zip(times, times.dropFirst()).map { $1 - $0 }.max() ?? 0)
            longest = max(longest, pause)
            if pause > Self.bound { violations.append("\(consumer.group) did not commit for \(pause.milliseconds) ms") }
            if consumer.confirmedAt < begin { violations.append("no heartbeat of \(consumer.group) succeeded") }
            if let code = consumer.losses.first { violations.append("the member of \(consumer.group) lost its partitions: \(code)") }
        }
        return (longest, violations.isEmpty ? nil : (["\(world.nodes.count) nodes"] + story + violations).joined(separator: "; "))
    }
}

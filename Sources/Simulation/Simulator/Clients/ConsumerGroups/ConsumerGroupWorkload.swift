import ClusterMetadata
import Environment
import KafkaProtocol
import Replication

/// Which group protocols the members of a group use.
enum ProtocolMix: Sendable {
    /// Only the consumer protocol (KIP-848). From time to time all members leave.
    case consumer
    /// A member picks either one each time it starts.
    case mixed
    /// The members restart one by one with the other protocol, every few seconds.
    case rolling

    static func all(forSeed seed: UInt64) -> [ProtocolMix] { [.consumer, seed / 8 % 3 == 2 ? .mixed : .rolling] }

    func isShutDown(at time: Int64) -> Bool { self == .consumer && time / 1_000_000_000 % 7 == 6 }

    /// nil if either protocol will do.
    func wantsClassic(at time: Int64) -> Bool? {
        switch self {
        case .consumer: false
        case .mixed: nil
        case .rolling: (time / 4_000_000_000).isMultiple(of: 2)
        }
    }
}

/// Runs the groups of ``GroupTraffic/consumerGroups``, and creates, grows and deletes the topics that their regular expression matches.
/// At the end it checks that each group converges. It uses a separate random stream.
final class ConsumerGroupWorkload: SimulatedClient {
    static let pattern = "matched-[0-9]+"
    private static let prefix = "matched-"
    private static let members = 4
    /// Allows for a stalled member, a missed rebalance timeout, and the session of a crashed member, one after the other.
    private static let convergenceMax: Int64 = 30_000_000_000

    private let index: Int
    private var random: SeededRandom
    private var groups: [(history: OwnershipHistory, processes: [ConsumerProcess])] = []
    private var finishing = false
    let isIdle = true

    static func adjust(_ profile: inout Profile, seed: UInt64) {
        guard !profile.traffic.groups.consumerGroups.isEmpty else { return }
        profile.duration = max(profile.duration, .seconds(12))
        profile.partitions = max(profile.partitions, 3)
        // With a shorter grace period, nearly every closed connection would excuse a removal.
        profile.limits.groups.disconnectGrace = .seconds(2)
        profile.limits.groups.unheardMin = .seconds(5)
        // In half of the seeds, every group counts as large, and is assigned on a worker thread.
        if (seed + seed / 8).isMultiple(of: 2) { profile.limits.groups.inlineAssignmentMax = 0 }
    }

    init(index: Int, world: SimulatedWorld) {
        self.index = index
        random = SeededRandom(seed: world.seed ^ 0x4B49_5038_3438)
    }

    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        guard !finishing else { return }
        guard !groups.isEmpty else {
            if isSupported(in: world) { start(world) }
            return world.wake(index, after: 100_000_000)
        }
        let name = "\(Self.prefix)\(Int.random(in: 1...2, using: &random))"
        change(name, deletes: random.chance(0.5), world)
        if world.profile.hasSingleAddress, random.chance(0.3) {
            let outage = world.profile.limits.groups.disconnectGrace.nanosecondsSaturating + 100_000_000
            for process in groups.flatMap(\.processes) { process.loseConnections(for: outage, world) }
            world.saw(.balancerRestarted)
        }
        world.wake(index, after: Int64.random(in: 1...5_000_000_000, using: &random))
    }

    /// Whether the cluster has the consumer protocol, and every running node knows that and the initial topics.
    private func isSupported(in world: SimulatedWorld) -> Bool {
        let images = world.nodes.flatMap { $0.alive?.cores ?? [] }.compactMap { $0.gateway.controller?.image }
        return (images + [world.committed(.metadata).metadata]).allSatisfy { image in
            world.topics.allSatisfy { image.topics[$0.name] != nil }
        }
    }

    private func start(_ world: SimulatedWorld) {
        for (number, mix) in world.profile.traffic.groups.consumerGroups.enumerated() {
            let assignor = ["uniform", "uniform", "range", "roundrobin"].randomElement(using: &random) ?? "uniform"
            let history = OwnershipHistory(
                name: "consumers-\(number)", assignor: assignor, migrates: mix != .consumer, places: world.places)
            let staticChance = random.chance(0.5) ? 0.5 : 0
            var processes: [ConsumerProcess] = []
            for _ in 0..<Self.members {
                let isStatic = random.chance(staticChance)
                world.add { index, _ in
                    let process = ConsumerProcess(
                        index: index, history: history, mix: mix, isStatic: isStatic, nodes: world.nodes.count, random: random.fork())
                    processes.append(process)
                    return process
                }
            }
            groups.append((history, processes))
        }
    }

    /// Creates the topic. If it exists, deletes it or adds a partition, or leaves it alone if `deletes` is nil.
    private func change(_ name: String, deletes: Bool?, _ world: SimulatedWorld) {
        let id = KafkaUUID.random(using: &random)
        let replicas = world.nodes.map(\.configuration.id)
        for gateway in world.nodes.compactMap({ $0.alive?.node.gateway }) {
            gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                guard let controller = core.controller, controller.isLeading else { return }
                controller.perform(
                    { image in
                        let partitions = [PartitionRecord(group: image.nextGroup, replicas: replicas)]
                        guard let topic = image.topics[name] else {
                            return MetadataDecision(
                                [.createTopic(TopicRecord(name: name, id: id, partitions: partitions, configs: [:]))], ())
                        }
                        guard let deletes else { return MetadataDecision([], ()) }
                        return MetadataDecision([deletes ? .deleteTopic(id: topic.id) : .addPartitions(topic: topic.id, partitions)], ())
                    }, done: { _ in })
            }
        }
    }

    // MARK: - Final checks

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        if groups.isEmpty {
            // The faults kept the feature level down, so the groups run in the calm cluster alone.
            start(world)
            for process in groups.flatMap(\.processes) { process.finish() }
        }
        try awaitConvergence(world)

        // Nothing else changes now, so only the new topic itself can cause its assignment.
        let name = "\(Self.prefix)3"
        let end = world.queue.now + Self.convergenceMax
        while world.committed(.metadata).metadata.topics[name] == nil {
            guard world.queue.now < end else { throw SimulationFailure(.liveness, "the topic \(name) cannot be created") }
            change(name, deletes: nil, world)
            try world.run(until: world.queue.now + 200_000_000)
        }
        try awaitConvergence(world)

        let timeouts = groups.map { $0.processes.map(\.heartbeatTimeouts) }
        try world.run(until: world.queue.now + 2_000_000_000)
        for (group, before) in zip(groups, timeouts) {
            guard group.processes.map(\.heartbeatTimeouts) == before else {
                throw group.history.failure("a heartbeat is held for longer than librdkafka waits")
            }
            try group.history.offsets.verify()
            for process in group.processes { process.retire(world) }
        }
    }

    private func awaitConvergence(_ world: SimulatedWorld) throws(SimulationFailure) {
        let start = world.queue.now
        for (history, processes) in groups {
            while let problem = divergence(of: history, processes, since: start, world) {
                guard world.queue.now < start + Self.convergenceMax else {
                    // A coordinator that confirms every member is not stalled: its responses are wrong.
                    let isServed = history.views.values.allSatisfy { !$0.mayBeRemoved(in: world) }
                    throw SimulationFailure(isServed ? .safety : .liveness, "consumer group \(history.name) does not converge: \(problem)")
                }
                try world.run(until: world.queue.now + 200_000_000)
            }
        }
    }

    /// Why the group has not converged; nil if every subscribed partition has one subscriber as its owner, and nothing else is owned.
    private func divergence(of history: OwnershipHistory, _ processes: [ConsumerProcess], since start: Int64, _ world: SimulatedWorld)
        -> String?
    {
        let members = processes.compactMap(\.member)
        guard members.count == processes.count else { return "a member cannot start" }
        if let member = members.first(where: { !$0.isSettled || $0.view.confirmedAt < start }) {
            return "\(member.view.name) does not settle"
        }
        let image = world.committed(.metadata).metadata
        var expected = 0
        for topic in image.topicNamesInOrder.compactMap({ image.topics[$0] }) {
            let subscribers = members.filter {
                $0.subscription.topics.contains(topic.name) || $0.subscription.hasPattern && topic.name.hasPrefix(Self.prefix)
            }
            for index in topic.partitions.indices where !subscribers.isEmpty {
                expected += 1
                let owners = subscribers.count { $0.view.owned.contains(ConsumedPartition(topic: topic.id, index: Int32(index))) }
                if owners != 1 { return "\(topic.name)-\(index) has \(owners) owners" }
            }
        }
        if members.reduce(0, { $0 + $1.view.owned.count }) != expected { return "a member owns a partition that it does not subscribe to" }
        guard members.contains(where: { !$0.isClassic }) else { return nil }
        guard let (group, sentAt) = history.description, sentAt > start else { return "it is not described" }
        guard group.groupState == "Stable", group.members.map(\.memberId).sorted() == members.map(\.view.memberID).sorted() else {
            return "it is described as \(group.groupState), with \(group.members.count) of \(members.count) members"
        }
        return nil
    }
}

import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import Raft
import Replication
import SimulatedDisk
import Storage

/// Writes to topics with two and three replicas and each `min.insync.replicas`, and reassigns them, while the faults go on. Its laws:
///
/// - At the moment of its acknowledgement, a record is on as many replicas as the topic's settings promise.
/// - After the faults, every replica has all acknowledged records, and the partition accepts writes. Only a lost disk excuses that, and
///   only if the controller cannot know another replica to be complete.
/// - No two leaders commit different entries, which ``CommittedLog`` checks for every Raft group. So a replica that was left out does
///   not lead even if the lone voter's disk is lost.
///
/// It deletes its topics at the end, because later checks expect every partition on every node.
final class ReplicationWorkload: SimulatedClient {
    private final class Subject {
        let name: String
        let id: KafkaUUID
        let replicaCount: Int
        let minimum: Int
        var batchCount = 0
        var acknowledgedAfterFaults = false
        var isChecked = false

        init(number: Int, replicas: Int, minimum: Int, id: KafkaUUID) {
            name = "\(number)-replicas-\(replicas)-minimum-\(minimum)"
            replicaCount = replicas
            self.minimum = minimum
            self.id = id
        }

        var promisedCopies: Int { min(replicaCount, max(minimum, replicaCount == 2 ? 1 : 2)) }
    }

    private static let batchesMax = 200
    /// How long a calm cluster may take to repair the partitions, and after how long a lost one counts as lost.
    private static let patience: (repair: Int64, loss: Int64) = (90_000_000_000, 8_000_000_000)

    private let index: Int
    private var random: SeededRandom
    private let subjects: [Subject]
    private let firstVoters: [VoterID]
    private var finishedAt: Int64?
    private var finishing = false
    private(set) var isIdle = false

    static func adjust(_ profile: inout Profile) { profile.hasReplicationWorkload = profile.nodes >= 3 }

    init(index: Int, world: SimulatedWorld) {
        var random = SeededRandom(seed: world.seed ^ 0x5245_504C_4943_4153)
        let drawn = [(2, 1), (2, 2), (2, 3), (3, 1), (3, 2)].shuffled(using: &random).prefix(2)
        subjects = ([(2, 1), (3, 3)] + drawn).enumerated().map {
            Subject(number: $0, replicas: $1.0, minimum: $1.1, id: KafkaUUID.random(using: &random))
        }
        self.index = index
        self.random = random
        firstVoters = world.nodes.map(\.voter)
    }

    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        let image = world.committed(.metadata).metadata
        if finishing, finishedAt == nil { finishedAt = world.queue.now }
        for subject in subjects {
            guard let partition = image.partition(subject.name, 0) else {
                if finishing { subject.isChecked = true } else { create(subject, world) }
                continue
            }
            if subject.isChecked {
                change(world) { [id = subject.id] in $0.topic(id: id) == nil ? [] : [.deleteTopic(id: id)] }
            } else if let finishedAt {
                if !subject.acknowledgedAfterFaults { write(to: subject, partition.group, world) }
                world.check { () throws(SimulationFailure) in try check(subject, partition, waited: world.queue.now - finishedAt, world) }
            } else {
                if subject.batchCount < Self.batchesMax { write(to: subject, partition.group, world) }
                if subject.replicaCount == 2, subject.minimum <= 2, random.chance(0.005) { reassign(subject, world) }
            }
        }
        // A creation that was proposed during the faults is committed or dropped by then.
        let isLate = finishedAt.map { world.queue.now - $0 > 1_000_000_000 } ?? false
        isIdle = isLate && subjects.allSatisfy { image.topics[$0.name] == nil }
        if !isIdle { world.wake(index, after: Int64.random(in: 1...150_000_000, using: &random)) }
    }

    // MARK: - Operations

    private func change(_ world: SimulatedWorld, _ commands: @escaping @Sendable (MetadataImage) -> [MetadataCommand]) {
        for gateway in world.nodes.filter({ $0.pausedUntil <= world.queue.now }).compactMap({ $0.alive?.node.gateway }) {
            gateway.inboxes[gateway.owner(of: .metadata)].post { core in
                guard let controller = core.controller, controller.isLeading else { return }
                controller.perform({ MetadataDecision(commands($0), ()) }, done: { _ in })
            }
        }
    }

    private func drawNodes(_ count: Int, _ world: SimulatedWorld) -> [NodeID] {
        Array(world.nodes.map(\.configuration.id).shuffled(using: &random).prefix(count))
    }

    private func create(_ subject: Subject, _ world: SimulatedWorld) {
        let configs = [TopicConfigs.minInSyncReplicas.name: "\(subject.minimum)", "segment.bytes": "\(world.profile.segmentBytes)"]
        change(world) { [name = subject.name, id = subject.id, replicas = drawNodes(subject.replicaCount, world)] image in
            let partitions = [PartitionRecord(group: image.nextGroup, replicas: replicas)]
            return image.topics[name] == nil
                ? [.createTopic(TopicRecord(name: name, id: id, partitions: partitions, configs: configs))] : []
        }
    }

    private func reassign(_ subject: Subject, _ world: SimulatedWorld) {
        change(world) { [id = subject.id, replicas = drawNodes(random.chance(0.5) ? 2 : 3, world)] _ in
            [.moveReplicas(topic: id, [ReplicaMove(partition: 0, replicas: replicas)])]
        }
    }

    /// Calls the engine of any node that takes itself for the leader, so that the law is checked at the moment of the response.
    private func write(to subject: Subject, _ group: RaftGroupID, _ world: SimulatedWorld) {
        let leaders = world.nodes.filter { $0.pausedUntil <= world.queue.now && Self.partition(group, on: $0)?.isLeading == true }
        guard let leader = leaders.randomElement(using: &random), let alive = leader.alive,
            let core = alive.cores.first(where: { $0.engine.partition(group) != nil }), let replica = core.replication.replica(group)
        else { return }
        let batch = makeBatch(for: subject, world)
        let hash = PartitionModel.hash(batch.bytes)
        world.model(group).produced(hash, by: -1, sequence: -1, count: 1, isSentOnce: true)
        let entry = replica.last.next
        let before = world.nodes.map { (key: $0.key, isRunning: $0.alive != nil, voter: $0.voter) }
        let isAfterFaults = finishing
        core.engine.append(batch, to: group) { [unowned world, unowned replica, unowned environment = alive.environment] result in
            // A node that has crashed or lost power sends nothing.
            guard environment.crashReason == nil, !environment.simulatedDisk.isDead, case .success(let outcome) = result else { return }
            if isAfterFaults { subject.acknowledgedAfterFaults = true }
            // A node that has stopped or started meanwhile may have stored the entry, even on a disk that it has lost since.
            let copies = zip(world.nodes, before).count { node, before in
                guard node.key == before.key, (node.alive != nil) == before.isRunning else {
                    return [before.voter, node.voter].contains(where: replica.configuration.isVoter)
                }
                return Self.partition(group, on: node).map { $0.replica.last >= entry } ?? false
            }
            if replica.configuration.voters.count == 1 { world.saw(.acknowledgedByLoneVoter) }
            if subject.promisedCopies == 3 { world.saw(.acknowledgedAboveMajority) }
            world.check { () throws(SimulationFailure) in
                guard copies >= subject.promisedCopies else {
                    throw SimulationFailure(.safety, "\(subject.name): offset \(outcome.baseOffset) is acknowledged with \(copies) copies")
                }
                try world.model(group).acknowledged(hash, at: outcome.baseOffset, count: 1)
            }
        }
        alive.environment.cores.wake(core: core.index)
    }

    private func makeBatch(for subject: Subject, _ world: SimulatedWorld) -> AppendBatch {
        subject.batchCount += 1
        let time = SimulatedClock.epoch + world.queue.now / 1_000_000
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        do throws(RecordsError) {
            try builder.append(key: nil, value: ByteBuffer(string: "\(subject.batchCount)"), timestamp: time)
            return AppendBatch(bytes: try builder.finish(), recordCount: 1, maxTimestamp: time)
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }

    // MARK: - The end

    private static func partition(_ group: RaftGroupID, on node: SimulatedNode) -> Partition? {
        node.alive?.cores.lazy.compactMap { $0.engine.partition(group) }.first
    }

    private func check(_ subject: Subject, _ record: PartitionRecord, waited: Int64, _ world: SimulatedWorld) throws(SimulationFailure) {
        let nodes = world.nodes.filter { record.replicas.contains($0.configuration.id) }
        let members = Configuration(voters: nodes.map(\.voter))
        let end = world.model(record.group).acknowledgedEnd
        let repaired = nodes.compactMap { node in Self.partition(record.group, on: node).map { (node: node.index, partition: $0) } }
            .filter { $0.partition.replica.configuration == members && $0.partition.highWatermark >= end && !$0.partition.isDamaged }
        if repaired.count == nodes.count, subject.acknowledgedAfterFaults {
            // The scrubber may not have found the bad sectors yet.
            for (node, partition) in repaired where node != world.bitRot?.victim {
                try world.verify(partition, from: partition.logStart, on: node)
            }
            if world.committed(.metadata).metadata.loneVoters[record.group] != nil { world.saw(.leftOutReplicaReturned) }
            subject.isChecked = true
        } else if waited > Self.patience.loss, isLost(record, subject, world) {
            subject.isChecked = true
        } else if waited > Self.patience.repair {
            let states = world.nodes.map { Self.partition(record.group, on: $0).map { "\($0.replica.configuration)" } ?? "none" }
            throw SimulationFailure(.liveness, "\(subject.name), group \(record.group) on \(record.replicas), is not repaired: \(states)")
        }
    }

    /// Whether the partition has no leader because a replica has lost data, and no other can prove that it has every record.
    private func isLost(_ record: PartitionRecord, _ subject: Subject, _ world: SimulatedWorld) -> Bool {
        let image = world.committed(.metadata).metadata
        let replicas = world.nodes.compactMap { node in Self.partition(record.group, on: node).map { (voter: node.voter, partition: $0) } }
        guard subject.replicaCount == 2, !replicas.contains(where: \.partition.isLeading) else { return false }
        let damaged = zip(world.nodes, firstVoters).filter { $0.hasLostHistory || $0.hasLostGroup || $0.voter != $1 }.map(\.0.voter.node)
        let members = replicas.map(\.partition.replica.configuration).flatMap { $0.voters + $0.outgoing }.map(\.node)
        guard (members + record.replicas).contains(where: damaged.contains) else { return false }
        return !replicas.contains { voter, partition in
            let grant = LoneVoterGrant(voter: voter, term: partition.replica.term.next)
            return partition.replica.partner != nil
                && image.admits(LoneVoters.Request(group: record.group, grant: grant, lastTerm: partition.replica.lastTerm))
        }
    }
}

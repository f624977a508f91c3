import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaProtocol
import Node
import PeerCalls
import Replication
import ShareDelivery
import ShareGroups
import Storage
import Synchronization

/// Redrives the records of a share group, resets it, and turns its order per key off and on, all while its workers run.
final class ShareGroupOperator: SimulatedClient {
    /// Carries the result from the leader's core. It stays empty if the request fails.
    private final class Reply: Sendable {
        let result = Mutex<ShareStateResult?>(nil)
    }

    /// No record reaches the delivery limit, so only an acknowledgement finishes one.
    static let settings = [
        ("share.auto.offset.reset", "earliest"), ("share.ordering", "key"), ("share.delivery.count.limit", "1000"),
        ("share.record.lock.duration.ms", "\(DeliveryHistory.lockMilliseconds)"), ("share.retry.backoff.ms", "50"),
        ("share.retry.backoff.max.ms", "400"), ("share.session.timeout.ms", "3000"),
    ]
    private static let actionsMax = 40

    private let index: Int
    private let topic: TopicRecord
    private let history: OperatedHistory
    private var random: SeededRandom
    private var actions = 0
    private var lastEpoch: Int64 = 0
    private var pending: [(revival: OperatedHistory.Revival, reply: Reply)] = []

    let isIdle = true

    init(index: Int, topic: TopicRecord, history: OperatedHistory, random: SeededRandom) {
        self.index = index
        self.topic = topic
        self.history = history
        self.random = random
    }

    /// It goes on after the faults, so that every run has each action.
    func finish() {}
    var isDone: Bool { actions >= Self.actionsMax }

    private var group: String { history.workers.group }

    func step(_ world: SimulatedWorld) {
        guard !isDone else { return }
        world.wake(index, after: Int64.random(in: 1...500_000_000, using: &random))
        noteReplies(at: world.queue.now)
        let partition = Int32.random(in: 0..<Int32(topic.partitions.count), using: &random)
        guard let (gateway, epoch) = leader(of: partition, world) else { return }
        actions += 1
        setOrdering(actions % 10 == 8 ? "none" : "key", world)
        let operation: ShareStateOperation
        var offsets: [Int64]?
        if actions % 16 == 12 {
            lastEpoch = max(lastEpoch, epoch) + 1
            operation = .reset(epoch: lastEpoch, startOffset: 0)
        } else {
            let rejected = history.workers.deliveries.filter { $0.partition == partition && $0.acknowledgement?.verdict == .reject }
            offsets = rejected.suffix(3).map(\.offset)
            operation = .redrive(offsets: offsets ?? [], isDryRun: false, isForced: false)
        }
        let revival = OperatedHistory.Revival(partition: partition, offsets: offsets, sent: world.queue.now)
        let reply = Reply()
        history.revivals.append(revival)
        pending.append((revival, reply))
        let request = ShareStateRequest(group: group, partition: topic.partitions[Int(partition)].group, operation: operation)
        gateway.inboxes[gateway.owner(of: request.partition)].post { core in
            core.shareLeaders.operations.perform([request]) { outcomes in
                if case .success(let result) = outcomes[0] { reply.result.withLock { $0 = result } }
            }
        }
    }

    private func noteReplies(at now: Int64) {
        for (revival, reply) in pending {
            guard let result = reply.result.withLock({ $0 }) else { continue }
            revival.offsets = revival.offsets.map { zip($0, result.redriven).filter { $1 == .redriven }.map(\.0) }
            revival.confirmed = now
        }
        pending.removeAll { $0.revival.confirmed != nil }
    }

    /// A node that takes itself for the leader, and the epoch of the group's state there.
    private func leader(of partition: Int32, _ world: SimulatedWorld) -> (gateway: GatewayShared, epoch: Int64)? {
        for core in world.nodes.flatMap({ $0.alive?.cores ?? [] }) {
            let table = core.engine.shares(of: topic.partitions[Int(partition)].group)?.table
            if let own = table?[Name(group)], own.hasStarted { return (core.gateway.shared, own.epoch) }
        }
        return nil
    }

    private func setOrdering(_ value: String, _ world: SimulatedWorld) {
        guard world.committed(.metadata).metadata.groupConfigs[group]?["share.ordering"] != value else { return }
        ShareGroupWorkload.commit([.setGroupConfigs(group: group, [ConfigUpdate(name: "share.ordering", value: value)])], world)
    }
}

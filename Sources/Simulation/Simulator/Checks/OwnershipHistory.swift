import KafkaMessages
import KafkaProtocol

/// Checks what the members of one group are told, in both protocols:
/// - A partition has one owner, unless the former one was silent for so long that the coordinator may have removed it.
/// - A member's epoch never falls, and a partition's next owner has a higher epoch than the previous one had.
/// - A member that sends its heartbeats and revokes in time keeps its place.
/// - A description of the group has no partition twice, and its current target is complete and balanced.
final class OwnershipHistory {
    /// The newest response that gave a member a partition, or let it keep one.
    private struct Holding {
        var client: Int
        var epoch: Int32
        var sentAt: Int64
        var receivedAt: Int64
        /// Whether the group's epochs must keep rising even if it becomes empty.
        var isLasting: Bool
    }

    let offsets: GroupHistory
    /// The assignor that all members of the consumer protocol name.
    let assignor: String
    private let migrates: Bool
    /// The running consumers, by client.
    var views: [Int: ConsumerView] = [:]
    private var holdings: [ConsumedPartition: Holding] = [:]
    /// The newest ConsumerGroupDescribe response, and when its request was sent.
    private(set) var description: (group: ConsumerGroupDescribeResponse.DescribedGroup, sentAt: Int64)?

    init(name: String, assignor: String, migrates: Bool, places: [PartitionPlace]) {
        offsets = GroupHistory(name: name, places: places)
        self.assignor = assignor
        self.migrates = migrates
    }

    var name: String { offsets.name }

    var viewsInOrder: [ConsumerView] { views.values.sorted { $0.client < $1.client } }

    func failure(_ text: String) -> SimulationFailure { offsets.failure(text) }

    // MARK: - Responses to members

    /// Checks a response that accepts the member, and updates its epoch.
    func accepted(_ view: ConsumerView, epoch: Int32, sentAt: Int64, _ world: SimulatedWorld) throws(SimulationFailure) {
        if let other = view.displacedBy, other.at < sentAt {
            throw failure("two owners: \(other.member) got a partition of \(view.name), which is still a member")
        }
        guard epoch >= view.epoch else { throw failure("the epoch of \(view.name) falls from \(view.epoch) to \(epoch)") }
        view.epoch = epoch
        view.admittedAt = view.admittedAt ?? world.queue.now
    }

    /// Checks an assignment, and gives the member its new partitions.
    func assign(
        _ partitions: Set<ConsumedPartition>, to view: ConsumerView, sentAt: Int64, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        let gained = partitions.subtracting(view.owned).sorted()
        view.assigned = partitions
        view.owned.formUnion(gained)
        // A response that was delayed for this long may be outdated.
        guard !view.mayBeRemoved(in: world) else { return }
        for partition in gained { try checkGain(of: partition, by: view, sentAt: sentAt, world) }
        let holding = Holding(
            client: view.client, epoch: view.epoch, sentAt: sentAt, receivedAt: world.queue.now, isLasting: !migrates && offsets.isAnchored)
        for partition in partitions { holdings[partition] = holding }
    }

    private func checkGain(
        of partition: ConsumedPartition, by view: ConsumerView, sentAt: Int64, _ world: SimulatedWorld
    ) throws(SimulationFailure) {
        for other in viewsInOrder where other !== view && other.owned.contains(partition) {
            guard other.mayBeRemoved(in: world) else {
                throw failure("two owners: \(view.name) gets \(partition) in epoch \(view.epoch), and \(other.name) still has it")
            }
            other.displacedBy = other.displacedBy ?? (view.name, world.queue.now)
        }
        guard let last = holdings[partition], last.client != view.client, last.receivedAt < sentAt else { return }
        // An empty group restarts its epochs if it has no offsets or changes its protocol. It was not empty while this member was in it.
        guard last.isLasting || view.admittedAt ?? .max < last.sentAt else { return }
        guard view.epoch > last.epoch else {
            throw failure(
                "an epoch is reused: \(view.name) gets \(partition) in \(view.epoch), client \(last.client) had it in \(last.epoch)")
        }
        world.saw(.partitionHandedOver)
    }

    /// Checks an error that takes all partitions from the member.
    func rejected(_ view: ConsumerView, _ code: ErrorCode, in request: String, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard view.admittedAt != nil else { return }
        guard view.mayBeRemoved(in: world) else {
            throw failure("\(view.name) loses its place: \(request) returns \(code), but the member was alive and in time")
        }
        if !view.owned.isEmpty { world.saw(.stalledMemberRemoved) }
    }

    // MARK: - Descriptions

    func described(_ group: ConsumerGroupDescribeResponse.DescribedGroup, sentAt: Int64) throws(SimulationFailure) {
        if sentAt > description?.sentAt ?? -1 { description = (group, sentAt) }
        guard group.assignmentEpoch <= group.groupEpoch, group.members.allSatisfy({ $0.memberEpoch <= group.assignmentEpoch }) else {
            let epochs = group.members.map(\.memberEpoch)
            throw failure("the group has epoch \(group.groupEpoch), its target \(group.assignmentEpoch), and its members \(epochs)")
        }
        let targets = group.members.map { $0.targetAssignment.partitions }
        for (what, lists) in [("assignments", group.members.map { $0.assignment.partitions }), ("targets", targets)] {
            guard Set(lists.joined()).count == lists.joined().count else {
                throw failure("two owners: it is described with the \(what) \(lists)")
            }
        }
        guard group.assignmentEpoch == group.groupEpoch else { return }
        // Look only at the initial topics, which never change.
        for place in offsets.places {
            let subscribers = group.members.indices.filter { group.members[$0].subscribedTopicNames.contains(place.topic) }
            // The sticky assignor balances all partitions of a member, the others each topic.
            func load(_ member: Int) -> Int { targets[member].count { assignor == "uniform" || $0.topic == place.topicID } }
            guard let least = subscribers.map(load).min() else { continue }
            guard let owner = targets.firstIndex(where: { $0.contains(place.consumed) }) else {
                throw failure("the target of epoch \(group.groupEpoch) does not fit the group: it lacks \(place.topic)-\(place.partition)")
            }
            if group.assignorName == assignor, assignor != "roundrobin", load(owner) > least + 1 {
                throw failure("the target of epoch \(group.groupEpoch) does not fit the group: \(targets.map(\.count)) is not balanced")
            }
        }
    }
}

extension ConsumerGroupDescribeResponse.Assignment {
    fileprivate var partitions: [ConsumedPartition] {
        topicPartitions.flatMap { topic in topic.partitions.map { ConsumedPartition(topic: topic.topicId, index: $0) } }
    }
}

import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A group member that only sends heartbeats. It commits nothing, so its coordinator's Raft group goes to sleep.
final class QuietMember: SimulatedClient {
    enum Kind: CaseIterable {
        case classic
        /// KIP-848.
        case consumer
    }

    private static let heartbeatPause: Int64 = 500_000_000
    private static let stepPause: Int64 = 50_000_000

    let owners: ConfirmedOwners
    /// When it sent its last successful heartbeat.
    private(set) var confirmedAt: Int64 = -1
    private(set) var isIdle = false

    private let index: Int
    private let kind: Kind
    private let topic: TopicRecord
    private let links: GroupLinks
    private var session: ClassicSession
    private var epoch: Int32 = 0
    private var owned: [Int32] = []
    /// Nil while a request is in flight.
    private var nextRequest: Int64? = 0

    /// The time after a fault within which a second member would have owned a partition for long enough to break the law.
    static func exclusionTime(_ profile: Profile) -> Int64 {
        (max(ConsumerView.timeout, profile.limits.groups.unheardMin) + .seconds(2)).nanosecondsSaturating
    }

    init(index: Int, kind: Kind, topic: TopicRecord, owners: ConfirmedOwners, nodes: Int, random: SeededRandom) {
        self.index = index
        self.kind = kind
        self.topic = topic
        self.owners = owners
        links = GroupLinks(client: index, group: owners.group, nodes: nodes, random: random)
        let timeout = Int32(ConsumerView.timeout.milliseconds)
        session = ClassicSession(group: owners.group, sessionTimeout: timeout, rebalanceTimeout: timeout)
    }

    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func finish() { isIdle = true }

    func step(_ world: SimulatedWorld) {
        guard !isIdle else { return links.hangUp(world) }
        world.wake(index, after: Self.stepPause)
        links.step(world, mayHangUp: false)
        guard let link = links.toCoordinator(world), let due = nextRequest, world.queue.now >= due else { return }
        nextRequest = nil
        switch (kind, session.phase) {
        case (.consumer, _): sendConsumerHeartbeat(link, world)
        case (.classic, .joining): join(link, world)
        case (.classic, .syncing): sync(link, world)
        case (.classic, .stable): sendHeartbeat(link, world)
        }
        link.flush(world)
    }

    private func join(_ link: ClientLink, _ world: SimulatedWorld) {
        let request = session.joinRequest(subscription: [PartitionPlace]().subscription)
        link.ask(request, 5...9, world) { [unowned self] response, _ in
            nextRequest = 0
            if let response, session.acceptMemberID(from: response) { return }
            guard let response, response.errorCode == .none else { return fail(response?.errorCode) }
            session.enter(response, dealing: topic.partitions.indices.map { UInt8($0) }) { ByteBuffer(bytes: $1) }
        }
    }

    private func sync(_ link: ClientLink, _ world: SimulatedWorld) {
        link.ask(session.syncRequest, 3...5, world) { [unowned self] response, _ in
            nextRequest = 0
            guard let response, response.errorCode == .none else { return fail(response?.errorCode) }
            owned = response.assignment.readableBytesView.map { Int32($0) }
            session.phase = .stable
        }
    }

    private func sendHeartbeat(_ link: ClientLink, _ world: SimulatedWorld) {
        let sentAt = world.queue.now
        link.ask(session.heartbeatRequest, 3...4, world) { [unowned self] (response, _) throws(SimulationFailure) in
            guard response?.errorCode == ErrorCode.none else { return fail(response?.errorCode) }
            try confirm(sentAt: sentAt)
        }
    }

    private func sendConsumerHeartbeat(_ link: ClientLink, _ world: SimulatedWorld) {
        var request = ConsumerGroupHeartbeatRequest()
        request.groupId = owners.group
        request.memberId = "quiet-\(index)"
        request.memberEpoch = epoch
        request.rebalanceTimeoutMs = session.rebalanceTimeout
        request.subscribedTopicNames = [topic.name]
        request.topicPartitions = owned.isEmpty ? [] : [.init(topicId: topic.id, partitions: owned)]
        let sentAt = world.queue.now
        link.ask(request, 1...1, world) { [unowned self] (response, _) throws(SimulationFailure) in
            guard let response, response.errorCode == .none else { return fail(response?.errorCode) }
            epoch = response.memberEpoch
            if let assignment = response.assignment { owned = assignment.topicPartitions.flatMap(\.partitions) }
            try confirm(sentAt: sentAt)
        }
    }

    private func confirm(sentAt: Int64) throws(SimulationFailure) {
        confirmedAt = sentAt
        nextRequest = sentAt + Self.heartbeatPause
        try owners.confirm(index, owning: owned, sentAt: sentAt)
    }

    /// - Parameter code: nil if the connection has closed.
    private func fail(_ code: ErrorCode?) {
        nextRequest = 0
        guard let code, !code.isOfCoordinator else { return links.forgetCoordinator() }
        owned = []
        owners.release(index)
        epoch = 0
        session.rejoin(after: code)
    }
}

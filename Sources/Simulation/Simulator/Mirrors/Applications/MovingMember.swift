import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Mirror
import NIOCore

/// A member of a group that consumes `orders`. It always commits the end of the log, which a mirror is the least likely to have.
final class MovingMember: MovingApplication {
    let client: RoamingClient
    private(set) var progress = 0
    private unowned let pair: ClusterPair
    private let group: MovingGroupHistory
    private let isClassic: Bool
    private let topic = MirrorTopics.orders[0].topic
    /// A member of the consumer protocol uses only its member id.
    private var session: ClassicSession
    /// The generation or the member epoch; 0 while it must join.
    private var epoch: Int32 = 0
    private var assigned: [Int32] = []
    private var hasPositions = false

    init(_ name: String, of group: MovingGroupHistory, isClassic: Bool, _ pair: ClusterPair) {
        client = RoamingClient(name, in: pair.source, pair)
        self.group = group
        self.isClassic = isClassic
        self.pair = pair
        let timeout = Int32(MirrorProfile.sessionTimeout.milliseconds)
        session = ClassicSession(group: group.name, sessionTimeout: timeout, rebalanceTimeout: timeout)
    }

    var isClean: Bool { session.memberID.isEmpty }

    func reset() {
        session.reset()
        epoch = 0
        assigned = []
        group.ended(client.name)
    }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        if isStopping { return leave(done) }
        guard isClassic else { return consumerHeartbeat(done) }
        guard epoch > 0 else { return join(done) }
        let request = session.heartbeatRequest
        send(request, version: 4, code: \.errorCode) { [self] in if $0?.errorCode == ErrorCode.none { consume(done) } else { done() } }
    }

    /// Handles the errors that all requests share.
    private func send<Message: RequestMessage>(
        _ request: Message, version: Int16, code: @escaping (Message.Response) -> ErrorCode, done: @escaping (Message.Response?) -> Void
    ) {
        client.kafka.send(request, toCoordinatorOf: group.name, versions: version...version) { [self] result in
            let response = client.response(result)
            defer { done(response) }
            guard let code = response.map(code), code != .none else { return }
            client.note(error: "\(Message.apiKey): \(code)")
            switch code {
            case .coordinatorLoadInProgress: if epoch == 0, client.cluster.phase(of: topic) != nil { pair.reached(.joinHeld) }
            case .unknownMemberId, .groupIdNotFound: reset()
            case .rebalanceInProgress, .illegalGeneration, .fencedMemberEpoch:
                epoch = 0
                assigned = []
            case .memberIdRequired, .staleMemberEpoch: break
            case _ where code.retriable: client.kafka.forgetCoordinator(of: group.name)
            default: pair.fail("the \(client.cluster) responds to \(Message.apiKey) of \(client.name) with \(code)")
            }
        }
    }

    // MARK: - Membership

    private func take(_ partitions: [Int32]) {
        assigned = partitions
        hasPositions = false
        pair.note("\(client.name) on the \(client.cluster) is assigned \(partitions)")
        pair.check { () throws(SimulationFailure) in try group.began(client.name, in: "\(client.cluster)") }
    }

    /// Version 0 of a subscription, or of an assignment if it has partitions.
    private func encoded(partitions: [Int32]? = nil) -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(Int16(0), Int32(1), Int16(topic.utf8.count))
        bytes.writeString(topic)
        for number in (partitions.map { [Int32($0.count)] + $0 } ?? []) + [-1] { bytes.writeInteger(number) }
        return bytes
    }

    private func join(_ done: @escaping () -> Void) {
        send(session.joinRequest(subscription: encoded()), version: 5, code: \.errorCode) { [self] response in
            guard let response, !session.acceptMemberID(from: response), response.errorCode == .none else { return done() }
            sync(after: response, done)
        }
    }

    private func sync(after joined: JoinGroupResponse, _ done: @escaping () -> Void) {
        let all = MirrorTopics.orders.map(\.index)
        session.enter(joined, dealing: all) { encoded(partitions: $1) }
        send(session.syncRequest, version: 3, code: \.errorCode) { [self] response in
            guard let response, response.errorCode == .none else { return done() }
            epoch = joined.generationId
            take(([all] + all.map { [$0] }).first { encoded(partitions: $0) == response.assignment } ?? [])
            consume(done)
        }
    }

    private func consumerHeartbeat(_ done: @escaping () -> Void) {
        if session.memberID.isEmpty { session.memberID = "\(KafkaUUID.random(using: &pair.random))" }
        let topicID = client.cluster.metadata.topics[topic]?.id ?? .zero
        let request = ConsumerGroupHeartbeatRequest.with {
            $0.groupId = group.name
            $0.memberId = session.memberID
            $0.memberEpoch = epoch
            $0.subscribedTopicNames = [topic]
            $0.rebalanceTimeoutMs = Int32(MirrorProfile.sessionTimeout.milliseconds)
            $0.topicPartitions =
                assigned.isEmpty
                ? []
                : [.init(topicId: topicID, partitions: assigned)]
        }
        send(request, version: 1, code: \.errorCode) { [self] response in
            guard let response, response.errorCode == .none else { return done() }
            epoch = response.memberEpoch
            if let next = response.assignment?.topicPartitions.flatMap(\.partitions).sorted(), next != assigned { take(next) }
            consume(done)
        }
    }

    private func leave(_ done: @escaping () -> Void) {
        group.ended(client.name)
        epoch = 0
        assigned = []
        let finish = { [self] (code: ErrorCode?) in
            if code == ErrorCode.none { reset() }
            done()
        }
        if isClassic {
            let request = session.leaveRequest()
            send(request, version: 2, code: \.errorCode) { finish($0?.errorCode) }
        } else {
            let request = ConsumerGroupHeartbeatRequest.with {
                $0.groupId = group.name
                $0.memberId = session.memberID
                $0.memberEpoch = -1
            }
            send(request, version: 1, code: \.errorCode) { finish($0?.errorCode) }
        }
    }

    // MARK: - Offsets

    private func consume(_ done: @escaping () -> Void) {
        guard let index = assigned.randomElement(using: &pair.random) else { return done() }
        if hasPositions { commit(PairedPartition(topic: topic, index: index), done) } else { fetchPositions(done) }
    }

    private func fetchPositions(_ done: @escaping () -> Void) {
        let request = OffsetFetchRequest.with {
            $0.groupId = group.name
            $0.requireStable = true
            $0.topics = [.init(name: topic, partitionIndexes: assigned)]
        }
        send(request, version: 7, code: \.errorCode) { [self, before = group.committed] response in
            defer { done() }
            guard let response, response.errorCode == .none, let found = response.topics.first?.partitions,
                found.allSatisfy({ $0.errorCode == .none })
            else { return }
            hasPositions = true
            for position in found {
                let partition = PairedPartition(topic: topic, index: position.partitionIndex)
                let floor = before[partition]
                let end = client.cluster.log(partition).end
                pair.check { () throws(SimulationFailure) in
                    try group.checkFetched(position.committedOffset, of: partition, floor: floor?.offset, end: end)
                }
                if position.committedOffset >= 0, position.metadata != group.name { pair.fail("group \(group.name) has lost its metadata") }
                guard let floor, floor.cluster != "\(client.cluster)" else { continue }
                pair.reached(.groupResumed)
            }
        }
    }

    private func commit(_ partition: PairedPartition, _ done: @escaping () -> Void) {
        let log = client.cluster.log(partition)
        let position = OffsetCommitRequest.OffsetCommitRequestPartition.with {
            $0.partitionIndex = partition.index
            $0.committedOffset = log.end
            $0.committedMetadata = group.name
            $0.committedLeaderEpoch = log.batches.last?.header.partitionLeaderEpoch ?? -1
        }
        let request = OffsetCommitRequest.with {
            $0.groupId = group.name
            $0.memberId = session.memberID
            $0.generationIdOrMemberEpoch = epoch
            $0.topics = [.init(name: topic, partitions: [position])]
        }
        let code = { (response: OffsetCommitResponse) in response.topics.first?.partitions.first?.errorCode ?? .unknownServerError }
        send(request, version: 9, code: code) { [self] response in
            let isAcknowledged = response.map(code) == ErrorCode.none
            group.commit(position.committedOffset, of: partition, in: "\(client.cluster)", isAcknowledged: isAcknowledged)
            if isAcknowledged {
                progress += 1
                pair.note("\(client.name) on the \(client.cluster) has committed \(partition) offset \(position.committedOffset)")
            }
            done()
        }
    }
}

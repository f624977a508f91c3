import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A member of the classic protocol whose subscriptions and assignments the coordinator can read, so that its group can migrate.
///
/// An eager member revokes everything before it joins. A cooperative one (KIP-429) keeps its partitions, revokes what its new assignment
/// lacks, and then joins again.
final class SimulatedClassicConsumer: SimulatedGroupProtocol {
    let view: ConsumerView
    let isClassic = true
    let subscription: SimulatedSubscription
    let staleClaim: (partition: ConsumedPartition, epoch: Int32)? = nil
    private unowned let process: ConsumerProcess
    private let layout: ConsumerProtocolLayout
    private let isCooperative: Bool
    private var session: ClassicSession { didSet { view.memberID = session.memberID } }
    /// When the member will have revoked its partitions and can join again; nil if it is not revoking.
    private var revokingUntil: Int64?
    private var isRequesting = false
    private var nextBeat: Int64 = 0
    private var joinSentAt: Int64 = 0
    /// Whether the last JoinGroup response named no leader, as in a consumer group; nil before the first.
    private var wasAssignedByServer: Bool?

    private static let beatPause: Int64 = 300_000_000

    init(_ process: ConsumerProcess, _ view: ConsumerView) {
        self.process = process
        self.view = view
        layout = ConsumerProtocolLayout(places: process.history.offsets.places)
        subscription = SimulatedSubscription(topics: layout.places.topicNames)
        // The successor of a static member causes no rebalance, so the second round of a cooperative one could be lost, also in Kafka.
        isCooperative = view.instance == nil && process.random.chance(0.6)
        let timeout = Int32(ConsumerView.timeout.milliseconds)
        session = ClassicSession(
            group: process.history.name, instance: view.instance, assignor: "sticky", sessionTimeout: timeout, rebalanceTimeout: timeout)
    }

    var isWorking: Bool { isSettled || revokingUntil != nil }
    var isSettled: Bool { session.phase == .stable }

    func step(_ link: ClientLink?, _ world: SimulatedWorld) {
        if let until = revokingUntil {
            guard world.queue.now >= until else { return }
            if !isCooperative { view.assigned = [] }
            view.owned = view.assigned
            revokingUntil = nil
        }
        guard let link, !isRequesting else { return }
        switch session.phase {
        case .joining: join(link, world)
        case .syncing: sync(link, world)
        case .stable: if world.queue.now >= nextBeat { beat(link, world) }
        }
    }

    func leave(_ link: ClientLink, _ world: SimulatedWorld) {
        // A static member keeps its place for its successor.
        guard view.instance == nil else { return }
        link.ask(session.leaveRequest(), 0...2, world) { _, _ in }
    }

    /// Sends a request. `done` gets its response, unless this incarnation has ended or the coordinator must be looked up again.
    private func ask<Message: RequestMessage>(
        _ request: Message, _ versions: ClosedRange<Int16>, _ link: ClientLink, _ world: SimulatedWorld,
        code: @escaping (Message.Response) -> ErrorCode,
        done: @escaping (SimulatedClassicConsumer, Message.Response, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        isRequesting = true
        link.ask(request, versions, world) { [weak self] (response, world) throws(SimulationFailure) in
            guard let self, process.member === self else { return }
            isRequesting = false
            let result = response.map { "\(code($0))" } ?? "no response"
            world.trace.note("\(world.queue.now) client \(view.client): \(Message.apiKey) in generation \(view.epoch): \(result)")
            if let response, !code(response).isOfCoordinator { return try done(self, response, world) }
            process.backOff(world)
            process.links.forgetCoordinator()
            if session.phase == .syncing { session.phase = .joining }
        }
    }

    private func join(_ link: ClientLink, _ world: SimulatedWorld) {
        let metadata = isCooperative ? layout.subscription(owned: view.owned, generation: view.epoch) : layout.places.subscription
        let request = session.joinRequest(subscription: metadata)
        joinSentAt = world.queue.now
        ask(request, 5...9, link, world, code: { $0.errorCode }) { (member, response, world) throws(SimulationFailure) in
            try member.joined(response, world)
        }
    }

    private func joined(_ response: JoinGroupResponse, _ world: SimulatedWorld) throws(SimulationFailure) {
        if session.acceptMemberID(from: response) { return }
        guard response.errorCode == .none else { return try handle(response.errorCode, in: "JoinGroup", world) }
        // A consumer group admits a removed member again under its old id, so success does not prove that it never left.
        if view.mayBeRemoved(in: world) {
            view.epoch = 0
            view.admittedAt = nil
            view.displacedBy = nil
            wasAssignedByServer = nil
        }
        try enter(response)
        try process.history.accepted(view, epoch: response.generationId, sentAt: joinSentAt, world)
        let isAssignedByServer = response.leader.isEmpty
        if wasAssignedByServer == !isAssignedByServer { world.saw(isAssignedByServer ? .groupUpgraded : .groupDowngraded) }
        wasAssignedByServer = isAssignedByServer
    }

    /// A group leader withholds the partitions that another member still owns.
    private func enter(_ response: JoinGroupResponse) throws(SimulationFailure) {
        var response = response
        response.members.sort { $0.memberId < $1.memberId }
        var claims: [Set<ConsumedPartition>] = []
        for member in response.members where !response.skipAssignment {
            guard let owned = layout.owned(inSubscription: member.metadata) else {
                throw process.history.failure("the leader gets an unreadable subscription of \(member.memberId)")
            }
            claims.append(owned)
        }
        session.enter(response, dealing: layout.places.map(\.consumed)) { [layout] number, share in
            let free = share.filter { partition in !claims.indices.contains { $0 != number && claims[$0].contains(partition) } }
            return layout.assignment(Set(free))
        }
    }

    private func sync(_ link: ClientLink, _ world: SimulatedWorld) {
        ask(session.syncRequest, 3...5, link, world, code: { $0.errorCode }) { (member, response, world) throws(SimulationFailure) in
            try member.synced(response, world)
        }
    }

    private func synced(_ response: SyncGroupResponse, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard response.errorCode == .none else { return try handle(response.errorCode, in: "SyncGroup", world) }
        guard let assigned = layout.partitions(inAssignment: response.assignment) else {
            throw process.history.failure("\(view.name) gets an unreadable assignment, or a topic that it does not subscribe to")
        }
        if view.owned.isSubset(of: assigned) { view.confirm(requestSentAt: joinSentAt) }
        try process.history.assign(assigned, to: view, sentAt: joinSentAt, world)
        session.phase = view.mustRevoke ? .joining : .stable
        if view.mustRevoke { revokingUntil = world.queue.now + process.revocationTime() }
    }

    private func beat(_ link: ClientLink, _ world: SimulatedWorld) {
        let sentAt = world.queue.now
        nextBeat = sentAt + Self.beatPause
        ask(session.heartbeatRequest, 3...4, link, world, code: { $0.errorCode }) { (member, response, world) throws(SimulationFailure) in
            guard response.errorCode == .none else { return try member.handle(response.errorCode, in: "Heartbeat", world) }
            try member.process.history.accepted(member.view, epoch: member.view.epoch, sentAt: sentAt, world)
            member.view.confirm(requestSentAt: sentAt)
        }
    }

    private func handle(_ code: ErrorCode, in request: String, _ world: SimulatedWorld) throws(SimulationFailure) {
        switch code {
        case .rebalanceInProgress:
            if !isCooperative, !view.owned.isEmpty { revokingUntil = world.queue.now + process.revocationTime() }
        case .unknownMemberId, .illegalGeneration:
            try process.history.rejected(view, code, in: request, world)
            view.reset()
            wasAssignedByServer = nil
        default: throw process.history.failure("a fatal error: the \(request) of \(view.name) returns \(code)")
        }
        session.rejoin(after: code)
    }
}

/// Writes and reads the subscriptions and assignments of classic consumers, for the initial topics.
struct ConsumerProtocolLayout {
    let places: [PartitionPlace]

    /// ConsumerProtocolSubscription v2.
    func subscription(owned: Set<ConsumedPartition>, generation: Int32) -> ByteBuffer {
        var bytes = places.subscription
        bytes.setInteger(Int16(2), at: bytes.readerIndex)
        write(owned, into: &bytes)
        bytes.writeInteger(generation > 0 ? generation : -1)
        return bytes
    }

    /// The partitions that a subscription claims; nil if it is malformed.
    func owned(inSubscription bytes: ByteBuffer) -> Set<ConsumedPartition>? {
        var bytes = bytes
        guard let version = bytes.readInteger(as: Int16.self) else { return nil }
        guard version > 0 else { return [] }
        // All members subscribe to the same topics and send no user data.
        guard bytes.readSlice(length: places.subscription.readableBytes - 2) != nil else { return nil }
        return read(from: &bytes)
    }

    /// ConsumerProtocolAssignment v0, without user data.
    func assignment(_ partitions: Set<ConsumedPartition>) -> ByteBuffer {
        var bytes = ByteBuffer(integer: Int16(0))
        write(partitions, into: &bytes)
        bytes.writeInteger(Int32(-1))
        return bytes
    }

    /// nil if the assignment is malformed. No bytes mean no partitions.
    func partitions(inAssignment bytes: ByteBuffer) -> Set<ConsumedPartition>? {
        var bytes = bytes
        return bytes.readInteger(as: Int16.self) == nil ? [] : read(from: &bytes)
    }

    private func write(_ partitions: Set<ConsumedPartition>, into bytes: inout ByteBuffer) {
        let chosen = places.filter { partitions.contains($0.consumed) }
        bytes.writeInteger(Int32(chosen.topicNames.count))
        for topic in chosen.topicNames {
            bytes.writeInteger(Int16(topic.utf8.count))
            bytes.writeString(topic)
            bytes.writeInteger(Int32(chosen.count { $0.topic == topic }))
            for place in chosen where place.topic == topic { bytes.writeInteger(place.partition) }
        }
    }

    private func read(from bytes: inout ByteBuffer) -> Set<ConsumedPartition>? {
        guard let topics = bytes.readInteger(as: Int32.self), topics >= 0 else { return nil }
        var found: Set<ConsumedPartition> = []
        for _ in 0..<topics {
            guard let length = bytes.readInteger(as: Int16.self), let topic = bytes.readString(length: Int(length)),
                let count = bytes.readInteger(as: Int32.self), count >= 0
            else { return nil }
            for _ in 0..<count {
                guard let index = bytes.readInteger(as: Int32.self),
                    let place = places.first(where: { $0.topic == topic && $0.partition == index })
                else { return nil }
                found.insert(place.consumed)
            }
        }
        return found
    }
}

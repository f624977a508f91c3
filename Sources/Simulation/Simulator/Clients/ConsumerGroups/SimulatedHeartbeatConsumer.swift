import Environment
import KafkaMessages
import KafkaProtocol

/// A member of the consumer protocol (KIP-848) that behaves like Apache Kafka's Java client or like librdkafka.
///
/// Both send only what has changed, and everything after an error. Neither acknowledges an assignment that equals the one it has.
/// librdkafka waits only one heartbeat interval for a response, and then repeats the same short request on a new connection.
final class SimulatedHeartbeatConsumer: SimulatedGroupProtocol {
    private struct OpenRequest {
        var request: ConsumerGroupHeartbeatRequest
        var link: ClientLink
        var node: Int?
        var sentAt: Int64
        var isAbandoned = false
    }

    let view: ConsumerView
    let isClassic = false
    private(set) var subscription: SimulatedSubscription
    private unowned let process: ConsumerProcess
    private let isJava: Bool
    private var open: OpenRequest?
    /// librdkafka only: the request that timed out, and how often it has.
    private var timedOut: (request: ConsumerGroupHeartbeatRequest, count: Int)?
    private var interval: Int64?
    private var nextBeat: Int64 = 0
    private var sendsAll = true
    private var sendsSubscription = false
    private var sendsOwned = false
    /// When the application will have revoked what is not in its assignment.
    private var revokedAt: Int64?
    /// Whether the coordinator may still wait for this member to acknowledge a revocation.
    private var owesAcknowledgement = false
    /// The last partition that was taken away, the epoch before that, and the epoch of the response that took it.
    private var revoked: (partition: ConsumedPartition, before: Int32, epoch: Int32)?
    private var hasLostAssignment = false
    private var lastCoordinator: Int?

    private static let retryPause: Int64 = 100_000_000
    private static let retriesMax = 2

    init(_ process: ConsumerProcess, _ view: ConsumerView) {
        self.process = process
        self.view = view
        isJava = process.random.chance(0.5)
        view.memberID = "\(KafkaUUID.random(using: &process.random))"
        subscription = Self.drawSubscription(process)
    }

    private static func drawSubscription(_ process: ConsumerProcess) -> SimulatedSubscription {
        let all = process.history.offsets.places.topicNames
        let topics = process.random.chance(0.7) ? all : all.filter { _ in process.random.chance(0.5) }
        return SimulatedSubscription(topics: topics, hasPattern: topics.isEmpty || process.random.chance(0.4))
    }

    var isWorking: Bool { view.admittedAt != nil }

    var isSettled: Bool { isWorking && !view.mustRevoke && !owesAcknowledgement && !sendsSubscription }

    var staleClaim: (partition: ConsumedPartition, epoch: Int32)? {
        guard let revoked, view.epoch > revoked.epoch else { return nil }
        return (revoked.partition, revoked.before)
    }

    func step(_ link: ClientLink?, _ world: SimulatedWorld) {
        let now = world.queue.now
        if let revokedAt, now >= revokedAt {
            view.owned = view.assigned
            self.revokedAt = nil
            sendsOwned = true
            nextBeat = now
        }
        if let open {
            if !isJava, let interval, now >= open.sentAt + interval { abandon(world) }
            return
        }
        if !process.finishing, timedOut == nil, process.random.chance(0.003) {
            subscription = Self.drawSubscription(process)
            sendsSubscription = true
            nextBeat = now
        }
        guard let link, now >= nextBeat else { return }
        link.introduce(as: isJava ? "apache-kafka-java" : "librdkafka", version: isJava ? "4.3.0" : "2.16.0", world)
        let request = timedOut?.request ?? nextRequest()
        open = OpenRequest(request: request, link: link, node: link.peer?.node, sentAt: now)
        nextBeat = now + (interval ?? Self.retryPause)
        link.ask(request, 1...1, world) { [weak self] (response, world) throws(SimulationFailure) in
            guard let self, process.member === self, let open else { return }
            note(response, to: open, world)
            if let response, isLost(response) { return abandon(world) }
            self.open = nil
            guard let response else { return failed(open, world) }
            timedOut = nil
            try handle(response, to: open, world)
        }
    }

    func leave(_ link: ClientLink, _ world: SimulatedWorld) {
        var request = shortRequest()
        request.instanceId = view.instance
        request.memberEpoch = view.instance != nil && process.random.chance(0.8) ? -2 : -1
        link.ask(request, 1...1, world) { [history = process.history] (response, _) throws(SimulationFailure) in
            guard let code = response?.errorCode, ![.none, .unknownMemberId, .groupIdNotFound].contains(code), !code.isOfCoordinator else {
                return
            }
            throw history.failure("a fatal error: leaving returns \(code)")
        }
    }

    // MARK: - Requests

    private func shortRequest() -> ConsumerGroupHeartbeatRequest {
        .with {
            $0.groupId = process.history.name
            $0.memberId = view.memberID
            $0.memberEpoch = view.epoch
            if isJava { $0.instanceId = view.instance }
        }
    }

    private func nextRequest() -> ConsumerGroupHeartbeatRequest {
        var request = shortRequest()
        if sendsAll {
            request.instanceId = view.instance
            request.serverAssignor = process.history.assignor
            request.rebalanceTimeoutMs = Int32(ConsumerView.timeout.milliseconds)
        }
        if sendsAll || sendsSubscription {
            request.subscribedTopicNames = subscription.topics
            request.subscribedTopicRegex = subscription.hasPattern ? ConsumerGroupWorkload.pattern : ""
        }
        if sendsAll || sendsOwned {
            request.topicPartitions = Set(view.owned.map(\.topic)).sorted().map { topic in
                .init(topicId: topic, partitions: view.owned.filter { $0.topic == topic }.map(\.index).sorted())
            }
        }
        sendsAll = false
        sendsOwned = false
        return request
    }

    private func note(_ response: ConsumerGroupHeartbeatResponse?, to open: OpenRequest, _ world: SimulatedWorld) {
        let owned = open.request.topicPartitions.map { "\($0.map(\.partitions))" } ?? "null"
        let assigned = response?.assignment.map { "\($0.topicPartitions.map(\.partitions))" } ?? "null"
        let result = response.map { "\($0.errorCode), epoch \($0.memberEpoch), assigned \(assigned)" } ?? "no response"
        world.trace.note(
            "\(world.queue.now) client \(view.client) (\(isJava ? "Java" : "librdkafka")): heartbeat of \(open.sentAt) to node "
                + "\(open.node ?? -1), epoch \(open.request.memberEpoch), owned \(owned): \(result)")
    }

    /// Decides whether the network loses a response.
    private func isLost(_ response: ConsumerGroupHeartbeatResponse) -> Bool {
        let hasNewAssignment = response.assignment.map { $0.partitions != view.assigned } ?? false
        guard !process.finishing, process.random.chance(hasNewAssignment ? 0.15 : 0.01) else { return false }
        hasLostAssignment = hasLostAssignment || hasNewAssignment
        return true
    }

    /// Gives up waiting for the response, and closes the connection.
    private func abandon(_ world: SimulatedWorld) {
        guard var request = open else { return }
        open = nil
        request.isAbandoned = true
        world.trace.note("\(world.queue.now) client \(view.client): abandons its heartbeat")
        process.heartbeatTimeouts += 1
        request.link.hangUp(world)
        failed(request, world)
    }

    private func failed(_ open: OpenRequest, _ world: SimulatedWorld) {
        process.backOff(world)
        let count = timedOut?.count ?? 0
        if !isJava, open.isAbandoned, count < Self.retriesMax {
            timedOut = (open.request, count + 1)
            nextBeat = world.queue.now
        } else {
            timedOut = nil
            findCoordinator(world)
        }
    }

    private func findCoordinator(_ world: SimulatedWorld) {
        sendsAll = true
        process.links.forgetCoordinator()
        // librdkafka waits for the end of the interval.
        if isJava { nextBeat = world.queue.now + Self.retryPause }
    }

    // MARK: - Responses

    private func handle(_ response: ConsumerGroupHeartbeatResponse, to open: OpenRequest, _ world: SimulatedWorld) throws(SimulationFailure)
    {
        switch response.errorCode {
        case .none: try accept(response, to: open, world)
        case .coordinatorLoadInProgress:
            nextBeat = world.queue.now + Self.retryPause
            if isJava { sendsAll = true } else { timedOut = (open.request, 0) }
        case .coordinatorNotAvailable, .notCoordinator: findCoordinator(world)
        case .unknownMemberId where view.admittedAt != nil, .fencedMemberEpoch where view.admittedAt != nil:
            try process.history.rejected(view, response.errorCode, in: "ConsumerGroupHeartbeat", world)
            view.reset()
            revokedAt = nil
            revoked = nil
            owesAcknowledgement = false
            hasLostAssignment = false
            sendsAll = true
            nextBeat = world.queue.now
            lastCoordinator = nil
        // The consumer dies, and its supervisor starts it again.
        case .unreleasedInstanceId where process.mayHavePredecessor: process.exit(world)
        default: throw process.history.failure("a fatal error: the heartbeat of \(view.name) returns \(response.errorCode)")
        }
    }

    private func accept(_ response: ConsumerGroupHeartbeatResponse, to open: OpenRequest, _ world: SimulatedWorld) throws(SimulationFailure)
    {
        let now = world.queue.now
        let before = view.assigned
        let epochBefore = view.epoch
        guard response.memberEpoch > 0, response.heartbeatIntervalMs > 0 else {
            throw process.history.failure("\(view.name) gets epoch \(response.memberEpoch) and interval \(response.heartbeatIntervalMs)")
        }
        try process.history.accepted(view, epoch: response.memberEpoch, sentAt: open.sentAt, world)
        let assigned = response.assignment?.partitions ?? before
        if process.mayHavePredecessor, !assigned.isEmpty { world.saw(.staticMemberReturned) }
        if hasLostAssignment { world.saw(.assignmentResponseLost) }
        if let lastCoordinator, lastCoordinator != open.node { world.saw(.memberOutlivedCoordinator) }
        process.mayHavePredecessor = false
        hasLostAssignment = false
        lastCoordinator = open.node
        if open.request.subscribedTopicNames != nil { sendsSubscription = false }

        if let reported = open.request.topicPartitions {
            let owned = reported.flatMap { topic in topic.partitions.map { ConsumedPartition(topic: topic.topicId, index: $0) } }
            owesAcknowledgement = !assigned.isSuperset(of: owned)
        }
        if let taken = before.subtracting(assigned).min() {
            revoked = (taken, epochBefore, view.epoch)
            owesAcknowledgement = true
        }
        if !owesAcknowledgement { view.confirm(requestSentAt: open.sentAt) }
        try process.history.assign(assigned, to: view, sentAt: open.sentAt, world)

        let interval = Int64(response.heartbeatIntervalMs) * 1_000_000
        self.interval = interval
        nextBeat = max(open.sentAt + interval, isJava ? now + Self.retryPause : now)
        if assigned != before {
            noteCoverage(of: assigned, waited: now - open.sentAt, world)
            if view.mustRevoke { revokedAt = revokedAt ?? now + process.revocationTime() } else { sendsOwned = true }
        }
        if sendsOwned { nextBeat = now }
    }

    private func noteCoverage(of assigned: Set<ConsumedPartition>, waited: Int64, _ world: SimulatedWorld) {
        let isFast = world.isCalm || max(world.profile.delayMax, world.profile.syncMax) <= .milliseconds(3)
        if waited > 50_000_000, isFast { world.saw(.heldHeartbeatAssigned) }
        let initial = Set(process.history.offsets.places.map(\.topicID))
        if assigned.contains(where: { !initial.contains($0.topic) }) { world.saw(.matchedTopicAssigned) }
    }
}

extension ConsumerGroupHeartbeatResponse.Assignment {
    fileprivate var partitions: Set<ConsumedPartition> {
        Set(topicPartitions.flatMap { topic in topic.partitions.map { ConsumedPartition(topic: topic.topicId, index: $0) } })
    }
}

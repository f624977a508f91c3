import Environment
import KafkaMessages
import KafkaProtocol

/// The part of a consumer that speaks one group protocol. It lasts as long as one incarnation of its ``ConsumerProcess``.
protocol SimulatedGroupProtocol: AnyObject {
    var view: ConsumerView { get }
    var subscription: SimulatedSubscription { get }
    var isClassic: Bool { get }
    /// Whether the member has its assignment, and may commit.
    var isWorking: Bool { get }
    /// Whether the member has revoked and acknowledged everything, and is not about to join again.
    var isSettled: Bool { get }
    /// A partition that the member has revoked, with an epoch in which it still had it. The coordinator must reject such a commit.
    var staleClaim: (partition: ConsumedPartition, epoch: Int32)? { get }
    /// - Parameter link: the connection to the coordinator; nil while there is none.
    func step(_ link: ClientLink?, _ world: SimulatedWorld)
    func leave(_ link: ClientLink, _ world: SimulatedWorld)
}

struct SimulatedSubscription: Equatable {
    var topics: [String]
    /// Whether the member also subscribes to ``ConsumerGroupWorkload/pattern``.
    var hasPattern = false
}

/// An application with one consumer. It commits and fetches offsets, stalls, crashes and leaves. Each time it starts, it takes the group
/// protocol that its group's ``ProtocolMix`` asks for.
final class ConsumerProcess: SimulatedClient {
    let index: Int
    let links: GroupLinks
    let history: OwnershipHistory
    var random: SeededRandom
    /// nil while the process is not running.
    private(set) var member: (any SimulatedGroupProtocol)?
    /// Whether the process has stopped causing trouble, so that its group can converge.
    private(set) var finishing = false
    /// Whether an earlier incarnation may still hold this static member's instance id.
    var mayHavePredecessor = false
    /// How often a heartbeat was held for longer than the client waits.
    var heartbeatTimeouts = 0
    let isIdle = true

    private let mix: ProtocolMix
    private let instance: String?
    /// No request is sent before this time. A process that is not running starts then.
    private var quietUntil: Int64 = 0
    private var nextRequest: Int64 = 0
    private var isRequesting = false
    private var isRetired = false

    private static let stepMax: Int64 = 50_000_000

    init(index: Int, history: OwnershipHistory, mix: ProtocolMix, isStatic: Bool, nodes: Int, random: SeededRandom) {
        self.index = index
        self.history = history
        self.mix = mix
        self.random = random
        instance = isStatic ? "instance-\(index)" : nil
        links = GroupLinks(client: index, group: history.name, nodes: nodes, random: self.random.fork())
    }

    var answers: Int { links.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func step(_ world: SimulatedWorld) {
        guard !isRetired else { return }
        defer { world.wake(index, after: Int64.random(in: 1...Self.stepMax, using: &random)) }
        let isShutDown = !finishing && mix.isShutDown(at: world.queue.now)
        guard world.queue.now >= quietUntil, member != nil || !isShutDown else { return }
        let member = self.member ?? start(world)
        links.step(world, mayHangUp: !finishing)
        member.view.noteHangUp(at: links.hungUpAt)
        guard world.queue.now >= quietUntil else { return }
        let link = links.toCoordinator(world)
        defer { link?.flush(world) }
        if !finishing {
            let isOutdated = mix.wantsClassic(at: world.queue.now).map { $0 != member.isClassic } ?? false
            if isShutDown || random.chance(isOutdated ? 0.02 : 0.002) { return stop(member, link, world) }
            if random.chance(0.001) { return pause(for: .random(in: 1...5_000_000_000, using: &random), world) }
        }
        member.step(link, world)
        guard let link, link.peer != nil, member.isWorking, !isRequesting, world.queue.now >= nextRequest else { return }
        nextRequest = world.queue.now + Int64.random(in: 1...900_000_000, using: &random)
        work(member, link, world)
    }

    /// Call this when a request got no response. A retry must not overtake it: the protocol cannot tell which of the two is newer.
    func backOff(_ world: SimulatedWorld) {
        member?.view.noteHangUp(at: links.hungUpAt)
        pause(for: world.profile.delayMax.nanosecondsSaturating, world)
    }

    /// The path to the cluster fails for a while. The process keeps running, and keeps its partitions.
    func loseConnections(for time: Int64, _ world: SimulatedWorld) {
        links.hangUp(world)
        pause(for: time, world)
    }

    private func pause(for time: Int64, _ world: SimulatedWorld) { quietUntil = max(quietUntil, world.queue.now + time) }

    /// How long the application takes to revoke partitions. Rarely it misses the rebalance timeout.
    func revocationTime() -> Int64 {
        !finishing && random.chance(0.02) ? 5_000_000_000 : Int64.random(in: 1...400_000_000, using: &random)
    }

    // MARK: - Starting and stopping

    private func start(_ world: SimulatedWorld) -> any SimulatedGroupProtocol {
        // Close any connections that the previous incarnation left open.
        links.hangUp(world)
        let view = ConsumerView(client: index, instance: instance)
        let isClassic = mix.wantsClassic(at: world.queue.now) ?? random.chance(0.5)
        let started: any SimulatedGroupProtocol =
            isClassic ? SimulatedClassicConsumer(self, view) : SimulatedHeartbeatConsumer(self, view)
        member = started
        history.views[index] = view
        isRequesting = false
        return started
    }

    /// Leaves the group, or crashes with or without closing its connections.
    private func stop(_ member: any SimulatedGroupProtocol, _ link: ClientLink?, _ world: SimulatedWorld) {
        let leaves = link != nil && member.view.admittedAt != nil && random.chance(0.9)
        exit(world)
        if let link, leaves {
            member.leave(link, world)
        } else if random.chance(0.6) {
            links.hangUp(world)
        }
    }

    /// Ends this incarnation. The next one starts a little later.
    func exit(_ world: SimulatedWorld) {
        member = nil
        history.views[index] = nil
        mayHavePredecessor = instance != nil
        pause(for: .random(in: 200_000_000...1_000_000_000, using: &random), world)
    }

    /// Stops for good, so that the rest of the run does not pay for this client.
    func retire(_ world: SimulatedWorld) {
        exit(world)
        isRetired = true
        links.hangUp(world)
    }

    // MARK: - Offsets and descriptions

    private func work(_ member: any SimulatedGroupProtocol, _ link: ClientLink, _ world: SimulatedWorld) {
        let view = member.view
        switch Int.random(in: 0..<(finishing ? 4 : 10), using: &random) {
        case 0, 1: describe(for: view, link, world)
        case 2, 3:
            isRequesting = true
            let fetch = OffsetFetch(history: history.offsets, member: member.isClassic ? nil : (view.memberID, view.epoch))
            fetch.ask(link, using: &random, world) { [unowned self] code in finishRequest(of: view, code) }
        case 4, 5: if let claim = member.staleClaim { commit(claim.partition, epoch: claim.epoch, isStale: true, member, link, world) }
        default:
            guard let partition = view.owned.sorted().randomElement(using: &random) else { return }
            commit(partition, epoch: view.epoch, isStale: false, member, link, world)
        }
    }

    private func finishRequest(of view: ConsumerView, _ code: ErrorCode) {
        guard member?.view === view else { return }
        isRequesting = false
        if code.isOfCoordinator { links.forgetCoordinator() }
    }

    private func commit(
        _ partition: ConsumedPartition, epoch: Int32, isStale: Bool, _ member: any SimulatedGroupProtocol, _ link: ClientLink,
        _ world: SimulatedWorld
    ) {
        let offsets = history.offsets
        let view = member.view
        guard let place = offsets.places.firstIndex(where: { $0.consumed == partition }) else { return }
        isRequesting = true
        let commit = offsets.beginCommit([place], generation: epoch, member: view.memberID, at: world.queue.now)
        var request = offsets.request(commit)
        request.groupInstanceId = instance
        let admittedAt = view.admittedAt
        let displacedBy = view.displacedBy
        link.ask(request, member.isClassic ? 7...9 : 9...9, world) { [unowned self] (response, world) throws(SimulationFailure) in
            guard let response else { return finishRequest(of: view, .requestTimedOut) }
            let code = response.topics.first?.partitions.first?.errorCode ?? .unknownServerError
            try offsets.answered(commit, code == .staleMemberEpoch ? .illegalGeneration : code, at: world.queue.now)
            finishRequest(of: view, code)
            if code == .none, isStale {
                throw history.failure("a stale commit is accepted: \(view.name) has revoked \(partition) since epoch \(epoch)")
            }
            if code == .none, let displacedBy {
                throw history.failure("two owners: \(displacedBy.member) got a partition of \(view.name), which still commits")
            }
            if code == .staleMemberEpoch, isStale { world.saw(.staleEpochRejected) }
            // KIP-1251: an owner's commit is accepted even if its epoch has risen meanwhile.
            let isFenced = [.staleMemberEpoch, .illegalGeneration, .unknownMemberId, .fencedInstanceId].contains(code)
            if isFenced, !isStale, self.member?.view === view, view.admittedAt == admittedAt {
                try history.rejected(view, code, in: "OffsetCommit", world)
            }
        }
    }

    private func describe(for view: ConsumerView, _ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        let sentAt = world.queue.now
        let request = ConsumerGroupDescribeRequest.with { $0.groupIds = [history.name] }
        link.ask(request, 0...1, world) { [unowned self] (response, _) throws(SimulationFailure) in
            guard let response else { return finishRequest(of: view, .requestTimedOut) }
            guard let group = response.groups.first else { throw history.failure("ConsumerGroupDescribe omits it") }
            finishRequest(of: view, group.errorCode)
            if group.errorCode == .none { return try history.described(group, sentAt: sentAt) }
            guard group.errorCode.isOfCoordinator || group.errorCode == .groupIdNotFound else {
                throw history.failure("ConsumerGroupDescribe returns \(group.errorCode)")
            }
        }
    }
}

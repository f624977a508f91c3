import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A consumer group member that behaves like Kafka's clients: it joins, syncs, sends heartbeats, commits offsets for its partitions, and
/// leaves. It also crashes, with or without closing its connections, and restarts. Sometimes it commits with a former member id or
/// generation, which must be rejected.
///
/// ``GroupHistory`` checks the responses.
final class SimulatedMember: SimulatedClient {
    /// How far a member has come that rejoins only because it has lost its coordinator.
    enum Resumption {
        /// A group leader has yet to learn whether its rejoin causes a rebalance.
        case uncertain
        /// The generation must go on: the member is not the leader, or the coordinator has let it rejoin the generation.
        case harmless
    }

    private let index: Int
    var random: SeededRandom
    let links: GroupLinks
    let history: GroupHistory
    /// Whether the client predates MEMBER_ID_REQUIRED.
    let isOld: Bool
    var session: ClassicSession
    /// When the process starts again; nil while it is running.
    private var awayUntil: Int64? = 0
    var life: GroupHistory.Life
    var owned: [Int32] = []
    var resumption: Resumption?
    /// The previous member id and generation.
    private var former: (id: String, generation: Int32)?
    /// The send time of the latest request for which the coordinator confirmed this member's membership in the generation.
    var heardAt: Int64 = -1
    /// The node that responded to that request.
    private var heardBy: Int?
    /// Checks of responses received under the current id and generation. They run once a later request confirms the membership.
    private var claims: [Claim] = []
    var isRequesting = false
    private var isBeating = false
    private var nextBeat: Int64 = 0
    private var nextCommit: Int64 = 0
    private var finishing = false

    /// A check that applies only if this client was a member of the generation throughout.
    private struct Claim {
        let generation: Int32
        let member: String
        let notifiedAt: Int64
        let check: () throws(SimulationFailure) -> Void
    }

    private static let beatPause: Int64 = 150_000_000

    init(
        index: Int, name: String, instance: String?, history: GroupHistory, profile: Profile, random: SeededRandom
    ) {
        self.index = index
        self.random = random
        self.history = history
        let drawsOld = self.random.chance(0.3)
        isOld = instance == nil && drawsOld
        // A forwarded request that needs a majority takes two round trips, and a heartbeat or a join may wait for two such requests.
        let travel = Int32(5 * (profile.distance?.roundTrip.milliseconds ?? 0))
        let sessionMax = Int32(max(500, profile.traffic.groups.sessionMax.milliseconds))
        session = ClassicSession(
            group: history.name, instance: instance,
            sessionTimeout: travel + Int32.random(in: 500...sessionMax, using: &self.random),
            rebalanceTimeout: travel + Int32.random(in: 500...2500, using: &self.random))
        life = GroupHistory.Life(client: index, number: 0)
        links = GroupLinks(client: index, name: name, group: history.name, nodes: profile.nodes, random: self.random.fork())
    }

    var memberID: String { session.memberID }
    var generation: Int32 { session.generation }
    var instance: String? { session.instance }

    /// The member id; nil if the process is not running.
    var livingID: String? { isAway ? nil : memberID }

    var isIdle: Bool { isAway || session.phase == .stable && history.newest == generation }

    /// Whether the member is stable in `generation`, and was confirmed after both `moment` and the last time that it closed a connection.
    func isSettled(in generation: Int32, since moment: Int64) -> Bool {
        let isStable = session.phase == .stable || resumption == .harmless
        guard isStable, self.generation == generation else { return false }
        return heardAt > max(moment, links.hungUpAt)
    }

    var isAway: Bool { awayUntil != nil }

    var answers: Int { links.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...30_000_000, using: &random)) }
        let now = world.queue.now
        if let until = awayUntil {
            guard !finishing, now >= until else { return }
            begin(world)
        }
        links.step(world, mayHangUp: !finishing)
        if !finishing, random.chance(world.profile.traffic.groups.goingChance) { return go(world) }
        guard let link = links.toCoordinator(world) else { return }
        defer { link.flush(world) }
        guard !isRequesting else { return }
        guard history.isAnchored else { return commit(as: "", -1, link, world) }
        switch session.phase {
        case .joining: join(link, world)
        case .syncing: sync(link, world)
        case .stable where history.hasRejoiningMembers && link.peer?.node != heardBy:
            resumption = history.isLeader(memberID, in: generation) ? .uncertain : .harmless
            session.phase = .joining
        case .stable: work(link, world)
        }
    }

    // MARK: - Starting and stopping

    private func begin(_ world: SimulatedWorld) {
        // Close any connections that the previous process left open.
        links.hangUp(world)
        life.number += 1
        isRequesting = false
        isBeating = false
        awayUntil = nil
        session.reset()
        owned = []
        heardBy = nil
        resumption = nil
    }

    /// Leaves the group, or crashes with or without closing its connections.
    private func go(_ world: SimulatedWorld) {
        world.saw(.memberWentAway)
        if session.phase == .stable, !isRequesting, random.chance(0.4), let coordinator = links.toCoordinator(world) {
            // Sometimes act as if the coordinator had changed unnoticed: send LeaveGroup to another node, and do not retry.
            let former = life.number % 4 == 3 ? links.toFormerCoordinator(world) : nil
            let link = former ?? coordinator
            leave(link, by: former == nil ? .memberLeft : .memberLeftThroughAnother, world)
            link.flush(world)
        } else if random.chance(0.6) {
            links.hangUp(world)
        }
        stayAway(world)
    }

    private func stayAway(_ world: SimulatedWorld) {
        noteFormer()
        life.number += 1
        session.phase = .joining
        awayUntil = world.queue.now + Int64.random(in: 1...4_000_000_000, using: &random)
    }

    func noteFormer() { if generation >= 0, !memberID.isEmpty { former = (memberID, generation) } }

    // MARK: - A stable member's work

    private func work(_ link: ClientLink, _ world: SimulatedWorld) {
        let now = world.queue.now
        if !isBeating, now >= nextBeat {
            nextBeat = now + Self.beatPause
            beat(link, world)
        }
        guard now >= nextCommit else { return }
        nextCommit = now + Int64.random(in: 1...200_000_000, using: &random)
        switch Int.random(in: 0..<11, using: &random) {
        case 0: if let former { commit(as: former.id, former.generation, link, world) }
        case 10: describe(link, world)
        case 1...3:
            isRequesting = true
            OffsetFetch(history: history).ask(link, using: &random, world) { [unowned self, life] code in
                guard life == self.life else { return }
                isRequesting = false
                if code.isOfCoordinator { links.forgetCoordinator() }
            }
        default: commit(as: memberID, generation, link, world)
        }
    }

    /// Records that the coordinator confirmed the membership for a request sent at `asked`, and runs the claims that this proves.
    func heard(_ asked: Int64, by node: Int?, _ world: SimulatedWorld) throws(SimulationFailure) {
        heardAt = max(heardAt, asked)
        if let node, let heardBy, node != heardBy { world.saw(.generationOutlivedCoordinator) }
        heardBy = node ?? heardBy
        let proven = claims.filter { $0.generation == generation && $0.member == memberID && $0.notifiedAt <= asked }
        claims.removeAll { $0.generation != generation || $0.member != memberID || $0.notifiedAt <= asked }
        for claim in proven { try claim.check() }
    }

    /// - Parameter check: throws if the response just received is impossible for a group that this client is a member of.
    private func claim(_ world: SimulatedWorld, _ check: @escaping () throws(SimulationFailure) -> Void) {
        claims.append(Claim(generation: generation, member: memberID, notifiedAt: world.queue.now, check: check))
    }

    private func describe(_ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        let request = DescribeGroupsRequest.with { $0.groups = [history.name] }
        link.ask(request, 0...6, world) { [unowned self, life, generation] (response, world) throws(SimulationFailure) in
            guard life == self.life else { return }
            isRequesting = false
            guard let response else { return }
            guard let description = response.groups.first else { throw history.failure("a description is not answered") }
            if description.errorCode.isOfCoordinator { return links.forgetCoordinator() }
            guard generation == self.generation, session.phase == .stable else { return }
            claim(world) { [history, unowned world] () throws(SimulationFailure) in
                try history.described(description, generation: generation)
                world.saw(.groupDescribed)
            }
        }
    }

    private func beat(_ link: ClientLink, _ world: SimulatedWorld) {
        isBeating = true
        let asked = world.queue.now
        let node = link.peer?.node
        let request = session.heartbeatRequest
        link.ask(request, instance == nil ? 0...4 : 3...4, world) { [unowned self, life] (response, world) throws(SimulationFailure) in
            guard life == self.life else { return }
            isBeating = false
            guard let response, request.memberId == memberID, request.generationId == generation, session.phase == .stable else { return }
            if response.errorCode == .none { try heard(asked, by: node, world) }
            try history.disturbed(self, response.errorCode, world)
            try heed(response.errorCode, "beats")
        }
    }

    private func commit(as id: String, _ generation: Int32, _ link: ClientLink, _ world: SimulatedWorld) {
        let places = generation == self.generation && !owned.isEmpty ? owned.map { Int($0) } : Array(history.places.indices)
        guard let place = places.randomElement(using: &random) else { return }
        isRequesting = true
        let now = world.queue.now
        let commit = history.beginCommit([place], generation: generation, member: id, at: now)
        var request = history.request(commit)
        if generation >= 0 { request.groupInstanceId = instance }
        let node = link.peer?.node
        let isOwn = generation >= 0 && id == memberID && generation == self.generation
        link.ask(request, instance == nil ? 1...9 : 7...9, world) { [unowned self, life] (response, world) throws(SimulationFailure) in
            if life == self.life { isRequesting = false }
            guard let response else { return }
            let code = response.topics.first?.partitions.first?.errorCode ?? .unknownServerError
            try history.answered(commit, code, at: world.queue.now)
            if code == .none {
                world.saw(generation >= 0 ? .memberCommitted : .offsetCommitted)
            } else if !isOwn {
                world.saw(.commitFenced)
            }
            guard life == self.life else { return }
            if code.isOfCoordinator { return links.forgetCoordinator() }
            if isOwn, code == .none, memberID == id, self.generation == generation { try heard(now, by: node, world) }
            if let instance, !isOwn, id != memberID, [.unknownMemberId, .illegalGeneration].contains(code), session.phase == .stable {
                claim(world) { [history] () throws(SimulationFailure) in
                    throw history.failure("\(id), in whose place as \(instance) another has come, is told \(code): it is not fenced")
                }
            }
            guard isOwn, memberID == id, self.generation == generation, session.phase == .stable else { return }
            try history.disturbed(self, code, world)
            switch code {
            case .illegalGeneration, .unknownMemberId, .fencedInstanceId, .rebalanceInProgress: try heed(code, "commits")
            default: break
            }
        }
    }

    /// Handles an error code as a Kafka client does.
    func heed(_ code: ErrorCode, _ what: String) throws(SimulationFailure) {
        switch code {
        case .none: break
        case .rebalanceInProgress, .illegalGeneration, .unknownMemberId, .fencedInstanceId:
            noteFormer()
            resumption = nil
            session.rejoin(after: code)
        case _ where code.isOfCoordinator: links.forgetCoordinator()
        default: throw history.failure("a member \(what) and is told \(code)")
        }
    }
}

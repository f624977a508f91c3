import Environment
import KafkaMessages
import KafkaProtocol

/// Creates, reads and deletes a group of its own, one operation at a time, so each response follows from the earlier ones. If a result is
/// unknown, it switches to a new group. At the end it commits an offset with a short retention and waits for it to expire (KIP-211).
final class GroupAdmin: SimulatedClient {
    /// The group's state, as far as its only client can know.
    private enum Known: Equatable {
        case missing
        /// The group has no offsets, so the coordinator may remove it.
        case bare
        case committed(Int64)
    }

    private let index: Int
    private var random: SeededRandom
    private let links: GroupLinks
    private let place: PartitionPlace
    private var known = Known.missing
    private var names = 1
    private var nextOffset: Int64 = 0
    private var operationsLeft: Int
    private var isRequesting = false
    /// Whether another node may have passed the latest request on to the coordinator, and so have repeated it.
    private var isRelayed = false
    private var finishing = false
    private var hasExpired = false
    private var expiryTries = 0
    private var expiryBegunAt: Int64 = 0
    /// The cluster's time at the last commit, in milliseconds.
    private var committedAt: Int64 = 0

    private static let expiryPatience: Int64 = 4_000_000_000
    /// A run ends before an offset with a longer lag expires. In milliseconds.
    private static let lagAwaitedMax: Int64 = 10_000

    /// Adds the admins of the profile, each with an ``OffsetHistorian`` if the profile has them.
    static func add(to world: SimulatedWorld) {
        let places = world.places
        let nodes = world.profile.nodes
        let traffic = world.profile.traffic.groups
        for _ in 0..<traffic.admins {
            world.add { GroupAdmin(index: $0, place: places[0], operationsMax: traffic.operationsMax, nodes: nodes, random: $1) }
            if traffic.checksHistory { world.add { OffsetHistorian(index: $0, world: world, random: $1) } }
        }
    }

    init(index: Int, place: PartitionPlace, operationsMax: Int, nodes: Int, random: SeededRandom) {
        self.index = index
        self.random = random
        self.place = place
        operationsLeft = operationsMax
        links = GroupLinks(client: index, group: "admin-\(index)-1", nodes: nodes, random: self.random.fork())
    }

    var isIdle: Bool { !isRequesting && hasExpired }
    var answers: Int { links.answers }

    func finish() { finishing = true }
    func link(_ connection: UInt64) -> ClientLink? { links.link(connection) }

    func step(_ world: SimulatedWorld) {
        defer { world.wake(index, after: Int64.random(in: 1...100_000_000, using: &random)) }
        links.step(world, mayHangUp: !finishing)
        guard !isRequesting, let link = links.toCoordinator(world) else { return }
        defer { link.flush(world) }
        if finishing { return expire(link, world) }
        guard operationsLeft > 0 else { return }
        operationsLeft -= 1
        switch Int.random(in: 0..<10, using: &random) {
        case 0...2: commit(keptFor: nil, link, world)
        case 3...4: delete(link, world)
        case 5: deleteOffset(link, world)
        case 6: random.chance(0.5) ? list(link, world) : describe(link, world)
        default: fetch(link, world)
        }
    }

    private func failure(_ text: String) -> SimulationFailure {
        SimulationFailure(.safety, "consumer group \(links.group) of one client, \(known): \(text)")
    }

    /// Sends one request.
    /// - Parameter code: extracts the response's error code; nil if the response lacks the requested item.
    private func ask<Message: RequestMessage>(
        _ request: Message, _ versions: ClosedRange<Int16>, _ link: ClientLink, _ world: SimulatedWorld, changes: Bool = true,
        code: @escaping (Message.Response) -> ErrorCode?,
        _ settle: @escaping (Message.Response, ErrorCode, SimulatedWorld) throws(SimulationFailure) -> Void
    ) {
        isRequesting = true
        let direct = links.electionAsCoordinator(of: link, world)
        link.ask(request, versions, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            isRelayed = direct == nil || direct != links.electionAsCoordinator(of: link, world)
            let reported = response.map { code($0) ?? .unknownServerError } ?? .requestTimedOut
            guard let response, !reported.isOfCoordinator, reported != .unknownTopicOrPartition else {
                links.forgetCoordinator()
                if changes { abandon() }
                return
            }
            try settle(response, reported, world)
            // An earlier attempt of the relay may still be on its way.
            if changes, isRelayed, !finishing { abandon() }
        }
    }

    private func abandon() {
        names += 1
        links.group = "admin-\(index)-\(names)"
        known = .missing
    }

    // MARK: - Operations

    private func commit(keptFor retention: Int64?, _ link: ClientLink, _ world: SimulatedWorld) {
        let offset = nextOffset
        nextOffset += 1
        var partition = OffsetCommitRequest.OffsetCommitRequestPartition()
        partition.partitionIndex = place.partition
        partition.committedOffset = offset
        var request = OffsetCommitRequest()
        request.groupId = links.group
        request.retentionTimeMs = retention ?? -1
        request.topics = [.init(name: place.topic, partitions: [partition])]
        ask(request, retention == nil ? 0...9 : 2...4, link, world) {
            $0.topics.first?.partitions.first?.errorCode
        } _: {
            [unowned self] (_, code, world) throws(SimulationFailure) in
            guard code == .none else { throw failure("a commit is answered \(code)") }
            known = .committed(offset)
            expiryBegunAt = world.queue.now
            committedAt = link.peer.flatMap { world.nodes[$0.node].alive?.environment.clock.wallTime.milliseconds } ?? committedAt
        }
    }

    private func delete(_ link: ClientLink, _ world: SimulatedWorld) {
        let request = DeleteGroupsRequest.with { $0.groupsNames = [links.group] }
        ask(request, 0...2, link, world) {
            $0.results.first?.errorCode
        } _: { [unowned self] (_, code, world) throws(SimulationFailure) in
            switch (code, known) {
            case (.none, .committed), (.none, .bare): world.saw(.groupDeleted)
            case (.groupIdNotFound, .missing), (.groupIdNotFound, .bare): break
            case (.groupIdNotFound, .committed) where isRelayed: break
            default: throw failure("its deletion is answered \(code)")
            }
            known = .missing
        }
    }

    private func deleteOffset(_ link: ClientLink, _ world: SimulatedWorld) {
        let partition = OffsetDeleteRequest.OffsetDeleteRequestPartition.with { $0.partitionIndex = place.partition }
        var request = OffsetDeleteRequest()
        request.groupId = links.group
        request.topics = [.init(name: place.topic, partitions: [partition])]
        ask(request, 0...0, link, world) {
            $0.errorCode == .none ? $0.topics.first?.partitions.first?.errorCode : $0.errorCode
        } _: {
            [unowned self] (_, code, _) throws(SimulationFailure) in
            switch (code, known) {
            case (.none, .committed), (.none, .bare): known = .bare
            case (.groupIdNotFound, .missing), (.groupIdNotFound, .bare): known = .missing
            case (.groupIdNotFound, .committed) where isRelayed: known = .missing
            default: throw failure("its offset's deletion is answered \(code)")
            }
        }
    }

    private func list(_ link: ClientLink, _ world: SimulatedWorld) {
        ask(ListGroupsRequest(), 0...5, link, world, changes: false) {
            $0.errorCode
        } _: {
            [unowned self] (response, code, _) throws(SimulationFailure) in
            guard code == .none else { throw failure("listing is answered \(code)") }
            if known == .missing, response.groups.contains(where: { $0.groupId == links.group }) { throw failure("it is listed") }
        }
    }

    private func describe(_ link: ClientLink, _ world: SimulatedWorld) {
        let request = DescribeGroupsRequest.with { $0.groups = [links.group] }
        ask(request, 0...5, link, world, changes: false) {
            $0.groups.first?.errorCode
        } _: { [unowned self] (response, code, _) throws(SimulationFailure) in
            let state = response.groups.first?.groupState ?? ""
            switch (code, known, state) {
            case (.none, .missing, "Dead"), (.none, .committed, "Empty"), (.none, .bare, "Dead"), (.none, .bare, "Empty"): break
            default: throw failure("it is described as \(state), \(code)")
            }
        }
    }

    private func fetch(_ link: ClientLink, _ world: SimulatedWorld) {
        var request = OffsetFetchRequest()
        request.groupId = links.group
        request.topics = [.init(name: place.topic, partitionIndexes: [place.partition])]
        ask(request, 1...7, link, world, changes: false) { response in
            guard response.errorCode == .none else { return response.errorCode }
            return response.topics.first?.partitions.first?.errorCode
        } _: { [unowned self] (response, code, world) throws(SimulationFailure) in
            let offset = response.topics.first?.partitions.first?.committedOffset
            guard code == .none, let offset else { throw failure("a fetch is answered \(code)") }
            if finishing, expiryTries > 0, offset == -1 {
                hasExpired = true
                world.saw(.offsetExpired)
                return
            }
            let expected = if case .committed(let offset) = known { offset } else { Int64(-1) }
            guard offset == expected else { throw failure("the offset is \(offset)") }
        }
    }

    // MARK: - Expiry

    private func expire(_ link: ClientLink, _ world: SimulatedWorld) {
        guard !hasExpired else { return }
        if expiryTries > 0, case .committed = known {
            // A clock that was behind has shown the commit's time before, so the offset is rightly kept for that much longer.
            let lag = world.nodes.compactMap { $0.alive?.environment.clock.corrections.lag(at: committedAt) }.max() ?? 0
            let deadline = expiryBegunAt + Self.expiryPatience + min(lag, Self.lagAwaitedMax) * 1_000_000
            if world.queue.now < deadline { return fetch(link, world) }
            if lag > Self.lagAwaitedMax { return hasExpired = true }
        }
        // Retry: a new coordinator's clock may differ, but a commit that it accepts itself expires by its own clock.
        guard expiryTries < 4 else {
            return world.check { () throws(SimulationFailure) in throw failure("an offset kept for 100 ms never expires") }
        }
        expiryTries += 1
        commit(keptFor: 100, link, world)
    }
}

import KafkaMessages
import KafkaProtocol
import NIOCore

/// Records the responses to one consumer group's clients and checks these invariants:
/// - Generations only increase.
/// - Each generation has one leader, and one owner for each partition.
/// - Once any client has seen a generation, older generations are fenced.
/// - Committed offsets are linearizable.
final class GroupHistory {
    /// One incarnation of a client's process.
    struct Life: Equatable {
        var client: Int
        var number: Int
    }

    /// An OffsetCommit in flight.
    struct Commit {
        var value: Int64
        var partitions: [Int]
        var generation: Int32
        var member: String
        var invoked: Int64
        /// The newest generation that any client had seen when the commit was sent.
        var newest: Int32
        /// Whether the member had already left or been replaced when the commit was sent.
        var isGone: Bool
    }

    let name: String
    let places: [PartitionPlace]
    /// Whether the members rejoin when they lose their coordinator.
    var hasRejoiningMembers = false
    /// Whether clients commit without joining. A former coordinator repeats their commits.
    var hasNonMembers = false
    /// Whether the group has a committed offset. If so, it cannot expire, which would restart its generations.
    private(set) var isAnchored = false
    /// The newest generation that any client has seen.
    private(set) var newest: Int32 = -1
    private var leaders: [Int32: String] = [:]
    private var owners: [Int32: [Int32: String]] = [:]
    private var assignments: [Int32: [String: ByteBuffer]] = [:]
    private var lives: [String: Life] = [:]
    private var gone: Set<String> = []
    /// The current member id of each static member, by instance id.
    private var instances: [String: String] = [:]
    private var registers: [RegisterHistory]
    private var nextValue: Int64 = 0
    /// The member ids of each generation, from the leader's JoinGroup response.
    private var rosters: [Int32: [String]] = [:]
    /// The number of JoinGroup requests in flight.
    private var openJoins = 0
    /// When a JoinGroup last ended, and when one was last abandoned without a response. An abandoned one may still take effect.
    private var joinEndedAt: Int64 = -1
    private var joinLostAt: Int64?

    init(name: String, places: [PartitionPlace]) {
        self.name = name
        self.places = places
        registers = places.map { _ in RegisterHistory() }
    }

    // MARK: - Membership

    /// Checks a successful JoinGroup response.
    /// - Parameter newest: the value of ``newest`` when the request was sent.
    func joined(_ response: JoinGroupResponse, life: Life, instance: String?, newest asked: Int32) throws(SimulationFailure) {
        let generation = response.generationId
        guard generation >= asked else { throw failure("a join comes to generation \(generation) after \(asked) was told of") }
        let id = response.memberId
        if let other = lives[id], other != life { throw failure("clients \(other.client) and \(life.client) are both member \(id)") }
        if gone.contains(id) { throw failure("\(id) is a member again, and was gone") }
        lives[id] = life
        if let instance {
            if let former = instances[instance], former != id { gone.insert(former) }
            instances[instance] = id
        }
        let leader = Self.stable(response.leader)
        if let other = leaders[generation], other != leader {
            throw failure("generation \(generation) is led by \(other) and by \(leader)")
        }
        leaders[generation] = leader
        if !response.members.isEmpty { rosters[generation] = response.members.map(\.memberId).sorted() }
        newest = max(newest, generation)
    }

    /// Checks a successful SyncGroup response.
    func synced(_ bytes: ByteBuffer, member: String, generation: Int32, newest asked: Int32) throws(SimulationFailure) -> [Int32] {
        guard generation >= asked else { throw failure("generation \(generation) syncs after \(asked) was told of") }
        guard let assignment = GroupAssignment(bytes) else { throw failure("\(member) is given no assignment in generation \(generation)") }
        guard assignment.generation == generation else {
            throw failure("\(member) is given an assignment of generation \(assignment.generation) in \(generation)")
        }
        let name = Self.stable(member)
        if let other = assignments[generation]?[name], other != bytes { throw failure("\(member) has two assignments in \(generation)") }
        assignments[generation, default: [:]][name] = bytes
        for partition in assignment.partitions {
            if let other = owners[generation]?[partition], other != name {
                throw failure("partition \(partition) belongs to \(other) and \(name) in generation \(generation)")
            }
            owners[generation, default: [:]][partition] = name
        }
        return assignment.partitions
    }

    /// A LeaveGroup was acknowledged.
    func left(_ member: String) { gone.insert(member) }

    func isLeader(_ member: String, in generation: Int32) -> Bool { leaders[generation] == Self.stable(member) }

    /// - Parameter mayRebalance: false for a rejoin that must not disturb the other members.
    func joinBegins(mayRebalance: Bool) { if mayRebalance { openJoins += 1 } }

    /// - Parameter keptGeneration: the member is still in the generation that it had, so its join is no cause of a rebalance.
    func joinEnds(mayRebalance: Bool, isKnown: Bool, keptGeneration: Bool, at now: Int64) {
        if mayRebalance { openJoins -= 1 }
        if !keptGeneration { joinEndedAt = now }
        if !isKnown { joinLostAt = now }
    }

    /// How long an abandoned JoinGroup can still take effect. Covers a pause, an election and a session timeout.
    private static let joinEffectMax: Int64 = 10_000_000_000

    /// Checks an error that ends the generation of a member that has its assignment. A rebalance needs a cause: a member joined, left or
    /// missed its heartbeats. A change of coordinator is not a cause, and neither is a rejoin that changes nothing.
    func disturbed(_ member: SimulatedMember, _ code: ErrorCode, _ world: SimulatedWorld) throws(SimulationFailure) {
        guard [.rebalanceInProgress, .illegalGeneration, .unknownMemberId, .fencedInstanceId].contains(code) else { return }
        let now = world.queue.now
        guard openJoins == 0, joinLostAt.map({ now - $0 > Self.joinEffectMax }) ?? true, let roster = rosters[member.generation] else {
            return
        }
        let members = world.clients.compactMap { $0 as? SimulatedMember }.filter { $0.history === self && !$0.isAway }
        let quietSince = max(joinEndedAt, world.clockJumpedAt)
        guard members.map(\.memberID).sorted() == roster,
            members.allSatisfy({
                $0.isSettled(in: member.generation, since: quietSince) && now - $0.heardAt < Int64($0.session.sessionTimeout) * 700_000
            })
        else { return }
        throw failure("\(member.memberID) is told \(code), and nobody did anything in generation \(member.generation)")
    }

    /// Checks a DescribeGroups response that was returned while `generation` was current.
    func described(
        _ group: DescribeGroupsResponse.DescribedGroup, generation: Int32
    ) throws(SimulationFailure) {
        guard group.errorCode == .none, group.groupId == name, group.protocolType == "consumer" else {
            throw failure("it has a member, and is described as \(group.groupId) of type \(group.protocolType): \(group.errorCode)")
        }
        switch group.groupState {
        case "Stable": break
        // A rebalance started, and the next coordinator forgot it.
        case "PreparingRebalance": return
        default: throw failure("generation \(generation) is assigned, and the group is described as \(group.groupState)")
        }
        let members = group.members.map { Self.stable($0.memberId) }.sorted()
        if let roster = rosters[generation], members != roster.map(Self.stable).sorted() {
            throw failure("generation \(generation) is described with the members \(members)")
        }
        for member in group.members {
            guard let given = assignments[generation]?[Self.stable(member.memberId)] else { continue }
            if given != member.memberAssignment { throw failure("\(member.memberId) is described with another assignment than it has") }
        }
    }

    /// Strips the UUID suffix from a static member's id, so that all ids of one instance compare equal.
    private static func stable(_ id: String) -> String { id.hasPrefix("static-") ? String(id.dropLast(37)) : id }

    // MARK: - Offsets

    func beginCommit(_ partitions: [Int], generation: Int32, member: String, at now: Int64) -> Commit {
        let commit = Commit(
            value: nextValue, partitions: partitions, generation: generation, member: member, invoked: now, newest: newest,
            isGone: gone.contains(member))
        nextValue += 1
        for partition in partitions { registers[partition].wrote(commit.value, invoked: now, answered: nil) }
        return commit
    }

    func answered(_ commit: Commit, _ code: ErrorCode, at now: Int64) throws(SimulationFailure) {
        switch code {
        case .none:
            if commit.generation >= 0, commit.generation < commit.newest {
                throw failure("a commit of generation \(commit.generation) is accepted after \(commit.newest) was told of")
            }
            if commit.isGone { throw failure("a commit of \(commit.member), which is gone, is accepted") }
            for partition in commit.partitions { registers[partition].wrote(commit.value, invoked: commit.invoked, answered: now) }
            isAnchored = true
        case .illegalGeneration, .unknownMemberId, .fencedInstanceId, .rebalanceInProgress, .unknownTopicOrPartition:
            for partition in commit.partitions { registers[partition].refused(commit.value) }
        case _ where code.isOfCoordinator: break
        // A full disk.
        case .kafkaStorageError, .notEnoughReplicas, .throttlingQuotaExceeded: break
        default: throw failure("a commit is answered \(code)")
        }
    }

    func fetched(_ offset: Int64, _ partition: Int, invoked: Int64, at now: Int64, writesRepeat: Bool = false) {
        registers[partition].read(offset, invoked: invoked, answered: now, writesRepeat: writesRepeat)
    }

    func verify() throws(SimulationFailure) {
        for (partition, register) in registers.enumerated() {
            if let contradiction = register.contradiction { throw failure("offsets of partition \(partition): \(contradiction)") }
        }
    }

    func failure(_ text: String) -> SimulationFailure { SimulationFailure(.safety, "consumer group \(name): \(text)") }
}

/// The assignment that a simulated group leader gives a member, and its encoding in SyncGroup.
struct GroupAssignment {
    var generation: Int32
    var partitions: [Int32]

    init(generation: Int32, partitions: [Int32]) {
        self.generation = generation
        self.partitions = partitions
    }

    init?(_ bytes: ByteBuffer) {
        var bytes = bytes
        guard let generation = bytes.readInteger(as: Int32.self) else { return nil }
        self.generation = generation
        partitions = []
        while let partition = bytes.readInteger(as: Int32.self) { partitions.append(partition) }
    }

    var bytes: ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeInteger(generation)
        for partition in partitions { bytes.writeInteger(partition) }
        return bytes
    }
}

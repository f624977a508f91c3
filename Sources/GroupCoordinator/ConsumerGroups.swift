public import Coordination
public import Environment
import KafkaProtocol

/// Decides for the consumer groups of one coordinator shard while this node leads it. Confined to the core that owns the shard.
///
/// One file an operation in `Operations/`. Each takes the request as it came, decides on ``image`` and on what only the leader knows (`Live/`), and
/// gives its answer through the decision; what must wait (a join, a sync, a heartbeat held open) keeps the reply.
public final class ConsumerGroups: CoordinatorLogic {
    public private(set) var image = GroupsImage()
    /// Read at every decision; the host sets it when the node's settings change.
    public var settings: GroupSettings
    /// Whether this node knows the topic; nil: nothing is known of topics. Set once by the host.
    public var knowsTopic: ((String) -> Bool)?
    /// Whether a node fell silent a moment ago, perhaps the one that led before: what clients asked it will time out only later. Set once by the host.
    public var hasSilentPeer: (() -> Bool)?
    /// Asks the controller which of these topics are gone; the answer comes by ``topicsDeleted(_:_:)``, or never.
    /// Set once by the host.
    public var findDeleted: ((Set<String>, WallTime) -> Void)?
    /// Whether committed offsets are copied into the archive. Set once by the host.
    public var copiesOffsets = false
    /// Nil: this node does not lead, or nothing is copied.
    var uncopied: UncopiedGroups?
    let limits: GroupLimits
    let memory: GroupMemory
    let mutant: Mutant?
    var random: SeededRandom
    /// Groups with members, joins or pending ids. What clients see is this, and the image for the rest.
    var live = NameTable<LiveGroup>()
    var deadlines = Deadlines()
    /// By producer id.
    var earlyOffsets: [Int64: [EarlyOffsets]] = [:]
    /// None of them has waited too long before then.
    var earlyOffsetsDue: Instant?
    /// Offsets that are to go.
    var upkeep = OffsetUpkeep()
    /// Of groups that something has happened to since this node leads.
    private(set) var tallies = NameTable<GroupTally>()
    private let meter: RebalanceMeter

    /// - Parameter meter: of the core.
    public init(
        settings: GroupSettings, limits: GroupLimits, random: SeededRandom, mutant: Mutant? = nil, meter: RebalanceMeter = RebalanceMeter(),
        memory: ShardMemory<GroupFootprint> = ShardMemory()
    ) {
        self.memory = GroupMemory(shard: memory)
        self.settings = settings
        self.limits = limits
        self.random = random
        self.mutant = mutant
        self.meter = meter
    }

    /// Replays on the pending image and logs: the only way a decision changes it.
    func log(_ change: GroupRecord.Change, of group: String, in decision: inout Decision<GroupRecord>) {
        let record = GroupRecord(group: group, memory.fitted(change))
        if uncopied != nil { noteUncopied(change, of: group) }
        image.replay(record)
        memory.replayed(change, of: group, in: image)
        switch change {
        case .deleted: tallies[group] = nil
        // Names no group.
        case .transactionEnded: break
        default: tallies[group, default: GroupTally()].note(change)
        }
        meter.note(change, of: group)
        if mutant == .deletedGroupResurrects, change == .deleted { return }
        decision.log(record)
    }

    // MARK: - CoordinatorLogic

    public func lead(_ image: GroupsImage, at now: Instant) {
        self.image = image
        memory.count(image)
        adoptMembers(at: now)
        if mutant == .offsetsNotRebuilt { self.image.forgetOffsets() }
        startUpkeep(at: now)
        beginCopies()
    }

    public func resign(_ error: CoordinatorError) {
        failParked(error)
        failEarlyOffsets(error)
        image = GroupsImage()
        memory.count(image)
        upkeep = OffsetUpkeep()
        uncopied = nil
        tallies = [:]
    }

    public var nextDeadline: Instant? {
        Instant.earliest(Instant.earliest(deadlines.next, earlyOffsetsDue), image.groups.isEmpty ? nil : upkeep.nextDeadline)
    }

    public func timePassed(_ decision: inout Decision<GroupRecord>) {
        deadlinesPassed(&decision)
        upkeepOffsets(&decision)
        failEarlyOffsets(.overloaded, dueBy: decision.now)
    }
}

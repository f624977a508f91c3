import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Hosts the logic of one shard as a node does, without Raft: what is decided is committed at once, replayed on a second image, and must
/// leave both equal.
final class TestCoordinator {
    private(set) var logic: ConsumerGroups
    /// What the log says.
    private(set) var committed = GroupsImage()
    private(set) var log: [GroupRecord] = []
    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    /// Whether the answers of the last decision wait for a quorum's confirmation.
    private(set) var confirmedLeadership = false
    /// Checks that cost too much for large groups.
    var comparesImages = true
    var featureLevel = FeatureLevel.known.lowerBound
    /// The jobs that the logic has asked for and that have not run yet.
    private(set) var jobs: [AssignmentJob] = []
    var shareJobs: [ShareStateJob] = []
    let metadata = TestMetadata()
    private let limits: GroupLimits
    private let bytesMax: Int
    private let budget: CoordinatorBudget
    private var random: SeededRandom

    init(
        limits: GroupLimits = GroupLimits(), seed: UInt64 = 1, bytesMax: Int = .max,
        budget: CoordinatorBudget = CoordinatorBudget()
    ) {
        self.budget = budget
        self.bytesMax = bytesMax
        self.limits = limits
        random = SeededRandom(seed: seed)
        logic = Self.makeLogic(limits, &random, ShardMemory(bytesMax: bytesMax, budget: budget), metadata)
        logic.lead(committed, at: now, in: TestCluster())
    }

    private static func makeLogic(
        _ limits: GroupLimits, _ random: inout SeededRandom, _ memory: ShardMemory<GroupFootprint>,
        _ metadata: TestMetadata
    ) -> ConsumerGroups {
        var settings = GroupSettings()
        settings.sessionTimeoutMilliseconds = 1000...1_800_000
        return ConsumerGroups(
            settings: settings, limits: limits, random: random.fork(), memory: memory, catalog: { metadata.catalog })
    }

    var wallTime: WallTime { WallTime(milliseconds: 1_700_000_000_000 + now.nanoseconds / 1_000_000) }

    func perform(_ operation: (ConsumerGroups, inout GroupDecision) -> Void) {
        var decision = GroupDecision(now: now, wallTime: wallTime, featureLevel: featureLevel)
        operation(logic, &decision)
        confirmedLeadership = decision.confirmsLeadership
        var audit = InvariantAudit()
        for record in decision.records {
            GroupInvariants.check(record, on: committed, &audit)
            committed.replay(record)
            log.append(record)
        }
        if comparesImages { GroupInvariants.check(logic, &audit) }
        if !audit.violations.isEmpty { Issue.record("\(audit.violations)") }
        if comparesImages { #expect(committed == logic.image, "the pending image is what the log says") }
        if comparesImages, !decision.records.isEmpty { expectCountedMembers() }
        for case .assign(let job) in decision.immediateEffects { jobs.append(job) }
        for case .changeShareState(let job) in decision.effects { shareJobs.append(job) }
        for answer in decision.answers { answer() }
    }

    /// The worker thread finishes the jobs that it has.
    func runJobs() {
        let running = jobs
        jobs = []
        for job in running { logic.consumer.planner.finished(job.run(), at: now) }
        advance(.zero)
    }

    private func expectCountedMembers() {
        for (name, group) in logic.classic.table.live {
            let pending = group.pending.reduce(0) { $0 + $1.value.footprint(id: $1.name) }
            #expect(logic.state.memory.shard[name]?.liveMembers == group.inOrder.reduce(pending) { $0 + $1.info.footprint })
        }
    }

    /// Time passes, and what is due is decided when it is due.
    func advance(_ duration: Duration) {
        let end = now + duration
        while let next = logic.nextDeadline, next <= end {
            now = max(now, next)
            perform { $0.timePassed(topics: TestCluster(), &$1) }
        }
        now = end
    }

    /// Another node takes over: parked requests fail, and what was not logged is forgotten.
    /// - Parameter isSilent: the former leader has fallen silent, and its clients have not heard of it.
    func changeLeader(isSilent: Bool = false) {
        logic.resign(.outcomeUnknown)
        logic = Self.makeLogic(limits, &random, ShardMemory(bytesMax: bytesMax, budget: budget), metadata)
        logic.lead(committed, at: now, in: TestCluster(hasSilentPeer: isSilent))
    }

    func group(_ name: String) -> ClassicMembership? { committed.groups[name]?.classic }

    /// State, and member ids by arrival.
    func describe(_ group: String) -> DescribeGroupsResponse.DescribedGroup {
        let response = Answer<DescribeGroupsResponse.DescribedGroup>()
        perform { $0.describe(group, version: 6, reply: response.reply, &$1) }
        return response.value ?? DescribeGroupsResponse.DescribedGroup()
    }

    func state(_ group: String) -> String { describe(group).groupState }
}

struct TestCluster: ClusterContext {
    /// Nil: every topic exists.
    var topics: Set<String>?
    var hasSilentPeer = false

    func hasTopic(_ name: String) -> Bool { topics?.contains(name) ?? true }
}

extension GroupImage {
    var classic: ClassicMembership {
        get {
            switch membership {
            case .classic(let classic): classic
            case .consumer, .share, .streams: ClassicMembership()
            }
        }
        set { membership = .classic(newValue) }
    }
}

/// Takes an answer, once.
final class Answer<Value> {
    private(set) var result: Result<Value, CoordinatorError>?

    var reply: Reply<Value> {
        { result in
            #expect(self.result == nil, "a request is answered once")
            self.result = result
        }
    }

    /// nil: open, or failed with a ``CoordinatorError``.
    var value: Value? { result.flatMap { try? $0.get() } }
    var isOpen: Bool { result == nil }
}

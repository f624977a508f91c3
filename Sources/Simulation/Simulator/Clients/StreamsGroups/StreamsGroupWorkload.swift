import ClusterMetadata
import Environment
import KafkaProtocol

/// Runs one streams group (KIP-1071) with standbys and a changelog, which the coordinator must have created. It checks that no two threads
/// can commit for one task at once, and that the group converges. It uses a separate random stream.
final class StreamsGroupWorkload: SimulatedClient {
    /// A time in which a thread ran an active task.
    final class Tenure {
        let member: String
        let start: Int64
        /// When the last commit that the coordinator accepted was sent. The coordinator counted the task as the member's until then.
        var provenUntil: Int64?

        init(of member: String, from start: Int64) {
            self.member = member
            self.start = start
        }
    }

    static let group = "application"
    private static let threadCount = 5
    private static let convergenceMax: Int64 = 60_000_000_000
    private static let settings = [
        ("streams.session.timeout.ms", "3000"), ("streams.heartbeat.interval.ms", "700"), ("streams.initial.rebalance.delay.ms", "200"),
        ("streams.num.standby.replicas", "1"),
    ]

    private let index: Int
    private var random: SeededRandom
    private var threads: [SimulatedStreamThread] = []
    /// By partition.
    private var tenures: [Int32: [Tenure]] = [:]
    private var finishing = false
    /// Between the faults and this check nobody commits, because other checks wait for the offsets to rest.
    private(set) var isVerifying = false
    let isIdle = true

    static func adjust(_ profile: inout Profile) {
        profile.traffic.groups.hasStreamsGroup = true
        profile.duration = max(profile.duration, .seconds(10))
        profile.partitions = max(profile.partitions, 3)
        profile.limits.groups.unheardMin = .seconds(5)
    }

    init(index: Int, world: SimulatedWorld) {
        self.index = index
        random = SeededRandom(seed: world.seed ^ 0x4B49_5031_3037)
    }

    func finish() { finishing = true }

    func step(_ world: SimulatedWorld) {
        if !finishing, !start(world) { world.wake(index, after: 100_000_000) }
    }

    /// - Returns: false while the group's settings are not stored.
    private func start(_ world: SimulatedWorld) -> Bool {
        guard threads.isEmpty else { return true }
        let image = world.committed(.metadata).metadata
        guard image.isFormed else { return false }
        guard image.groupConfigs[Self.group] != nil else {
            ShareGroupWorkload.commit([.setGroupConfigs(group: Self.group, Self.settings.map { ConfigUpdate(name: $0, value: $1) })], world)
            return false
        }
        for number in 0..<Self.threadCount {
            world.add { index, _ in
                let thread = SimulatedStreamThread(
                    index: index, process: "process-\(number / 2)", of: self, nodes: world.nodes.count, random: random.fork())
                threads.append(thread)
                return thread
            }
        }
        return true
    }

    // MARK: - Checks

    /// Notes that the coordinator has accepted a commit that was sent at that time.
    func prove(_ tenure: Tenure, of partition: Int32, until sent: Int64, _ world: SimulatedWorld) throws(SimulationFailure) {
        let others = (tenures[partition] ?? []).filter { $0 !== tenure }
        if tenure.provenUntil == nil { tenures[partition, default: []].append(tenure) }
        tenure.provenUntil = sent
        if others.contains(where: { $0.member != tenure.member }) { world.saw(.streamsTaskMoved) }
        guard let rival = others.first(where: { $0.start < sent && tenure.start < $0.provenUntil ?? .min }) else { return }
        throw SimulationFailure(.safety, "\(tenure.member) and \(rival.member) both commit for task \(partition) of \(Self.group)")
    }

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        isVerifying = true
        try awaitConvergence(world)
        // The others must take over from a thread that dies.
        if let index = threads.firstIndex(where: { !$0.tasks.active.isEmpty }) { threads.remove(at: index).retire(world) }
        try awaitConvergence(world)
        for thread in threads { thread.retire(world) }
    }

    private func awaitConvergence(_ world: SimulatedWorld) throws(SimulationFailure) {
        let end = world.queue.now + Self.convergenceMax
        while let problem = start(world) ? unsettled(in: world) : "has no settings" {
            guard world.queue.now < end else { throw SimulationFailure(.liveness, "streams group \(Self.group) \(problem)") }
            try world.run(until: world.queue.now + 200_000_000)
        }
    }

    private func unsettled(in world: SimulatedWorld) -> String? {
        let image = world.committed(.metadata).metadata
        let count = image.topics[world.topics[0].name]?.partitions.count ?? 0
        guard image.topics[SimulatedStreamThread.changelog]?.partitions.count == count else { return "lacks its changelog" }
        let all = (0..<count).map { Int32($0) }
        let active = threads.map { $0.tasks.active.sorted() }
        let standby = threads.map { $0.tasks.standby.sorted() }
        let isBalanced = active.allSatisfy { $0.count - count / threads.count <= 1 && $0.count >= count / threads.count }
        let isComplete = active.joined().sorted() == all && standby.joined().sorted() == all
        guard isBalanced, isComplete else { return "does not converge: active tasks \(active), standby tasks \(standby)" }
        return threads.allSatisfy(\.hasCommittedForAllTasks) ? nil : "accepts no commits for some of its tasks"
    }
}

import Environment
import KafkaMessages
import KafkaProtocol

/// A member of a streams group. Like Kafka Streams, it names its tasks only after a change or an error. It commits for its active tasks,
/// takes a while to revoke one, and sometimes stalls, leaves or crashes.
final class SimulatedStreamThread: SimulatedClient {
    struct Tasks: Equatable {
        var active: Set<Int32> = []
        var standby: Set<Int32> = []
    }

    private typealias Request = StreamsGroupHeartbeatRequest

    static let changelog = "application-store-changelog"

    private let index: Int
    private let process: String
    private unowned let workload: StreamsGroupWorkload
    private let coordinator: GroupLinks
    private var random: SeededRandom
    private var incarnation = 0
    private var epoch: Int32 = 0
    /// What it runs, what it was last told, and what it has last named.
    private(set) var tasks = Tasks()
    private var told = Tasks()
    private var named: Tasks?
    private var tenures: [Int32: StreamsGroupWorkload.Tenure] = [:]
    private var nextHeartbeat: Int64 = 0
    private var isRequesting = false
    private var isRetired = false

    let isIdle = true

    init(index: Int, process: String, of workload: StreamsGroupWorkload, nodes: Int, random: SeededRandom) {
        self.index = index
        self.process = process
        self.workload = workload
        self.random = random
        coordinator = GroupLinks(client: index, group: StreamsGroupWorkload.group, nodes: nodes, random: self.random.fork())
    }

    private var member: String { "thread-\(index)-\(incarnation)" }
    var hasCommittedForAllTasks: Bool { tenures.values.allSatisfy { $0.provenUntil != nil } }
    var answers: Int { coordinator.answers }
    func link(_ connection: UInt64) -> ClientLink? { coordinator.link(connection) }
    func finish() {}

    func retire(_ world: SimulatedWorld) {
        isRetired = true
        coordinator.hangUp(world)
    }

    func step(_ world: SimulatedWorld) {
        guard !isRetired else { return }
        let stalls = !world.isCalm && random.chance(0.002)
        world.wake(index, after: stalls ? 4_000_000_000 : Int64.random(in: 1...60_000_000, using: &random))
        if !world.isCalm, random.chance(0.002) {
            coordinator.hangUp(world)
            incarnation += 1
            return loseTasks()
        }
        coordinator.step(world, mayHangUp: !world.isCalm)
        guard !isRequesting, let link = coordinator.toCoordinator(world) else { return }
        if random.chance(0.2) { run(told, at: world.queue.now) }
        link.introduce(as: "apache-kafka-java", version: "4.3.0", world)
        if world.queue.now >= nextHeartbeat {
            sendHeartbeat(leaves: epoch > 0 && !world.isCalm && random.chance(0.02), link, world)
        } else if !world.isCalm || workload.isVerifying, !tenures.isEmpty, random.chance(0.2) {
            commit(link, world)
        }
        link.flush(world)
    }

    private func run(_ next: Tasks, at now: Int64) {
        tasks = next
        tenures = tenures.filter { next.active.contains($0.key) }
        for partition in next.active where tenures[partition] == nil { tenures[partition] = .init(of: member, from: now) }
    }

    private func loseTasks() {
        epoch = 0
        tasks = Tasks()
        told = Tasks()
        named = nil
        tenures = [:]
    }

    // MARK: - Requests

    private func sendHeartbeat(leaves: Bool, _ link: ClientLink, _ world: SimulatedWorld) {
        func wire(_ partitions: Set<Int32>) -> [Request.TaskIDs]? {
            guard named != tasks else { return nil }
            var entry = Request.TaskIDs()
            entry.subtopologyId = "0"
            entry.partitions = partitions.sorted()
            return partitions.isEmpty ? [] : [entry]
        }
        var request = Request()
        request.groupId = StreamsGroupWorkload.group
        request.memberId = member
        request.memberEpoch = leaves ? -1 : epoch
        request.instanceId = nil
        request.rackId = nil
        request.taskOffsets = nil
        request.taskEndOffsets = nil
        request.processId = process
        request.rebalanceTimeoutMs = 2000
        request.userEndpoint = .with { $0.host = process }
        request.activeTasks = wire(tasks.active)
        request.standbyTasks = wire(tasks.standby)
        request.warmupTasks = wire([])
        request.topology = epoch == 0 ? Self.topology(in: world) : nil
        named = tasks
        if leaves {
            incarnation += 1
            loseTasks()
        }
        isRequesting = true
        link.ask(request, 0...0, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            nextHeartbeat = world.queue.now + Int64(max(50, response?.heartbeatIntervalMs ?? 0)) * 1_000_000
            guard !leaves else { return }
            guard let response, !response.errorCode.isOfCoordinator else { return loseCoordinator() }
            switch response.errorCode {
            case .none: take(response, at: world.queue.now)
            case .unknownMemberId, .fencedMemberEpoch: loseTasks()
            default: throw SimulationFailure(.safety, "\(member) gets \(response.errorCode) for its heartbeat")
            }
        }
    }

    private func loseCoordinator() {
        named = nil
        coordinator.forgetCoordinator()
    }

    private func take(_ response: StreamsGroupHeartbeatResponse, at now: Int64) {
        epoch = response.memberEpoch
        guard let active = response.activeTasks, let standby = response.standbyTasks else { return }
        told = Tasks(active: Set(active.flatMap(\.partitions)), standby: Set(standby.flatMap(\.partitions)))
        run(Tasks(active: tasks.active.union(told.active), standby: tasks.standby.union(told.standby)), at: now)
    }

    private static func topology(in world: SimulatedWorld) -> Request.Topology {
        var store = Request.TopicInfo()
        store.topic = changelog
        store.replicationFactor = Int16(world.nodes.count)
        var part = Request.Subtopology()
        part.subtopologyId = "0"
        part.sourceTopics = [world.topics[0].name]
        part.stateChangelogTopics = [store]
        return .with { $0.subtopologies = [part] }
    }

    private func commit(_ link: ClientLink, _ world: SimulatedWorld) {
        guard let partition = tenures.keys.sorted().randomElement(using: &random), let tenure = tenures[partition] else { return }
        var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
        topic.name = world.topics[0].name
        topic.partitions = [.with { $0.partitionIndex = partition }]
        var request = OffsetCommitRequest()
        request.groupId = StreamsGroupWorkload.group
        request.memberId = member
        request.generationIdOrMemberEpoch = epoch
        request.topics = [topic]
        let sent = world.queue.now
        isRequesting = true
        link.ask(request, 9...9, world) { [unowned self] (response, world) throws(SimulationFailure) in
            isRequesting = false
            guard let code = response?.topics.first?.partitions.first?.errorCode, !code.isOfCoordinator else { return loseCoordinator() }
            if code.isNone { try workload.prove(tenure, of: partition, until: sent, world) }
        }
    }
}

package import Environment
import KafkaProtocol

/// The replicated membership of a streams group (KIP-1071): its topology, its members, their target assignment, and how far each has
/// reached it.
package struct StreamsMembership: Equatable, Sendable {
    /// The tasks with state that a process had when its members left. It gets them back if it returns (KAFKA-20719).
    struct StoredTasks: Equatable, Sendable {
        var process: String
        /// Sorted.
        var tasks: [StreamsTask]
        /// A member of the process has joined since. The next one that leaves begins a new list.
        var isBack = false
    }

    /// The limits of ``stored``: its entries, and its tasks as a multiple of the group's. The oldest entries are dropped.
    private static let storedProcessesMax = 256
    private static let storedTasksFactor = 4

    let topology: StreamsTopology
    /// The group epoch. It counts the changes of what the assignor is given.
    package internal(set) var epoch: Int32 = 1
    /// The group epoch for which the target assignment was computed.
    var assignmentEpoch: Int32 = 1
    /// Counts the changes of which endpoint has which partitions.
    var endpointEpoch: Int32 = 0
    private(set) var inputs = StreamsInputs()
    /// The ``GroupCatalog/version`` from which ``inputs`` were read.
    private(set) var metadataVersion: UInt64 = 0
    private(set) var members = NameTable<StreamsMember>()
    /// Oldest first.
    var stored: [StoredTasks] = []
    /// The member that has asked the application to shut down. The request holds until all members have left or are away.
    var shutdownRequester: String?
    /// When the last member left; nil while the group has members.
    package internal(set) var emptySince: WallTime?
    /// One entry for each of the last targets, oldest first.
    var history: [RebalanceFact] = []

    // These follow from the above. Snapshots do not store them.
    private(set) var layout: TaskLayout
    /// The number of members that do not have their part of the target.
    private(set) var unsettled = 0
    /// The member id for each instance id.
    private(set) var instances = NameTable<String>()
    private var awayCount = 0
    private var memberBytes = 0

    init(_ topology: StreamsTopology, inputs: StreamsInputs = StreamsInputs(), metadataVersion: UInt64 = 0, emptySince: WallTime?) {
        self.topology = topology
        self.inputs = inputs
        self.metadataVersion = metadataVersion
        self.emptySince = emptySince
        layout = TaskLayout(topology, inputs)
    }

    var footprint: Int { topology.footprint + layout.footprint + memberBytes }
    var hasCurrentTarget: Bool { epoch == assignmentEpoch }
    /// Whether every member has its part of the current target. That target is empty while the group is not ready.
    var isSettled: Bool { hasCurrentTarget && unsettled == 0 }

    var state: GroupState {
        if members.isEmpty { return .empty }
        return layout.obstacle != nil ? .notReady : !hasCurrentTarget ? .assigning : isSettled && awayCount == 0 ? .stable : .reconciling
    }

    func isSettled(_ member: StreamsMember) -> Bool { member.progress.hasReached(member.target, epoch: assignmentEpoch) }

    /// The input partitions of these tasks, whatever their role, by topic. A smaller input has no partition in the last tasks.
    func partitions(of tasks: [StreamsTask]) -> [String: [Int32]] {
        var partitions: [String: [Int32]] = [:]
        for task in tasks {
            for topic in topology.subtopology(of: task)?.inputs ?? [] where task.partition < layout.partitionCounts[topic] ?? 0 {
                partitions[topic, default: []].append(task.partition)
            }
        }
        return partitions
    }

    /// The topics that it reads, sorted.
    package var inputTopics: [String] { topology.readers.keys.sorted() }

    /// Each member in the form of a classic one, with the input partitions of its active tasks. It has no session timeout of its own.
    package var partitionOwners: [(member: MemberImage, partitions: [String: [Int32]])] {
        members.inOrder.map { id, member in
            let image = MemberImage(
                id: id, instanceID: member.info.instanceID, clientID: member.info.clientID, clientHost: member.info.clientHost,
                sessionTimeoutMilliseconds: -1,
                rebalanceTimeoutMilliseconds: member.info.rebalanceTimeoutMilliseconds, protocols: [], assignment: [])
            return (image, partitions(of: member.assigned.filter { !$0.isStandby }))
        }
    }

    // MARK: - Replay

    mutating func replay(_ change: StreamsChange) {
        switch change {
        // It replaces the whole membership.
        case .begun: break
        case .member(let id, let info):
            var member = members[id] ?? StreamsMember(info: info)
            member.info = info
            member.isAway = false
            set(member, as: id)
            emptySince = nil
            if let index = stored.firstIndex(where: { $0.process.hasSameBytes(as: info.processID) }) { stored[index].isBack = true }
        case .progress(let id, let progress):
            guard var member = members[id] else { return }
            member.progress = progress
            set(member, as: id)
        case .removed(let id, let time):
            guard let member = members[id] else { return }
            set(nil, as: id)
            storeTasks(of: member)
            if members.isEmpty { emptySince = time }
            endShutdownIfStopped()
        case .away(let id):
            guard var member = members[id], member.info.instanceID != nil else { return }
            member.progress = member.progress.vacated
            member.isAway = true
            set(member, as: id)
            endShutdownIfStopped()
        case .replaced(let id, let successor):
            guard let member = members[id], members[successor] == nil else { return }
            set(nil, as: id)
            set(member, as: successor)
        case .epoch(let number): epoch = number
        case .inputs(let inputs, let version):
            self.inputs = inputs
            metadataVersion = version
            layout = TaskLayout(topology, inputs)
            if members.unordered.contains(where: { $0.info.endpoint != nil }) { endpointEpoch = Rebalancer.next(endpointEpoch) }
        case .target(let changes, let fact):
            for change in changes { members[change.member]?.target = change.tasks }
            assignmentEpoch = epoch
            unsettled = members.unordered.count { !isSettled($0) }
            history = history.suffix(ClassicMembership.historyMax - 1) + [fact]
        case .settled(let milliseconds, let member):
            guard let last = history.indices.last else { return }
            history[last].syncMilliseconds = milliseconds
            history[last].lastToJoin = member
        case .shutdown(let member): shutdownRequester = member
        }
    }

    mutating func set(_ member: StreamsMember?, as id: String) {
        let former = members[id]
        members[id] = member
        for case (let counted?, let step) in [(former, -1), (member, 1)] {
            memberBytes += step * counted.info.footprint(id: id)
            if !isSettled(counted) { unsettled += step }
            if counted.isAway { awayCount += step }
        }
        if let instance = former?.info.instanceID { instances[instance] = nil }
        if let instance = member?.info.instanceID { instances[instance] = id }
        let endpoint = member?.info.endpoint
        if endpoint != former?.info.endpoint || (endpoint != nil && member?.assigned != former?.assigned) {
            endpointEpoch = Rebalancer.next(endpointEpoch)
        }
    }

    /// Static members that restart within their sessions never leave the group empty. They must not be told to shut down again.
    private mutating func endShutdownIfStopped() {
        if hasStopped { shutdownRequester = nil }
    }

    /// Whether every member is a static one that is away.
    var hasStopped: Bool { awayCount == members.count }

    private mutating func storeTasks(of member: StreamsMember) {
        var tasks = Set(member.held.filter { !$0.isStandby && topology.subtopology(of: $0)?.changelogs.isEmpty == false })
        guard !tasks.isEmpty else { return }
        if let index = stored.firstIndex(where: { $0.process.hasSameBytes(as: member.info.processID) }) {
            let former = stored.remove(at: index)
            if !former.isBack { tasks.formUnion(former.tasks) }
        }
        stored.append(StoredTasks(process: member.info.processID, tasks: tasks.sorted()))
        var excess = stored.reduce(0) { $0 + $1.tasks.count } - Self.storedTasksFactor * layout.taskCount
        while !stored.isEmpty, excess > 0 || stored.count > Self.storedProcessesMax { excess -= stored.removeFirst().tasks.count }
    }
}

import Algorithms
import Coordination
import Environment
import GroupAssignment
import KafkaProtocol

/// Keeps the inputs and the target assignment of a shard's streams groups current. As in Kafka, it does so only for a heartbeat.
struct TaskPlanner {
    /// Assignments run on the core. A large group pauses after each, so that a burst of joins shares a few.
    private static let pausePerItem: Duration = .microseconds(25)

    let state: GroupShardState

    func inputs(of topology: StreamsTopology, in group: String) -> StreamsInputs {
        let catalog = state.catalog
        return StreamsInputs(
            partitionCounts: topology.topics.map { catalog.topic(named: $0)?.partitionCount ?? 0 },
            standbys: Int32(clamping: catalog.streamsSettings(of: group).standbys))
    }

    /// Logs the group's topics and settings if they have changed. The caller raises the group epoch.
    /// - Parameter mayLag: this node has just become the coordinator, so its metadata may be older than its predecessor's.
    /// - Returns: what has changed; nil if nothing has.
    func refreshInputs(of group: LiveStreamsGroup, mayLag: Bool, _ decision: inout GroupDecision) -> RebalanceCause? {
        let version = state.catalog.version
        guard group.checkedVersion != version, !mayLag || version >= group.logged.metadataVersion else { return nil }
        let topology = group.logged.topology
        let former = group.logged.inputs
        let inputs = inputs(of: topology, in: group.name)
        // Without memory for further tasks, the group keeps those that it has. The rejection shows in the node's health.
        let growth = inputs == former ? 0 : TaskLayout(topology, inputs).footprint - group.logged.layout.footprint
        guard growth <= 0 || state.memory.shard.admits(growth, for: group.name, by: nil) else { return nil }
        group.checkedVersion = version
        guard inputs != former else { return nil }
        group.log(.inputs(inputs, metadataVersion: version), &decision)
        group.creationFailure = nil
        let changed = zip(topology.topics, zip(inputs.partitionCounts, former.partitionCounts)).first { $1.0 != $1.1 }?.0
        return changed.map { RebalanceCause(.topicsChanged, detail: $0) }
            ?? RebalanceCause(.assignorChanged, detail: "\(StreamsReporter.assignor), standby replicas: \(inputs.standbys)")
    }

    /// Computes the target for the group epoch, unless it has one or must wait.
    func refreshTarget(of group: LiveStreamsGroup, interval: Duration, _ decision: inout GroupDecision) {
        guard !group.logged.hasCurrentTarget, group.noAssignmentBefore <= decision.now else { return }
        let changes = Self.changedTargets(in: group.logged)
        let draft = group.draft.take() ?? .inherited(at: decision.now)
        group.log(.target(changes, draft.fact(generation: group.logged.epoch, members: group.members.count, at: decision)), &decision)
        let size = group.members.count + group.logged.layout.taskCount * (1 + Int(UInt8(clamping: group.logged.inputs.standbys)))
        group.noAssignmentBefore = decision.now + max(interval, size > state.limits.inlineAssignmentMax ? Self.pausePerItem * size : .zero)
        group.isDelayInitial = false
        group.waitingSince = decision.now
    }

    private static func changedTargets(in group: StreamsMembership) -> [StreamsChange.MemberTarget] {
        let counts = group.layout.taskCounts
        let all = counts.enumerated().flatMap { index, count in (0..<count).map { StreamsTask(subtopology: Int32(index), partition: $0) } }
        let starts = counts.reductions(0) { $0 + Int($1) }
        func numbers(_ tasks: [StreamsTask]) -> [Int] {
            tasks.filter(group.layout.has).map { starts[Int($0.subtopology)] + Int($0.partition) }
        }
        let members = group.members.inOrder
        // A member with an older topology may not know the tasks.
        let eligible = members.filter { $0.value.info.topologyEpoch == group.topology.epoch }
        let processes = Dictionary(grouping: eligible) { Name($0.value.info.processID) }.sorted { $0.key < $1.key }
        let positions = Dictionary(uniqueKeysWithValues: processes.enumerated().map { ($1.key, $0) })
        let candidates = processes.flatMap(\.value)

        var input = TaskAssignor.Input()
        input.subtopologies = zip(counts, group.topology.subtopologies).map { (Int($0), !$1.changelogs.isEmpty) }
        input.processSizes = processes.map(\.value.count)
        input.members = candidates.map { _, member in
            let active = numbers(member.target.filter { !$0.isStandby })
            return (TaskAssignor.Tasks(active: active, standby: numbers(member.target.filter(\.isStandby))), numbers(member.held))
        }
        input.stored = group.stored.compactMap { entry in positions[Name(entry.process)].map { ($0, numbers(entry.tasks)) } }
        input.standbys = Int(group.inputs.standbys)

        var targets = NameTable<[StreamsTask]>()
        for (member, tasks) in zip(candidates, TaskAssignor.assign(input)) {
            let standbys = tasks.standby.map {
                StreamsTask(subtopology: all[$0].subtopology, partition: all[$0].partition, isStandby: true)
            }
            targets[member.name] = tasks.active.map { all[$0] } + standbys
        }
        return members.compactMap { id, member in
            let target = targets[id] ?? []
            return target == member.target ? nil : StreamsChange.MemberTarget(member: id, tasks: target)
        }
    }
}

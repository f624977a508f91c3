/// What the coordinator has read from the cluster's metadata for a streams group. It is replicated, so that a new coordinator with older
/// metadata takes no task away.
package struct StreamsInputs: Equatable, Sendable {
    /// For each of ``StreamsTopology/topics``; 0 if the topic does not exist.
    var partitionCounts: [Int32] = []
    /// `streams.num.standby.replicas`.
    var standbys: Int32 = 0
}

/// A condition that a heartbeat response reports without failing.
enum StreamsStatus: Int8, Sendable {
    case staleTopology = 0
    case missingSourceTopics = 1
    case incorrectlyPartitionedTopics = 2
    case missingInternalTopics = 3
    case shutdownApplication = 4
    case assignmentDelayed = 5
}

/// The tasks that a topology has with certain topics, or why it cannot run.
struct TaskLayout: Equatable, Sendable {
    struct Obstacle: Error, Equatable {
        var status: StreamsStatus
        var detail: String
    }

    /// A task or one of its standbys in both images and in the leader's table, with its part of ``StreamsMembership/stored``.
    private static let replicaBytes = 320

    /// Those of the topics that exist.
    private(set) var partitionCounts: [String: Int32] = [:]
    /// For each subtopology. Empty while there is an obstacle.
    private(set) var taskCounts: [Int32] = []
    /// The internal topics to create, with their partition counts.
    private(set) var missing: [StreamsTopology.InternalTopic] = []
    private(set) var obstacle: Obstacle?
    /// The memory that the tasks need once they are assigned.
    private(set) var footprint = 0

    init(_ topology: StreamsTopology, _ inputs: StreamsInputs) {
        for (topic, count) in zip(topology.topics, inputs.partitionCounts) where count > 0 { partitionCounts[topic] = count }
        do throws(Obstacle) {
            taskCounts = try countTasks(of: topology)
        } catch {
            obstacle = error
        }
        for (part, tasks) in zip(topology.subtopologies, taskCounts) {
            let replicas = part.changelogs.isEmpty ? 1 : 1 + Int(UInt8(clamping: inputs.standbys))
            footprint = min(footprint + Int(tasks) * replicas * Self.replicaBytes, 1 << 50)
        }
    }

    var taskCount: Int { taskCounts.reduce(0) { $0 + Int($1) } }

    func has(_ task: StreamsTask) -> Bool {
        taskCounts.indices.contains(Int(task.subtopology)) && task.partition >= 0 && task.partition < taskCounts[Int(task.subtopology)]
    }

    private mutating func countTasks(of topology: StreamsTopology) throws(Obstacle) -> [Int32] {
        let absent = topology.subtopologies.flatMap(\.sources).filter { partitionCounts[$0] == nil }
        guard absent.isEmpty else {
            throw Obstacle(status: .missingSourceTopics, detail: "Source topics \(Self.list(absent)) are missing.")
        }
        // An existing repartition topic keeps its size, as long as the joins and changelogs allow it.
        var sizes = partitionCounts
        var planned: [StreamsTopology.InternalTopic] = []
        func require(_ size: Int32, of topic: StreamsTopology.InternalTopic) throws(Obstacle) {
            if let found = sizes[topic.name], found != size {
                let detail = "Topic \(topic.name) has \(found) partitions, but the topology needs \(size)"
                throw Obstacle(status: .incorrectlyPartitionedTopics, detail: detail)
            }
            guard sizes.updateValue(size, forKey: topic.name) == nil else { return }
            planned.append(topic)
            planned[planned.count - 1].partitions = size
        }
        let natural = topology.repartitionSizes { partitionCounts[$0] ?? 0 }
        var counts: [Int32] = []
        for part in topology.subtopologies {
            let inputs = part.inputs
            for topic in part.repartitionSources where topic.partitions != 0 { try require(topic.partitions, of: topic) }
            for group in part.copartitionGroups {
                let positions = group.map { Int($0) }.filter(inputs.indices.contains)
                let size = try Self.commonSize(of: positions.map { inputs[$0] }, sources: part.sources, sizes, natural)
                for position in positions where position >= part.sources.count {
                    try require(size, of: part.repartitionSources[position - part.sources.count])
                }
            }
            for topic in part.repartitionSources { try require(sizes[topic.name] ?? natural[topic.name] ?? 0, of: topic) }
            let tasks = max(0, inputs.compactMap { sizes[$0] }.max() ?? 0)
            // A table's source topic can serve as its changelog.
            for topic in part.changelogs where topology.readers[topic.name] == nil { try require(tasks, of: topic) }
            counts.append(tasks)
        }
        missing = planned
        guard !planned.isEmpty else { return counts }
        throw Obstacle(status: .missingInternalTopics, detail: "Internal topics are missing: \(Self.list(planned.map(\.name)))")
    }

    /// The partition count of topics that are joined: that of those whose count is settled, or else the largest that any would get.
    private static func commonSize(
        of topics: [String], sources: [String], _ settled: [String: Int32], _ natural: [String: Int32]
    ) throws(Obstacle) -> Int32 {
        let known = topics.filter { settled[$0] != nil }
        guard let first = known.first, let size = settled[first] else { return topics.compactMap { natural[$0] }.max() ?? 0 }
        guard let other = known.first(where: { settled[$0] != size }) else { return size }
        let found = settled[other] ?? 0
        let detail =
            sources.contains(first) && !sources.contains(other)
            ? "Number of partitions [\(found)] of repartition topic [\(other)] "
                + "doesn't match number of partitions [\(size)] of the source topic."
            : "Following topics do not have the same number of partitions: [{\(first)=\(size), \(other)=\(found)}]"
        throw Obstacle(status: .incorrectlyPartitionedTopics, detail: detail)
    }

    private static func list(_ topics: [String]) -> String {
        topics.prefix(3).joined(separator: ", ") + (topics.count > 3 ? " and \(topics.count - 3) more" : "")
    }
}

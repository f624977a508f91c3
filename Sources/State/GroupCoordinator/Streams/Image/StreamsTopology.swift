import Algorithms
import KafkaMessages
import KafkaProtocol

/// What a Kafka Streams application reads and writes. Its first member brings it, and it stays for as long as the group does.
package struct StreamsTopology: Equatable, Sendable {
    /// A topic setting, or a client's tag.
    struct Property: Equatable, Sendable {
        var key: String
        var value: String

        var footprint: Int { 64 + key.utf8.count + value.utf8.count }
    }

    /// A changelog or a repartition topic, which the coordinator has created if it is missing.
    struct InternalTopic: Equatable, Sendable {
        var name: String
        /// 0 if it follows from other topics.
        var partitions: Int32
        /// 0 or -1 for the default.
        var replicationFactor: Int16
        var configs: [Property]
    }

    /// A part of the application that has one task for each partition of its inputs.
    struct Subtopology: Equatable, Sendable {
        var id: String
        var sources: [String]
        var repartitionSources: [InternalTopic]
        var repartitionSinks: [String]
        var changelogs: [InternalTopic]
        /// Each is a set of positions in ``inputs``. Those topics are joined, so they need the same number of partitions.
        var copartitionGroups: [[Int32]]

        var inputs: [String] { sources + repartitionSources.map(\.name) }

        /// The same subtopology with every list sorted.
        fileprivate var normalized: Self {
            func sorted(_ topics: [InternalTopic]) -> [InternalTopic] {
                topics.sorted { $0.name < $1.name }.map { topic in
                    var topic = topic
                    topic.configs.sort { $0.key < $1.key }
                    return topic
                }
            }
            var result = Self(
                id: id, sources: sources.sorted(), repartitionSources: sorted(repartitionSources),
                repartitionSinks: repartitionSinks.sorted(), changelogs: sorted(changelogs), copartitionGroups: [])
            let positions = Dictionary(zip(result.inputs, Int32(0)...), uniquingKeysWith: min)
            let moved: [Int32] = inputs.map { positions[$0] ?? -1 }
            let groups: [[Int32]] = copartitionGroups.map { group in
                group.map { moved.indices.contains(Int($0)) ? moved[Int($0)] : -1 }.sorted()
            }
            result.copartitionGroups = groups.sorted { $0.lexicographicallyPrecedes($1) }
            return result
        }
    }

    let epoch: Int32
    /// Sorted by id. A ``StreamsTask`` names its subtopology by its position here.
    let subtopologies: [Subtopology]
    /// All topics that it names, sorted.
    let topics: [String]
    /// For each input topic, the position of the subtopology that reads it.
    let readers: [String: Int]
    /// The estimated memory in both images, with the tables that follow from it.
    let footprint: Int

    /// Any topology can be used without a trap, because it may come from the disk. ``problem`` says whether it makes sense.
    init(epoch: Int32, subtopologies: [Subtopology]) {
        self.epoch = epoch
        self.subtopologies = subtopologies.sorted { Name($0.id) < Name($1.id) }
        var readers: [String: Int] = [:]
        var names: [String] = []
        var bytes = 256
        for (index, part) in self.subtopologies.enumerated() {
            for topic in part.inputs { readers[topic] = index }
            names += part.inputs + part.repartitionSinks + part.changelogs.map(\.name)
            bytes += (part.changelogs + part.repartitionSources).flatMap(\.configs).reduce(0) { $0 + $1.footprint }
            bytes += part.copartitionGroups.reduce(128 + part.id.utf8.count) { $0 + 48 + 4 * $1.count }
        }
        self.readers = readers
        topics = Set(names).sorted()
        footprint = 2 * names.reduce(bytes) { $0 + 128 + $1.utf8.count }
    }

    /// The position of a subtopology; nil if there is none with this id.
    func position(of id: String) -> Int? {
        let index = subtopologies.partitioningIndex { Name($0.id) >= Name(id) }
        return index < subtopologies.count && subtopologies[index].id.hasSameBytes(as: id) ? index : nil
    }

    func subtopology(of task: StreamsTask) -> Subtopology? {
        subtopologies.indices.contains(Int(task.subtopology)) ? subtopologies[Int(task.subtopology)] : nil
    }

    /// Whether both describe the same application. Kafka Streams takes the order of some lists from hash sets, so it differs between
    /// instances (KAFKA-21302). The stored topology keeps the order of its first member.
    func isEquivalent(to other: Self) -> Bool {
        epoch == other.epoch && subtopologies.elementsEqual(other.subtopologies) { $0 == $1 || $0.normalized == $1.normalized }
    }

    /// Why no state of the cluster's topics could let it run; nil if it is valid.
    var problem: String? {
        let sizes = repartitionSizes { _ in 1 }
        for (index, part) in subtopologies.enumerated() {
            let name = "Subtopology \(part.id.prefix(bytesMax: 100))"
            let inputs = part.inputs
            if position(of: part.id) != index { return "\(name) is listed twice." }
            if inputs.isEmpty { return "\(name) has no source topics." }
            // Kafka Streams forbids this too. It keeps the number of tasks below that of the cluster's partitions.
            if let topic = inputs.first(where: { readers[$0] != index }) { return "Topic \(topic) is a source of two subtopologies." }
            if let topic = part.changelogs.first(where: { $0.partitions != 0 }) {
                return "Changelog topic \(topic.name) must not have a partition count. It gets one partition for each task."
            }
            if let topic = part.repartitionSources.first(where: { sizes[$0.name] ?? 0 <= 0 }) {
                return "Repartition topic \(topic.name) has no valid partition count, and no source topic leads to it."
            }
            if !part.copartitionGroups.joined().allSatisfy({ inputs.indices.contains(Int($0)) }) {
                return "\(name) has a copartition group with a topic that it does not read."
            }
        }
        return nil
    }

    /// The partition count of each repartition topic if nothing else decides it: the given one, or else that of its largest writer.
    /// - Parameter sourceSize: the partition count of a source topic.
    func repartitionSizes(_ sourceSize: (String) -> Int32) -> [String: Int32] {
        var sizes: [String: Int32] = [:]
        for topic in subtopologies.flatMap(\.repartitionSources) where topic.partitions != 0 { sizes[topic.name] = topic.partitions }
        let own = subtopologies.map { ($0.sources.map(sourceSize) + $0.repartitionSources.map(\.partitions)).max() ?? 0 }
        // The largest sizes flow downstream first, so each subtopology is visited once, even in a cycle.
        var isVisited = own.map { _ in false }
        for start in own.indices.sorted(by: { own[$0] > own[$1] }) where own[start] > 0 {
            var stack = [start]
            while let index = stack.popLast() {
                guard !isVisited[index] else { continue }
                isVisited[index] = true
                for sink in subtopologies[index].repartitionSinks where sizes[sink] == nil {
                    sizes[sink] = own[start]
                    if let reader = readers[sink] { stack.append(reader) }
                }
            }
        }
        return sizes
    }
}

extension StreamsTopology {
    init(_ topology: StreamsGroupHeartbeatRequest.Topology) {
        func convert(_ topic: StreamsGroupHeartbeatRequest.TopicInfo) -> InternalTopic {
            InternalTopic(
                name: topic.topic, partitions: topic.numPartitions, replicationFactor: topic.replicationFactor,
                configs: topic.configs.map { Property(key: $0.key, value: $0.value) })
        }
        let subtopologies = topology.subtopologies.map { part in
            let sources = part.sourceTopics.count
            let groups = part.copartitionGroups.map { group -> [Int32] in
                let direct: [Int32] = group.sourceTopics.map { Int($0) < sources ? Int32($0) : -1 }
                return direct + group.repartitionSourceTopics.map { $0 < 0 ? -1 : Int32(clamping: sources + Int($0)) }
            }
            return Subtopology(
                id: part.subtopologyId, sources: part.sourceTopics, repartitionSources: part.repartitionSourceTopics.map(convert),
                repartitionSinks: part.repartitionSinkTopics, changelogs: part.stateChangelogTopics.map(convert), copartitionGroups: groups)
        }
        self.init(epoch: topology.epoch, subtopologies: subtopologies)
    }
}

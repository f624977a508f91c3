import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// The topics of one namespace in SeaweedMQ, as this node has last read them.
final class ImportCatalog {
    struct Topic {
        /// Changes with the generation, so the mirror takes a new one for a recreated topic.
        let id: KafkaUUID
        let layout: ImportLayout
        let partitions: [ImportPartition]

        func partition(_ index: Int32) -> ImportPartition? { partitions.indices.contains(Int(index)) ? partitions[Int(index)] : nil }
    }

    let namespace: String
    let files: any ImportFiles
    private(set) var topics: [String: Topic] = [:]
    private var names: [KafkaUUID: String] = [:]

    init(namespace: String, files: any ImportFiles) {
        self.namespace = namespace
        self.files = files
    }

    var directory: String { "/topics/\(namespace)" }

    func topic(id: KafkaUUID) -> Topic? { names[id].flatMap { topics[$0] } }

    /// Reads a topic's configuration again; nil if there is no such topic.
    func lookUp(_ name: String, done: @escaping ImportDone<Topic?>) {
        files.layout(ofTopic: "\(directory)/\(name)") { [self] result in done(result.map { update(name, to: $0) }) }
    }

    private func update(_ name: String, to layout: ImportLayout?) -> Topic? {
        let former = topics.removeValue(forKey: name)
        if let former { names[former.id] = nil }
        guard let layout else { return nil }
        let known: [ImportPartition] = former?.layout.generation == layout.generation ? former?.partitions ?? [] : []
        let partitions: [ImportPartition] = layout.directories.enumerated().map { index, path in
            if index < known.count, known[index].directory == path { return known[index] }
            return ImportPartition(directory: path, ofTopic: "\(directory)/\(name)", files: files)
        }
        // FNV-1a, since the id must be the same on all nodes and in all releases.
        let hash = "\(namespace)/\(name)".utf8.reduce(0xcbf2_9ce4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
        let id = KafkaUUID(high: UInt64(bitPattern: layout.generation), low: hash)
        topics[name] = Topic(id: id, layout: layout, partitions: partitions)
        names[id] = name
        return topics[name]
    }

    /// - Parameter wanted: nil for all topics.
    func describe(_ wanted: [String]?, done: @escaping ImportDone<[MetadataResponse.MetadataResponseTopic]>) {
        guard let wanted else {
            return files.list(directory, after: "") { [self] result in
                let listed: [String]
                do throws(SourceFailure) { listed = try result.get().map(\.name) } catch { return done(.failure(error)) }
                // The deleted topics are looked up too, so that they are forgotten.
                describe(Set(listed).union(topics.keys).sorted()) { done($0.map { $0.filter(\.errorCode.isNone) }) }
            }
        }
        wanted.gather(done: done) { name, done in lookUp(name) { done($0.map { Self.metadata(of: $0, named: name) }) } }
    }

    /// The leader epochs stay hidden, because only the partition's leader has a reason to read its index.
    private static func metadata(of topic: Topic?, named name: String) -> MetadataResponse.MetadataResponseTopic {
        var described = MetadataResponse.MetadataResponseTopic()
        described.name = name
        described.topicId = topic?.id ?? .zero
        described.errorCode = topic == nil ? .unknownTopicOrPartition : .none
        described.partitions = (0..<(topic?.partitions.count ?? 0)).map { index in .with { $0.partitionIndex = Int32(index) } }
        return described
    }

    /// With this cluster's default retention, old records would be deleted as soon as they are imported.
    func settings(of name: String) -> DescribeConfigsResponse.DescribeConfigsResult {
        var result = DescribeConfigsResponse.DescribeConfigsResult()
        result.resourceType = 2
        result.resourceName = name
        guard let layout = topics[name]?.layout else {
            result.errorCode = .unknownTopicOrPartition
            return result
        }
        let seconds: Int64 = min(layout.retentionSeconds ?? 0, Int64.max / 1000)
        let retention: Int64 = seconds > 0 ? seconds * 1000 : -1
        let settings = [
            (TopicConfigs.cleanupPolicy.name, "delete"), (TopicConfigs.retentionBytes.name, "-1"),
            (TopicConfigs.retentionMilliseconds.name, "\(retention)"),
        ]
        // 1 is DYNAMIC_TOPIC_CONFIG.
        result.configs = settings.map { name, value in
            .with {
                $0.name = name
                $0.value = value
                $0.configSource = 1
            }
        }
        return result
    }
}

extension Array {
    /// Runs a step for all elements at once. `done` gets their results in order, or the first failure.
    func gather<Value>(done: @escaping ImportDone<[Value]>, _ step: (Element, @escaping ImportDone<Value>) -> Void) {
        let results = Collector<Result<Value, SourceFailure>>(count: count) { results in
            done(Result { () throws(SourceFailure) in try results.map { result throws(SourceFailure) in try result.get() } })
        }
        for (position, element) in enumerated() { step(element) { results.set(position, $0) } }
    }
}

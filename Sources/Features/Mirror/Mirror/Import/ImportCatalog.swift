import ClusterMetadata
import Environment
import FeatureInterfaces
import Gateway
import KafkaMessages
import KafkaProtocol
import RecordFormats

/// The topics of one namespace in SeaweedMQ, as this node has last read them.
final class ImportCatalog {
    struct Topic {
        /// Changes with the generation, so the mirror takes a new one for a recreated topic.
        let id: KafkaUUID
        let layout: ImportLayout
        /// All partitions of its earlier generations, also if the link's format leaves them out.
        let earlier: [ImportDirectory]
        let partitions: [ImportPartition]

        func partition(_ index: Int32) -> ImportPartition? { partitions.indices.contains(Int(index)) ? partitions[Int(index)] : nil }
    }

    let namespace: String
    let files: any ImportFiles
    private let format: ImportFormat
    private let registry: any ImportRegistry
    private(set) var topics: [String: Topic] = [:]
    private var names: [KafkaUUID: String] = [:]

    init(namespace: String, format: ImportFormat, files: any ImportFiles, registry: any ImportRegistry) {
        self.namespace = namespace
        self.format = format
        self.files = files
        self.registry = registry
    }

    var directory: String { "/topics/\(namespace)" }
    /// SeaweedMQ's Kafka gateway serves only one namespace.
    var hasGateway: Bool { namespace == "kafka" }

    func topic(id: KafkaUUID) -> Topic? { names[id].flatMap { topics[$0] } }

    /// Reads a topic's configuration again; nil if there is no such topic.
    func lookUp(_ name: String, done: @escaping ImportDone<Topic?>) {
        let path = "\(directory)/\(name)"
        files.layout(ofTopic: path) { [self] result in
            guard case .success(let layout?) = result, layout.generation != topics[name]?.layout.generation else {
                return done(result.map { update(name, to: $0, after: topics[name]?.earlier ?? []) })
            }
            files.earlierPartitions(ofTopic: path, before: layout.generation) { [self] earlier in
                done(earlier.map { update(name, to: layout, after: $0) })
            }
        }
    }

    /// The gateway leaves the topics alone whose names begin with an underscore.
    private func schemas(of name: String) -> ImportRows.Lookup? {
        guard format == .gateway, hasGateway, !name.hasPrefix("_") else { return nil }
        return { [registry] in registry.schemas(ofTopic: name, done: $0) }
    }

    private func update(_ name: String, to layout: ImportLayout?, after earlier: [ImportDirectory]) -> Topic? {
        let former = topics.removeValue(forKey: name)
        if let former { names[former.id] = nil }
        guard let layout else { return nil }
        let known: [ImportPartition] = former?.layout.generation == layout.generation ? former?.partitions ?? [] : []
        let partitions: [ImportPartition] = layout.directories.enumerated().map { index, path in
            if index < known.count, known[index].directory == path { return known[index] }
            // Records stay in their partition, as they do when a Kafka topic gets more. Those of removed partitions are spread out.
            let own = format == .first ? [] : earlier.filter { $0.number % layout.originalCount == index }
            return ImportPartition(directory: path, after: own, ofTopic: "\(directory)/\(name)", files: files, schemas: schemas(of: name))
        }
        // FNV-1a, since the id must be the same on all nodes and in all releases.
        let hash = "\(namespace)/\(name)".utf8.reduce(0xcbf2_9ce4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
        let id = KafkaUUID(high: UInt64(bitPattern: layout.generation), low: hash)
        topics[name] = Topic(id: id, layout: layout, earlier: earlier, partitions: partitions)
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

    /// A topic's settings, and its ``ImportDifference``s.
    func describeSettings(of name: String, done: @escaping (DescribeConfigsResponse.DescribeConfigsResult) -> Void) {
        guard let topic = topics[name] else { return done(settings(of: name, [:])) }
        let checks = Collector<ImportDifference?>(count: topic.partitions.count + 1) { [self] found in
            var differences = historyDifferences(in: topic)
            for case let difference? in found { differences[difference] = "" }
            // A gateway of the time of the other files has rejected message indexes.
            if !topic.partitions.contains(where: \.hasFencedLogs) { differences[.protobufRows] = nil }
            done(settings(of: name, differences))
        }
        for (position, partition) in topic.partitions.enumerated() {
            partition.survey { checks.set(position, $0 ? nil : .unchecked) }
        }
        findRowDifference(in: topic.layout, of: name) { checks.set(topic.partitions.count, $0) }
    }

    /// Like ``describeSettings(of:done:)``, with the differences that an ``ImportEndCheck`` finds.
    func checkEnds(of name: String, done: @escaping (DescribeConfigsResponse.DescribeConfigsResult) -> Void) {
        ImportEndCheck(catalog: self, name: name).run { [self] in done(settings(of: name, $0)) }
    }

    private func findRowDifference(in layout: ImportLayout, of name: String, done: @escaping (ImportDifference?) -> Void) {
        guard hasGateway, !layout.columns.contains(GatewaySchemas.envelopeColumn), !name.hasPrefix("_"), !layout.columns.isEmpty
        else { return done(nil) }
        guard let lookup = schemas(of: name) else { return done(.formerRows) }
        // Schemas that are registered later do not change the rows that were imported as JSON.
        guard layout.isTypedByGateway else { return done(.jsonRows) }
        // The link's request must not time out while the registry elects a leader.
        var open: ((ImportDifference?) -> Void)? = done
        files.after(ImportPartition.waitMax) { open.take()?(.unchecked) }
        lookup { result in
            guard case .success(let schemas) = result else { return open.take()?(.unchecked) ?? () }
            guard !schemas.isEmpty else { return open.take()?(.missingSchemas) ?? () }
            open.take()?(schemas.isInexact ? .inexactRows : schemas.hasProtobufValues ? .protobufRows : nil)
        }
    }

    private func historyDifferences(in topic: Topic) -> [ImportDifference: String] {
        let summary = ImportDifference.summary
        var differences: [ImportDifference: String] = [:]
        differences[.parquetFiles] = summary(topic.partitions.flatMap(\.unreadFiles))
        differences[.unreadableFiles] = summary(topic.partitions.flatMap(\.unreadable).map(\.description))
        differences[.table] = topic.layout.table
        differences[.generations] = format == .first ? summary(topic.earlier.map(\.path)) : nil
        func numbers(where test: (ImportPartition) -> Bool) -> String? {
            summary(topic.partitions.indices.filter { test(topic.partitions[$0]) }.map { "\($0)" })
        }
        differences[.earlierRecords] = numbers { $0.hasEarlierRecords }
        // Only the gateway shows offsets to its clients.
        differences[.offsets] = numbers { hasGateway && $0.isShifted && !$0.hasEarlierRecords }
        return differences
    }

    /// With this cluster's default retention, old records would be deleted as soon as they are imported.
    private func settings(of name: String, _ differences: [ImportDifference: String]) -> DescribeConfigsResponse.DescribeConfigsResult {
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
        for difference in ImportDifference.allCases {
            guard let details = differences[difference] else { continue }
            // 5 is DEFAULT_CONFIG, which a link does not copy.
            result.configs.append(
                .with {
                    $0.name = difference.setting
                    $0.value = details
                    $0.configSource = 5
                })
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

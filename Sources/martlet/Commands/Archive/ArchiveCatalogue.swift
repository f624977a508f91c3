import Environment
import KafkaProtocol
import RecordLog

/// The contents of tiered storage, derived from the names of its objects.
struct ArchiveCatalogue {
    struct Topic {
        var name: String
        var id: String
        /// The objects that form each partition's history, by partition index.
        var partitions: [Int32: [ArchivedName]] = [:]
        /// The number of objects that are not part of any history.
        var leftovers = 0
        /// Describes each place where objects are missing. A partition's history begins after its last gap.
        var gaps: [String] = []

        func place(_ partition: Int32) -> ArchivePlace { ArchivePlace(topic: name, topicID: id, partition: partition) }

        /// The topic's creation time, if its id contains one.
        var madeAt: Int64 { KafkaUUID(id)?.milliseconds ?? 0 }
        /// The highest leader epoch in the objects' names.
        var epoch: Int32 { partitions.values.joined().map(\.epoch).max() ?? 0 }
    }

    /// Sorted by name, and topics of the same name by creation time.
    let topics: [Topic]

    init(_ store: any ObjectStore) throws(ObjectStoreError) {
        var found: [String: Topic] = [:]
        for name in try store.names("topics/") {
            let parts = name.split(separator: "/")
            guard parts.count == 5, let partition = Int32(parts[3]) else { continue }
            let key = "\(parts[1])/\(parts[2])"
            // Remove the topic from the dictionary, so that its arrays grow in place without a copy.
            var topic = found.removeValue(forKey: key) ?? Topic(name: String(parts[1]), id: String(parts[2]))
            if let object = topic.place(partition).parts(of: name) { topic.partitions[partition, default: []].append(object) }
            found[key] = topic
        }
        topics = found.values.map { topic in
            var topic = topic
            for (partition, names) in topic.partitions.sorted(by: { $0.key < $1.key }) {
                let history = ArchivedName.history(names)
                topic.partitions[partition] = history
                topic.leftovers += names.count - history.count
                if let start = history.first?.baseOffset, let end = names.map(\.endOffset).filter({ $0 < start }).max() {
                    topic.gaps.append(
                        "\(topic.name)-\(partition): offsets \(end) to \(start - 1) are missing from the archive, but earlier offsets exist"
                    )
                }
            }
            return topic
        }.sorted { ($0.name, $0.madeAt, $0.id) < ($1.name, $1.madeAt, $1.id) }
    }

    /// The newest topic of each given name, or of every name if none is given.
    func latest(_ names: [String]) throws(ArchiveProblem) -> [Topic] {
        let latest = Dictionary(topics.map { ($0.name, $0) }) { $1 }
        if let missing = names.first(where: { latest[$0] == nil }) { throw ArchiveProblem("the archive has no topic \(missing)") }
        return latest.values.filter { names.isEmpty || names.contains($0.name) }.sorted { $0.name < $1.name }
    }
}

struct ArchiveProblem: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

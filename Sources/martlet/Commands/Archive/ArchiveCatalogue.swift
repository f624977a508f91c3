import Environment
import KafkaProtocol
import RecordLog

/// What the archive has, by the names of its objects.
struct ArchiveCatalogue {
    struct Topic {
        var name: String
        var id: String
        /// By number, those that are its history.
        var partitions: [Int32: [ArchivedName]] = [:]
        /// Others: of no use to anybody.
        var leftovers = 0
        /// In words, where objects are missing between others. A partition's history begins behind its last gap.
        var gaps: [String] = []

        func place(_ partition: Int32) -> ArchivePlace { ArchivePlace(topic: name, topicID: id, partition: partition) }

        /// When it was made, as far as its id tells.
        var madeAt: Int64 { KafkaUUID(id)?.milliseconds ?? 0 }
        /// The newest leader epoch in a name.
        var epoch: Int32 { partitions.values.joined().map(\.epoch).max() ?? 0 }
    }

    /// In order of name, and those of one name in the order in which they were made.
    let topics: [Topic]

    init(_ store: any ObjectStore) throws(ObjectStoreError) {
        var found: [String: Topic] = [:]
        for name in try store.names("topics/") {
            let parts = name.split(separator: "/")
            guard parts.count == 5, let partition = Int32(parts[3]) else { continue }
            let key = "\(parts[1])/\(parts[2])"
            // Taken out, so that its lists grow in place.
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

    /// The latest topic of each name, or of those that are named.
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

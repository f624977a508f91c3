import KafkaProtocol

/// The topic for which offsets were committed. A later topic of the same name has other records, so they do not apply to it.
package struct OffsetOrigin: Equatable, Sendable {
    var topicID: KafkaUUID
    /// A ``GroupCatalog/version`` that has the topic. Older metadata may not have it yet, which does not mean that it was deleted.
    var metadataVersion: UInt64

    func isDeleted(_ name: String, in catalog: any GroupCatalog) -> Bool {
        let current = catalog.topic(named: name)?.id
        if current == topicID { return false }
        if catalog.version >= metadataVersion { return true }
        // An unclean election of the controller sets the version back. The ids still show which topic was created later.
        guard let created = topicID.milliseconds, let other = current?.milliseconds else { return false }
        return other > created
    }
}

extension OffsetTable {
    /// The offsets that apply to the topics in the catalog. The others are hidden until the coordinator has removed them.
    package func withoutDeletedTopics(in catalog: @autoclosure () -> any GroupCatalog) -> OffsetTable {
        guard topics.contains(where: { $0.isDeleted(in: catalog()) }) else { return self }
        var table = self
        table.topics.removeAll { $0.isDeleted(in: catalog()) }
        return table
    }

    mutating func setOrigin(_ origin: OffsetOrigin, of topic: String) {
        if let index = index(of: topic), topics[index].origin == nil { topics[index].origin = origin }
    }

    /// Applies the offsets of a committed transaction.
    mutating func merge(_ pending: OffsetTable) {
        set(pending.changes)
        for topic in pending.topics {
            if let origin = topic.origin { setOrigin(origin, of: topic.name) }
        }
    }
}

extension OffsetTable.Topic {
    func isDeleted(in catalog: @autoclosure () -> any GroupCatalog) -> Bool { origin?.isDeleted(name, in: catalog()) ?? false }
}

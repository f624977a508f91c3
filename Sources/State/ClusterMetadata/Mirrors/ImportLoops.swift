import Environment
import HashTreeCollections

extension LinkSettings {
    /// The namespace in SeaweedMQ that the link imports from; nil if its source is a Kafka cluster.
    package var importedNamespace: String? { bootstrap.lazy.compactMap(\.importedNamespace).first }
}

/// Keeps a topic in SeaweedMQ from being both imported and published to, so that no chain of topics can carry records in a circle.
/// Whichever was set up first stays.
package struct ImportLoops {
    private let image: MetadataImage

    package init(_ image: MetadataImage) { self.image = image }

    /// Whether a link must leave out a topic of its source, because this cluster publishes to it.
    package func isPublished(_ name: String, inSourceOf link: String) -> Bool {
        guard let namespace = image.mirrors.link(link)?.settings.importedNamespace, importer(of: name)?.name != link else { return false }
        let destination = "\(namespace)/\(name)"
        func publishes(_ topic: TopicRecord) -> Bool { topic.configs[TopicConfigs.seaweedmqTopic.name] == destination }
        return image.topics[name].map(publishes) == true || image.topics.values.contains(where: publishes)
    }

    /// Rejects the settings of a topic if they publish it to a topic that a link imports.
    func problem(with configs: [String: String]) -> ConfigProblem? {
        guard let destination = configs[TopicConfigs.seaweedmqTopic.name], let target = NamespacedName(destination),
            let link = importer(of: target.name), link.settings.importedNamespace == target.namespace
        else { return nil }
        return ConfigProblem(
            "the link \(link.name) imports \(destination), so records would come back: publish to another topic, or delete the link")
    }

    private func importer(of name: String) -> MirrorLink? {
        image.topics[name].flatMap { image.mirrors[$0.id] }.flatMap { image.mirrors.link($0.link) }
    }
}

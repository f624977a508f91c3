import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol

/// Authorizes the SeaweedMQ topic in `seaweedmq.topic`. The nodes publish there on the client's behalf, so permissions on the Kafka topic
/// are not enough.
///
/// The client needs AlterConfigs on the cluster, or Write on the topic resource `/seaweedmq/NAMESPACE/NAME`. No Kafka topic can begin with
/// a slash, so a prefixed ACL for ordinary topics never covers a target by accident. Publishing exposes the records, so the client also
/// needs Read on the Kafka topic. It becomes the topic's `seaweedmq.owner`, and publishing stops if it loses these permissions.
struct PublishingTargets {
    private static let setting = TopicConfigs.seaweedmqTopic.name

    let access: Access

    /// - Parameters:
    ///   - configs: the settings that the request gives a topic.
    ///   - isNew: false if the topic is altered. It may then keep its target.
    /// - Returns: the error message for the client; nil if the settings are allowed.
    func denial(of configs: some Sequence<(name: String, value: String?)>, for topic: String, isNew: Bool) -> String? {
        for config in configs where config.name == Self.setting {
            // A malformed target is rejected later, like any other invalid setting.
            guard let value = config.value, let target = NamespacedName(setting: value) else { continue }
            if !isNew, let current = access.metadata.topics[topic]?.configs[Self.setting], target == NamespacedName(current) { continue }
            guard access.allows(.read, on: .topic, topic) else {
                return "Topic authorization failed: \(Self.setting) needs Read on topic \(topic)"
            }
            let resource = target.publishingResource
            if access.hasOnCluster(.alterConfigs) || access.allows(.write, on: .topic, resource) { continue }
            return
                "Topic authorization failed: this \(Self.setting) needs Write on the topic resource \(resource), or AlterConfigs on the cluster"
        }
        return nil
    }

    /// Names the client in a change of a topic. Setting the same target again makes it the owner, unless it could not have chosen that.
    func attributed(_ alteration: ConfigAlteration) -> ConfigAlteration {
        guard case .topic(let topic) = alteration.resource else { return alteration }
        var result = alteration
        result.client = access.asConfigOwner
        guard !alteration.replacesAll, let value = alteration.operations.first(where: { $0.name == Self.setting })?.value,
            let target = NamespacedName(setting: value)
        else { return result }
        let mayWrite = access.hasOnCluster(.alterConfigs) || access.shows(.topic, target.publishingResource, for: .write)
        result.takesOverPublishing = mayWrite && access.shows(.topic, topic, for: .read)
        return result
    }

    /// A new topic's settings, with the client as the owner. A restore, which needs Alter on the cluster, keeps the former owner.
    func attributed(_ configs: [ConfigUpdate]) -> [ConfigUpdate] {
        let name = TopicConfigs.seaweedmqOwner.name
        let others = configs.filter { $0.name != name }
        guard let value = configs.first(where: { $0.name == Self.setting })?.value, NamespacedName(setting: value) != nil else {
            return others
        }
        if others.count < configs.count, access.hasOnCluster(.alter) { return configs }
        return access.asConfigOwner.map { others + [ConfigUpdate(name: name, value: $0.description)] } ?? others
    }
}

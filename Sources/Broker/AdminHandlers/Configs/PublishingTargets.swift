import Authorization
import ClusterMetadata
import Gateway
import KafkaProtocol

/// Authorizes the SeaweedMQ topic in `seaweedmq.topic`. The nodes publish there on the client's behalf, so permissions on the Kafka topic
/// are not enough.
///
/// The client needs AlterConfigs on the cluster, or Write on the topic resource `/seaweedmq/NAMESPACE/NAME`. No Kafka topic can begin with
/// a slash, so a prefixed ACL for ordinary topics never covers a target by accident. Publishing exposes the records, so the client also
/// needs Read on the Kafka topic.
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
            let resource = "/seaweedmq/\(target.namespace)/\(target.name)"
            if access.hasOnCluster(.alterConfigs) || access.allows(.write, on: .topic, resource) { continue }
            return
                "Topic authorization failed: this \(Self.setting) needs Write on the topic resource \(resource), or AlterConfigs on the cluster"
        }
        return nil
    }
}

import Authorization
import ClusterMetadata
import Gateway
import KafkaProtocol

/// Checks changes to a share group's dead-letter settings. The nodes write to the topic on the client's behalf, so it needs Write there.
/// Dead letters expose the group's records, so it also needs Read on the group.
struct DeadLetterSettingCheck {
    let access: Access
    let localNode: LocalNode

    /// - Returns: nil if the change is allowed.
    func refusal(of alteration: ConfigAlteration, of group: String) -> (ErrorCode, String?)? {
        let (key, copy) = (ShareDeliveryConfigs.deadLetterTopic, ShareDeliveryConfigs.deadLetterCopyEnable)
        let current = access.metadata.groupConfigs[group] ?? [:]
        let changes = alteration.operations.filter {
            $0.verb != .delete && ($0.name == key.name || $0.name == copy.name) && $0.value != current[$0.name]
        }
        guard !changes.isEmpty else { return nil }
        let topic: String
        do throws(ConfigProblem) {
            topic = try key.definition.normalized(changes.last { $0.name == key.name }?.value ?? key.value(in: current))
        } catch {
            return (.invalidConfig, error.answer)
        }
        let enablesCopies = changes.contains { $0.name == copy.name && $0.value != "false" }
        if enablesCopies || !topic.isEmpty, !access.allows(.read, on: .group, group) {
            return (.groupAuthorizationFailed, "Group authorization failed: dead letters need Read on the group")
        }
        guard !topic.isEmpty else { return nil }
        guard access.allows(.write, on: .topic, topic) else {
            return (.topicAuthorizationFailed, "Topic authorization failed: dead letters need Write on topic \(topic)")
        }
        let prefixKey = ShareDeliveryConfigs.deadLetterPrefix
        let prefix = BrokerSettings(of: localNode.id, in: access.metadata, staticConfigs: localNode.staticConfigs)[prefixKey]
        guard !topic.hasPrefix(prefix) else { return nil }
        return (.invalidConfig, ConfigProblem(key.name, topic, allowed: "a name that starts with \(prefix) (\(prefixKey.name))").answer)
    }
}

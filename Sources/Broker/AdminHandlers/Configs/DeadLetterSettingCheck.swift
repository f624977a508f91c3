import Authorization
import ClusterMetadata
import Gateway
import KafkaProtocol

/// Checks changes to a share group's dead-letter settings. The nodes write to the topic on the client's behalf, so it needs Write there.
/// Dead letters expose the group's records, so it also needs Read on the group. The group's topics are checked at each write: see
/// `ConfigOwner`.
struct DeadLetterSettingCheck {
    private static let owner = ShareDeliveryConfigs.deadLetterOwner.name

    let access: Access
    let localNode: LocalNode

    /// Names the client in a change that ``refusal(of:of:)`` has allowed.
    func attributed(_ alteration: ConfigAlteration) -> ConfigAlteration {
        guard case .group(let group) = alteration.resource else { return alteration }
        var result = alteration
        result.client = access.asConfigOwner
        let current = access.metadata.groupConfigs[group] ?? [:]
        // A tool that sends back what it has read must not keep the owner for a new topic.
        let mayNameOwner = access.shows(.cluster, ResourceType.clusterName, for: .alter)
        result.operations.removeAll { $0.name == Self.owner && $0.verb != .delete && (!mayNameOwner || $0.value == current[Self.owner]) }
        // Setting the same topic again takes the dead letters over, unless the client could not have chosen it.
        let topic = ShareDeliveryConfigs.deadLetterTopic
        if !alteration.replacesAll, !alteration.operations.contains(where: { $0.name == Self.owner }),
            alteration.operations.contains(where: { $0.name == topic.name && $0.verb == .set }),
            access.shows(.group, group, for: .read), access.shows(.topic, topic.value(in: current), for: .write)
        {
            result.operations.append(ConfigOperation(name: Self.owner, verb: .delete, value: nil))
        }
        return result
    }

    /// - Returns: nil if the change is allowed.
    func refusal(of alteration: ConfigAlteration, of group: String) -> (ErrorCode, String?)? {
        let key = ShareDeliveryConfigs.deadLetterTopic
        let copy = ShareDeliveryConfigs.deadLetterCopyEnable
        let current = access.metadata.groupConfigs[group] ?? [:]
        // A restore names the former owner. A user with Alter on the cluster could grant itself that owner's permissions.
        let namesOwner = alteration.operations.contains { $0.name == Self.owner && $0.verb != .delete && $0.value != current[Self.owner] }
        if namesOwner, !access.allowsOnCluster(.alter) {
            return (.clusterAuthorizationFailed, "Cluster authorization failed: setting \(Self.owner) needs Alter on the cluster")
        }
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

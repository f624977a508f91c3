import Authorization
import ClusterMetadata
import DisplayText
import Environment
import Gateway
import Node
import Storage

/// Finds the topics that may not be published, because their `seaweedmq.owner` lacks a permission. Confined to one core.
struct PublishingPermissions {
    private let context: CoreContext
    private var denied: Set<String> = []
    private var checkedVersion: UInt64?

    init(context: CoreContext) { self.context = context }

    /// Whether the ACLs have changed since the last check. Services get no ``MetadataDelta`` for that.
    var isOutdated: Bool { context.gateway.accessControl.isEnabled && context.gateway.metadata.aclsVersion != checkedVersion }

    func allows(_ partition: Partition) -> Bool { denied.isEmpty || !denied.contains(partition.settings.topicName) }

    /// Checks the topics against the newest ACLs, and reports the first denial among those that this core leads.
    mutating func check(_ partitions: [Partition]) {
        guard context.gateway.accessControl.isEnabled else { return }
        checkedVersion = context.gateway.metadata.aclsVersion
        let problems = Set(partitions.map(\.settings.topicName)).sorted().compactMap { topic in problem(of: topic).map { (topic, $0) } }
        denied = Set(problems.map(\.0))
        let led = Set(partitions.filter(\.publishing.isActive).map(\.settings.topicName))
        context.problems.set("denied publishing on core \(context.index)", problems.first { led.contains($0.0) }?.1)
    }

    /// Checks one topic against the newest ACLs; nil if it may be published.
    func problem(of topic: String) -> NodeProblem? {
        guard let configs = context.gateway.metadata.topics[topic]?.configs else { return nil }
        let owner = ConfigOwner(setting: TopicConfigs.seaweedmqOwner.value(in: configs))
        guard let target = NamespacedName(TopicConfigs.seaweedmqTopic.value(in: configs)),
            let missing = context.gateway.accessControl.missingPermission(of: owner, toPublish: topic, to: target)
        else { return nil }
        let command = ShownName(topic).command(
            "martlet topics alter", options: "--config seaweedmq.topic=\(target.namespace)/\(target.name)")
        return NodeProblem(
            .publishingStalled, "topic \(topic) is not published to SeaweedMQ: \(owner), who configured that, lacks \(missing)",
            remedy: "grant that permission, or run `\(command)` as a user who has it")
    }
}

extension AccessControl {
    /// The permission that the owner of a published topic lacks; nil if it has all.
    fileprivate func missingPermission(of owner: ConfigOwner, toPublish topic: String, to target: NamespacedName) -> String? {
        guard allows(owner, .read, onTopic: topic) else { return "Read on topic \(topic)" }
        if hasOnCluster(owner, .alterConfigs) { return nil }
        return allows(owner, .write, onTopic: target.publishingResource) ? nil : "Write on the topic resource \(target.publishingResource)"
    }
}

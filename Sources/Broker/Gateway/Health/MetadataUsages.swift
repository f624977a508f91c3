import Authentication
import Authorization
import ClusterMetadata
import Environment
import KafkaProtocol
import Quotas

extension MetadataImage {
    /// How much of each limit on the metadata is in use.
    func limitUsages(_ limits: MetadataLimits, at now: WallTime) -> [LimitUsage] {
        func limit(_ name: String, _ what: String, unit: String? = nil, remedy: String) -> StoredLimit {
            StoredLimit(name, counts: unit ?? what, effect: "rejects new \(what)", remedy: remedy)
        }
        let cluster = "the cluster"
        let partitions = limits.partitionLimit
        // Expired tokens make room for new ones.
        let valid = tokens.unordered.filter { $0.expires >= now }
        let ofOneUser = Dictionary(valid.lazy.map { ($0.requester, 1) }, uniquingKeysWith: +).values.max() ?? 0
        return [
            limit("partitions", "partitions", remedy: "delete unused topics, or \(partitions.remedy)")
                .usage(partitionCount, of: partitions.count, in: cluster),
            limit("acls", "ACLs", remedy: "delete unused ACLs, or replace them with prefixed ones")
                .usage(acls.count, of: Self.aclsMax, in: cluster),
            limit("users", "users", remedy: "delete unused users").usage(users.count, of: Self.usersMax, in: cluster),
            limit("quotas", "quota entities", remedy: "delete unused quotas, or replace them with a default")
                .usage(quotas.count, of: Self.quotasMax, in: cluster),
            limit("delegation_tokens", "delegation tokens", remedy: "expire unused tokens")
                .usage(largestUser: ofOneUser, total: valid.count, of: Self.tokensMax, in: cluster),
            limit(
                "group_settings", "group settings", unit: "bytes of group settings",
                remedy: "delete the settings of unused groups, which outlive their groups"
            ).usage(groupConfigBytes, of: limits.allGroupConfigBytesMax, in: cluster),
            limit(
                "topic_settings", "large topic settings", unit: "bytes of large topic settings",
                remedy: "shorten the settings of topics, or raise `limits.metadata.large-topic-config-bytes-max`"
            ).usage(topics.largeConfigBytes, of: limits.largeTopicConfigBytesMax, in: cluster),
        ]
    }
}

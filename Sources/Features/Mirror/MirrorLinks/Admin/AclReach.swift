import Authorization
import ClusterMetadata
import Environment
import HashTreeCollections
import KafkaProtocol
import PeerCalls

/// Finds the ACLs of a source whose copies would apply to more than the link's topics and groups.
struct AclReach {
    /// The link's own user needs these on the source, as do most clients. They give no records, and change nothing.
    private static let harmless: Set<AccessOperation> = [.describe, .describeConfigs, .idempotentWrite]

    let link: MirrorLink
    let image: MetadataImage

    func findings(for source: SourceAcls) -> [MirrorFinding] {
        guard link.settings.copiesAcls, case .listed(let listed) = source else { return [] }
        let topics = LinkFilter(topicsOf: link)
        let groups = LinkFilter(groupsOf: link)
        let ownTopics = image.topics.values.filter { image.mirrors[$0.id]?.link != link.name && !TopicName.isInternal($0.name) }.map(\.name)
        func isConfined(_ resource: ResourcePattern) -> Bool {
            switch resource.type {
            case .topic: Self.includes(topics, resource) && !ownTopics.contains(where: resource.covers)
            case .group: Self.includes(groups, resource)
            // A link does not select transactional ids, and the topics' producers need theirs.
            case .transactionalID: !resource.isEverything
            case .cluster, .delegationToken, .user: false
            }
        }
        let wider = SourceAcls.parse(listed).valid.filter { rule in
            !image.acls.contains(rule) && !(rule.permission == .allow && Self.harmless.contains(rule.operation))
                && !isConfined(rule.resource)
        }
        guard !wider.isEmpty else { return [] }
        let text = "these ACLs of the source apply to more than the link's topics and groups: "
        let remedy = "To copy them too, add --acls. To copy none, add --no-acls"
        return [MirrorFinding(.aclsBeyondLink, text + Phrase.list(wider.sorted().map(\.description), shown: 10), remedy: remedy)]
    }

    private static func includes(_ filter: LinkFilter, _ resource: ResourcePattern) -> Bool {
        guard resource.isPrefix || resource.isEverything else { return filter.includes(resource.name.text) }
        // An expression that matches this ending too is taken to match any.
        return filter.includes((resource.isPrefix ? resource.name.text : "") + "-aZ.9_")
    }
}

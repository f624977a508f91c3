import Authorization
import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls
import Quotas

/// Decides how a link's copies of ACLs and quotas change. It never touches an entry that the link has not created.
struct AccessPlan: Sendable {
    let link: String

    /// The ACL with which `martlet mirror fence` stops the writes to a topic of the source.
    static func fence(of topic: String) -> AccessRule {
        AccessRule(.deny, .write, on: ResourcePattern(.topic, topic), to: AccessRule.everybody.text)
    }

    /// Whether the ACL is about one topic, which this link or an earlier one has promoted.
    private static func namesMovedTopic(_ rule: AccessRule, in image: MetadataImage) -> Bool {
        guard rule.resource.type == .topic, !rule.resource.isPrefix, let topic = image.topics[rule.resource.name.text] else { return false }
        return image.mirrors[topic.id]?.phase.acceptsWrites == true
    }

    /// - Returns: why some are not copied.
    func decide(acls wanted: [RequestedAcl], in image: MetadataImage) -> MetadataDecision<[String]> {
        guard image.mirrors.link(link) != nil else { return MetadataDecision([], []) }
        // In an image without ACLs, every valid one counts as added.
        let parsed = MetadataImage().createRules(wanted)
        var valid = Set<AccessRule>()
        var reasons = parsed.value.compactMap { $0?.message }
        for case .addRules(let rules) in parsed.commands { valid.formUnion(rules) }
        // The source's operator fences a topic that has moved, or deletes its ACLs. Neither may stop its clients here.
        let fences = valid.filter { Self.namesMovedTopic($0, in: image) && $0 == Self.fence(of: $0.resource.name.text) }
        let added = valid.subtracting(fences).filter { !image.acls.contains($0) }.sorted()
        let removed = Set(image.mirrors.ledger(of: link).acls).subtracting(valid).filter { !Self.namesMovedTopic($0, in: image) }.sorted()
        var commands: [MetadataCommand] = []
        if image.acls.count + added.count > MetadataImage.aclsMax {
            reasons.append("the limit of \(MetadataImage.aclsMax) ACLs is reached")
        } else if !added.isEmpty {
            commands += [.mirror(.own(link: link, acls: added, quotas: [], isOwned: true)), .addRules(added)]
        }
        if !removed.isEmpty { commands += [.removeRules(removed), .mirror(.own(link: link, acls: removed, quotas: [], isOwned: false))] }
        return MetadataDecision(commands, reasons)
    }

    /// - Returns: why some are not copied.
    func decide(quotas wanted: [QuotaEntity: [String: Double]], in image: MetadataImage) -> MetadataDecision<[String]> {
        guard image.mirrors.link(link) != nil else { return MetadataDecision([], []) }
        let owned = Set(image.mirrors.ledger(of: link).quotas)
        var changes: [QuotaChange] = []
        var reasons: [String] = []
        for entity in owned.union(wanted.keys).sorted() {
            let current = Dictionary(uniqueKeysWithValues: image.quotas[entity].map { ($0.key.rawValue, $0.value) })
            guard current != wanted[entity] ?? [:] else { continue }
            guard current.isEmpty || owned.contains(entity) else {
                reasons.append("\(entity) has other quotas here")
                continue
            }
            let names = Set(current.keys).union((wanted[entity] ?? [:]).keys)
            changes.append(QuotaChange(entity, Dictionary(uniqueKeysWithValues: names.map { ($0, wanted[entity]?[$0]) })))
        }
        let decision = image.alterQuotas(changes, validateOnly: false)
        let added = zip(changes, decision.value).filter { $1 == nil && !owned.contains($0.entity) }.map(\.0.entity)
        let removed = owned.subtracting(wanted.keys).sorted()
        var commands = decision.commands
        if !added.isEmpty { commands.insert(.mirror(.own(link: link, acls: [], quotas: added, isOwned: true)), at: 0) }
        if !removed.isEmpty { commands.append(.mirror(.own(link: link, acls: [], quotas: removed, isOwned: false))) }
        return MetadataDecision(commands, reasons + decision.value.compactMap { $0?.message })
    }
}

/// On the controller, copies ACLs and quotas, and lists the SCRAM users that cannot be copied. It ends with the link's promotion.
final class AccessFollower {
    private typealias Done = ([MirrorFinding]) -> Void

    private(set) var findings: [MirrorFinding] = []
    private let source: LinkSource

    init(_ source: LinkSource) { self.source = source }

    private var context: LinkContext { source.context }

    func round(done: @escaping (Duration) -> Void) {
        let parts = Collector<[MirrorFinding]>(count: 3) { [self] in
            findings = $0.flatMap { $0 }
            done(context.limits.accessInterval)
        }
        guard context.isController, let link = source.link, link.addsTopics else {
            findings = []
            return done(context.limits.accessInterval)
        }
        // This verifies that the address still leads to the link's source.
        source.client.metadata(topics: []) { [self] result in
            guard case .success = result else { return done(context.limits.topicInterval) }
            if link.settings.copiesAcls { copyAcls { parts.set(0, $0) } } else { parts.set(0, []) }
            if link.settings.copiesQuotas { copyQuotas { parts.set(1, $0) } } else { parts.set(1, []) }
            findMissingUsers { parts.set(2, $0) }
        }
    }

    static var allAcls: DescribeAclsRequest {
        .with {
            // 1 stands for any.
            $0.resourceTypeFilter = 1
            $0.patternTypeFilter = 1
            $0.operation = 1
            $0.permissionType = 1
            $0.resourceNameFilter = nil
            $0.principalFilter = nil
            $0.hostFilter = nil
        }
    }

    private func copyAcls(done: @escaping Done) {
        let request = Self.allAcls
        let text = "this cluster does not enforce the copied ACLs"
        let unenforced = MirrorFinding(.aclsNotEnforced, text, remedy: "Enable the authorizer on all nodes")
        let notes = context.node.authorization(in: context.image) == nil ? [unenforced] : []
        copy("ACLs", .aclsNotCopied, request, \.errorCode, needs: "Describe", done: { done($0 + notes) }) { plan, response, image in
            let acls = response.resources.flatMap { resource in
                resource.acls.map {
                    RequestedAcl(
                        resourceType: resource.resourceType, resourceName: resource.resourceName, patternType: resource.patternType,
                        principal: $0.principal, host: $0.host, operation: $0.operation, permission: $0.permissionType)
                }
            }
            return plan.decide(acls: acls, in: image)
        }
    }

    private func copyQuotas(done: @escaping Done) {
        let request = DescribeClientQuotasRequest()
        copy("quotas", .quotasNotCopied, request, \.errorCode, needs: "DescribeConfigs", done: done) { plan, response, image in
            var quotas = [QuotaEntity: [String: Double]]()
            var unknown: [String] = []
            for entry in response.entries ?? [] where !entry.entity.isEmpty {
                var entity = QuotaEntity()
                for part in entry.entity {
                    guard let type = QuotaEntity.PartType(rawValue: part.entityType) else { continue }
                    entity[type] = type == .address ? QuotaEntity.Part(part.entityName).asAddress : QuotaEntity.Part(part.entityName)
                }
                if entity.parts.count == entry.entity.count {
                    quotas[entity] = Dictionary(entry.values.map { ($0.key, $0.value) }) { $1 }
                } else {
                    unknown.append("an entity of type \(entry.entity.map(\.entityType).joined(separator: " and ")) is not supported")
                }
            }
            let decision = plan.decide(quotas: quotas, in: image)
            return MetadataDecision(decision.commands, decision.value + unknown)
        }
    }

    private func copy<Message: RequestMessage>(
        _ subject: String, _ finding: FindingCode, _ request: Message, _ code: KeyPath<Message.Response, ErrorCode>,
        needs operation: String, done: @escaping Done,
        decide: @escaping @Sendable (AccessPlan, Message.Response, MetadataImage) -> MetadataDecision<[String]>
    ) {
        func report(_ severity: MirrorFinding.Severity, _ reason: String, remedy: String = "") {
            done([MirrorFinding(finding, "\(subject) are not copied: \(reason)", remedy: remedy, as: severity)])
        }
        source.client.sendToAny(request) { [context, plan = AccessPlan(link: source.name)] result in
            switch result {
            case .failure(let failure): report(.warning, "\(failure)")
            case .success(let response) where response[keyPath: code] == .securityDisabled: report(.note, "the source has no authorizer")
            case .success(let response) where !response[keyPath: code].isNone:
                let remedy = "On the source, allow the link's user \(operation) on the cluster"
                report(.blocker, "the source responds with \(response[keyPath: code])", remedy: remedy)
            case .success(let response):
                context.decide({ decide(plan, response, $0) }) { result in
                    switch result {
                    case .failure(let error): report(.warning, error.message)
                    case .success([]): done([])
                    case .success(let reasons): report(.warning, "\(reasons.count) of them, because \(Phrase.list(reasons, shown: 3))")
                    }
                }
            }
        }
    }

    private func findMissingUsers(done: @escaping Done) {
        source.client.sendToAny(DescribeUserScramCredentialsRequest.with { $0.users = nil }) { [context] result in
            // Without the same ACL, ListGroups silently omits the groups that the user may not describe.
            if case .success(let response) = result, response.errorCode == .clusterAuthorizationFailed {
                let text = "the source hides its SCRAM users from the link, and may hide groups, whose offsets are then not copied"
                let remedy = "On the source, allow the link's user Describe on the cluster and on the groups"
                return done([MirrorFinding(.clusterDenied, text, remedy: remedy)])
            }
            guard case .success(let response) = result, response.errorCode.isNone else {
                let text = "the source does not list its SCRAM users to the link"
                return done([MirrorFinding(.usersUnknown, text, remedy: "Check that the applications' users exist here")])
            }
            let users = context.image.users
            let missing = response.results.filter { $0.errorCode.isNone && users[$0.user] == nil }.map(\.user).sorted()
            let text = "Kafka does not export passwords, and these SCRAM users do not exist here: \(Phrase.list(missing, shown: 100))"
            done(missing.isEmpty ? [] : [MirrorFinding(.usersMissing, text, remedy: "Create them with `martlet users`")])
        }
    }
}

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
    static let limitReached = "the limit of \(MetadataImage.aclsMax) ACLs is reached"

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
        let (valid, unsupported) = SourceAcls.parse(wanted)
        var reasons = unsupported
        // The source's operator fences a topic that has moved, or deletes its ACLs. Neither may stop its clients here.
        let fences = valid.filter { Self.namesMovedTopic($0, in: image) && $0 == Self.fence(of: $0.resource.name.text) }
        let added = valid.subtracting(fences).filter { !image.acls.contains($0) }.sorted()
        let removed = Set(image.mirrors.ledger(of: link).acls).subtracting(valid).filter { !Self.namesMovedTopic($0, in: image) }.sorted()
        var commands: [MetadataCommand] = []
        if image.acls.count + added.count > MetadataImage.aclsMax {
            reasons.append(Self.limitReached)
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

/// On the controller, copies ACLs and quotas, and lists the SCRAM users that cannot be copied. It also checks what the link
/// exposes. It ends with the link's promotion.
final class AccessFollower {
    private typealias Done = ([MirrorFinding]) -> Void

    /// Ends the copy of ACLs or of quotas.
    private struct Report {
        let subject: String
        let code: FindingCode
        let done: Done

        func omit(_ severity: MirrorFinding.Severity, _ reason: String, remedy: String = "") {
            done([MirrorFinding(code, "\(subject) are not copied: \(reason)", remedy: remedy, as: severity)])
        }

        func deny(_ error: ErrorCode, remedy: String) { omit(.blocker, "the source responds with \(error)", remedy: remedy) }

        /// - Parameter result: why some are not copied.
        func end(_ result: Result<[String], MirrorReply>) {
            switch result {
            case .failure(let error): omit(.warning, error.message)
            case .success([]): done([])
            case .success(let reasons): omit(.warning, "\(reasons.count) of them, because \(Phrase.list(reasons, shown: 3))")
            }
        }
    }

    /// Whether the last round has failed to bring this cluster's copies of the ACLs up to date.
    private(set) var lacksAcls = true
    private var omissions: [MirrorFinding] = []
    private var lastExposure: MirrorFinding?
    private let source: LinkSource

    init(_ source: LinkSource) { self.source = source }

    private var context: LinkContext { source.context }

    var findings: [MirrorFinding] { exposure + omissions }

    /// A consent ends it before the next round.
    var exposure: [MirrorFinding] { lastExposure.map { context.openAccessLinks.contains(source.name) ? [] : [$0] } ?? [] }

    func round(done: @escaping (Duration) -> Void) {
        let parts = Collector<[MirrorFinding]>(count: 3) { [self] in
            omissions = $0.flatMap { $0 }
            done(context.limits.accessInterval)
        }
        lacksAcls = source.link?.addsTopics != false
        guard context.isController, let link = source.link, link.addsTopics else {
            omissions = []
            lastExposure = nil
            return done(context.limits.accessInterval)
        }
        // This verifies that the address still leads to the link's source.
        source.client.metadata(topics: []) { [self] result in
            guard case .success = result else { return done(context.limits.topicInterval) }
            if link.settings.importedNamespace == nil { followAcls(of: link) { parts.set(0, $0) } } else { parts.set(0, []) }
            if link.settings.copiesQuotas { copyQuotas { parts.set(1, $0) } } else { parts.set(1, []) }
            findMissingUsers { parts.set(2, $0) }
        }
    }

    private func followAcls(of link: MirrorLink, done: @escaping Done) {
        SourceAcls.read(from: source.client) { [self] result in
            if case .success(let acls) = result {
                lastExposure = context.exposure(
                    of: link, topics: source.topics.filter(\.state.phase.followsSource).map(\.name), source: acls)
            }
            guard link.settings.copiesAcls else { return done([]) }
            let report = Report(subject: "ACLs", code: .aclsNotCopied, done: done)
            switch result {
            case .failure(let failure): report.omit(.warning, "\(failure)")
            case .success(.noAuthorizer):
                lacksAcls = false
                done([])
            case .success(.hidden(let code)):
                report.deny(code, remedy: "On the source, allow the link's user Describe on the cluster. Or give the link --no-acls")
            case .success(.listed(let acls)):
                let plan = AccessPlan(link: source.name)
                context.decide({ plan.decide(acls: acls, in: $0) }) { [self] result in
                    if case .success(let reasons) = result { lacksAcls = reasons.contains(AccessPlan.limitReached) }
                    report.end(result)
                }
            }
        }
    }

    private func copyQuotas(done: @escaping Done) {
        let report = Report(subject: "quotas", code: .quotasNotCopied, done: done)
        source.client.sendToAny(DescribeClientQuotasRequest()) { [self] result in
            switch result {
            case .failure(let failure): report.omit(.warning, "\(failure)")
            case .success(let response) where response.errorCode == .securityDisabled: report.omit(.note, "the source has no authorizer")
            case .success(let response) where !response.errorCode.isNone:
                report.deny(response.errorCode, remedy: "On the source, allow the link's user DescribeConfigs on the cluster")
            case .success(let response):
                let (quotas, unknown) = Self.quotas(in: response)
                let plan = AccessPlan(link: source.name)
                context.decide { image -> MetadataDecision<[String]> in
                    let decision = plan.decide(quotas: quotas, in: image)
                    return MetadataDecision(decision.commands, decision.value + unknown)
                } done: {
                    report.end($0)
                }
            }
        }
    }

    private static func quotas(in response: DescribeClientQuotasResponse) -> ([QuotaEntity: [String: Double]], unknown: [String]) {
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
        return (quotas, unknown)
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

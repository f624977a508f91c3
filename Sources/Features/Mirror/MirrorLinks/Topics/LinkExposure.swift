import Authorization
import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaProtocol
import Mirror
import PeerCalls

/// Decides whether a link opens its source's topics to clients that the source denies. The link reads and writes there as its own user,
/// so only this cluster can keep such clients out.
struct LinkExposure {
    /// A principal that no ACL names.
    private static let stranger = Name("User:")

    let settings: LinkSettings
    /// This cluster's settings; nil if it does not enforce ACLs.
    let authorization: Authorizer.Settings?
    let acls: AccessRules
    /// Whether a listener here serves clients without credentials.
    let admitsAnonymous: Bool

    /// Nil if the topics are as protected here as on the source.
    /// - Parameter consents: the links in `mirror.open.access.links`.
    func finding(link: String, topics: [String], source: SourceAcls, consents: [String]) -> MirrorFinding? {
        guard !consents.contains(link), let (cause, remedy) = cause(topics: topics, source: source) else { return nil }
        return MirrorFinding(
            .accessOpened, "clients that the source denies can use its topics through this cluster: \(cause)",
            remedy: "\(remedy). To accept that instead, run `\(Self.consent(to: link, besides: consents))`")
    }

    /// The command that consents.
    static func consent(to link: String, besides others: [String]) -> String {
        "martlet cluster configure \(BrokerConfigs.mirrorOpenAccessLinks.name)=\((others + [link]).joined(separator: ","))"
    }

    private func cause(topics: [String], source: SourceAcls) -> (cause: String, remedy: String)? {
        if case .noAuthorizer = source {
            guard settings.security.hasCredentials, admitsAnonymous else { return nil }
            let anonymous = rights(of: NodeSecurity.anonymous, under: authorization, by: acls)
            guard anonymous.areAll || !opened(topics, to: anonymous, beyond: nil).isEmpty else { return nil }
            return ("the link authenticates there, and clients here need not", "Require authentication on all listeners here")
        }
        guard let authorization else { return ("the source has an authorizer, and this cluster enforces no ACLs", "Enable ACLs here") }
        guard case .listed(let listed) = source else {
            return ("the source hides its ACLs from the link", "On the source, allow the link's user Describe on the cluster")
        }
        let wanted = SourceAcls.parse(listed).valid
        let missing = wanted.filter { !acls.contains($0) }
        if !settings.copiesAcls, Self.concern(missing, topics) {
            return ("the source has ACLs for them that this cluster lacks", "Give the link --acls")
        }
        var here = acls
        var there = AccessRules()
        for rule in missing where settings.copiesAcls { here.insert(rule) }
        for rule in wanted { there.insert(rule) }
        // Kafka does not report `allow.everyone.if.no.acl.found`, so the source counts as denying by default.
        var remote = Authorizer(Authorizer.Settings())
        var local = Authorizer(authorization)
        func gained(_ topics: [String], by principal: Name, at address: String) -> [String] {
            opened(
                topics, to: local.rights(of: principal, at: address, by: here, version: 0),
                beyond: remote.rights(of: principal, at: address, by: there, version: 0))
        }
        if case let open = gained(topics, by: Self.stranger, at: ""), !open.isEmpty {
            return (
                "every user here may use \(Phrase.list(open)), which no ACL of the source allows",
                "Remove the ACLs for all users here, and `allow.everyone.if.no.acl.found`"
            )
        }
        for rule in acls.inOrder where rule.permission == .allow && rule.resource.type == .topic {
            guard !authorization.superUsers.contains(rule.principal) else { continue }
            // The first address of a range stands for all of it.
            let address = rule.host.text == "*" ? "" : String(rule.host.text.prefix { $0 != "/" })
            let principal = rule.principal == AccessRule.everybody ? Self.stranger : rule.principal
            let open = gained(topics.filter(rule.resource.covers), by: principal, at: address)
            guard !open.isEmpty else { continue }
            return (
                "\(rule.principal.text) may use \(Phrase.list(open)) here, which no ACL of the source allows",
                "Allow that on the source too, or narrow this ACL here: \(rule)"
            )
        }
        return nil
    }

    private func rights(of principal: Name, under settings: Authorizer.Settings?, by acls: AccessRules) -> Rights {
        guard var authorizer = settings.map(Authorizer.init) else { return .all }
        return authorizer.rights(of: principal, at: "", by: acls, version: 0)
    }

    private func opened(_ topics: [String], to here: Rights, beyond there: Rights?) -> [String] {
        let operations: [AccessOperation] = settings.forwardsWrites ? [.read, .write] : [.read]
        return topics.filter { topic in
            operations.contains { here.allow($0, on: .topic, topic) && there?.allow($0, on: .topic, topic) != true }
        }
    }

    private static func concern(_ rules: Set<AccessRule>, _ topics: [String]) -> Bool {
        let names = Set(topics)
        return Set(rules.map(\.resource)).contains { resource in
            guard resource.type == .topic else { return false }
            return resource.isPrefix || resource.isEverything ? topics.contains(where: resource.covers) : names.contains(resource.name.text)
        }
    }
}

extension LinkContext {
    /// What the link opens to clients that its source denies, unless the operator has consented.
    func exposure(of link: MirrorLink, topics: [String], source: SourceAcls) -> MirrorFinding? {
        var acls = image.acls
        // The link's own copies follow the source.
        for rule in image.mirrors.ledger(of: link.name).acls where link.settings.copiesAcls { acls.remove(rule) }
        let exposure = LinkExposure(
            settings: link.settings, authorization: node.authorization(in: image).flatMap { $0.isTrial ? nil : $0 }, acls: acls,
            admitsAnonymous: (node.security?.listeners ?? []).contains { !$0.protection.authenticates })
        return exposure.finding(link: link.name, topics: topics, source: source, consents: openAccessLinks)
    }

    /// - Parameter done: gets a blocker if the link would open these topics, or if the source cannot tell.
    func checkExposure(of link: MirrorLink, topics: [String], through client: SourceClient, done: @escaping (MirrorFinding?) -> Void) {
        guard !topics.isEmpty, !openAccessLinks.contains(link.name) else { return done(nil) }
        SourceAcls.read(from: client) { [self] result in
            switch result {
            case .failure(let failure): done(SourceAcls.unreadable(failure))
            case .success(let acls):
                var finding = exposure(of: link, topics: topics, source: acls)
                finding?.severity = .blocker
                done(finding)
            }
        }
    }

    var openAccessLinks: [String] { gateway.cluster.settings[BrokerConfigs.mirrorOpenAccessLinks] }
}

extension SourceSecurity {
    /// Whether the link has a SASL login or a client certificate.
    fileprivate var hasCredentials: Bool {
        settings["security.protocol"]?.hasPrefix("SASL_") == true
            || ["ssl.keystore.content", "ssl.keystore.key", "ssl.key.content"].contains { settings[$0] != nil }
    }
}

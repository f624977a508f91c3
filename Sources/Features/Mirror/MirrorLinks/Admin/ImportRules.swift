import ClusterMetadata
import Environment
import KafkaProtocol
import PeerCalls

/// Rejects what a link from SeaweedMQ cannot do. It only reads the files there.
enum ImportRules {
    static func check(_ operation: MirrorOperation, in image: MetadataImage) throws(MirrorReply) {
        func imports(_ link: String) -> Bool { image.mirrors.link(link)?.settings.importedNamespace != nil }
        switch operation {
        case .create(_, let settings, _):
            guard let namespace = settings.importedNamespace else { return }
            try reject(
                settings.bootstrap.count > 1 || NamespacedName("\(namespace)/topic") == nil,
                "has one address, seaweedmq://NAMESPACE, with letters, digits, '.', '_' and '-' in the namespace")
            try checkOptions(settings.security, forwards: settings.forwardsWrites, copies: settings.copiesAcls || settings.copiesQuotas)
        case .update(let link, let changes) where imports(link):
            let hosts = image.mirrors.link(link)?.settings.bootstrap.map(\.host)
            try reject(changes.bootstrap.map { $0.map(\.host) != hosts } ?? false, "cannot change its source")
            try checkOptions(
                changes.security, forwards: changes.forwardsWrites == true,
                copies: changes.copiesAcls == true || changes.copiesQuotas == true)
        case .revert(let link, _, _) where imports(link), .reverse(let link, _, _, _, _) where imports(link),
            .fenceSource(let link, _, _) where imports(link):
            try reject(true, "changes nothing there: stop its publishers yourself, or publish topics with seaweedmq.topic")
        case .update(_, let changes): try rejectImports(among: changes.bootstrap ?? [])
        case .reverse(_, _, let bootstrap, _, _): try rejectImports(among: bootstrap)
        case .yield(_, _, let settings, _, _): try rejectImports(among: settings.bootstrap)
        default: return
        }
    }

    /// Gives a new link the newest format that all nodes have, and an existing one its own.
    static func withFormat(_ operation: MirrorOperation, in image: MetadataImage) -> MirrorOperation {
        func imported(by link: String) -> SourceAddress? {
            image.mirrors.link(link)?.settings.bootstrap.first { $0.importedNamespace != nil }
        }
        switch operation {
        case .create(let link, var settings, let isDryRun) where settings.importedNamespace != nil:
            settings.bootstrap[0].importFormat = imported(by: link)?.importFormat ?? .gateway
            return .create(link: link, settings: settings, isDryRun: isDryRun)
        case .update(let link, var changes) where imported(by: link) != nil:
            changes.bootstrap = nil
            return .update(link: link, changes: changes)
        default: return operation
        }
    }

    private static func rejectImports(among addresses: [SourceAddress]) throws(MirrorReply) {
        try reject(addresses.contains { $0.importedNamespace != nil }, "must be a new one: run `martlet mirror create`")
    }

    private static func checkOptions(_ security: SourceSecurity?, forwards: Bool, copies: Bool) throws(MirrorReply) {
        try reject(security?.settings.isEmpty == false, "uses the nodes' seaweedmq settings, and takes no credentials")
        try reject(forwards, "is read-only, and cannot forward writes")
        try reject(copies, "has no ACLs or quotas to copy")
    }

    private static func reject(_ condition: Bool, _ rule: String) throws(MirrorReply) {
        if condition { throw MirrorReply(.invalidRequest, "a link from SeaweedMQ \(rule)") }
    }
}

package import Environment
package import ClusterMetadata
package import Gateway
import Mirror
package import Node
package import PeerCalls
import Replication

/// Links to other clusters. It needs ``MirrorFeature``, which copies their records.
package struct LinkFeature: NodeFeature {
    package static let limitKeys = LinkLimits.keys
    package static let adminRoutes = [
        AdminRoute {
            ManageLinksHandler(
                runtime: $0.runtime, cluster: $0.cluster, liveCluster: $0.shared.liveCluster, peerClient: $0.shared.peerClient,
                accessControl: $0.accessControl, limits: $0.shared.localNode.limits.links)
        }
    ]

    package init(_ localNode: LocalNode) {}

    package func makeSharedPart(_: LocalNode, metadata: MetadataCell, refusals: Refusals) -> (any SharedPart)? { LinkedTopicRules() }

    package func makeGroupAdmission(of core: GatewayCore) -> (any GroupAdmission)? { GroupGate(core) }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [context.isHome ? LinkStarter(context) : nil] }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(MirrorAdminCall.self) { call, _, respond in
            let refusal = MirrorReply(.unsupportedVersion, "the controller cannot connect to other clusters")
            cores.home.post { if let links = $0.startLinks() { links.perform(call, respond: respond) } else { respond(refusal) } }
        }
        table.add(GroupArrivalCall.self) { call, _, respond in
            cores.home.post { if let links = $0.startLinks() { links.admit(call, respond: respond) } else { respond(false) } }
        }
        table.add(LinkGroupsCall.self) { call, _, respond in
            cores.home.post { if let links = $0.startLinks() { links.describe(call, respond: respond) } else { respond(LinkGroups()) } }
        }
        table.add(LowerOffsetsCall.self) { call, _, respond in
            cores.home.post {
                if let links = $0.startLinks() { links.lowerOffsets(call, respond: respond) } else { respond(LoweredOffsets()) }
            }
        }
        table.add(AdoptTransactionsCall.self) { call, _, respond in
            cores.home.post { MirroredTransactionStore.adopt(call, on: $0.gateway, done: respond) }
        }
        table.add(PartitionProgressCall.self) { call, _, respond in
            cores.gather { core, deliver in
                guard let mirrors = core.mirrors else { return deliver([]) }
                let reports = call.groups.map(mirrors.reports(of:)) ?? mirrors.reports
                deliver(reports.filter { $0.link == call.link }.map(PartitionProgress.init))
            } done: { (progress: [[PartitionProgress]]) in
                respond(progress.flatMap { $0 })
            }
        }
    }
}

private struct LinkedTopicRules: SharedPart {
    func restrict(_ policy: inout TopicPolicies.Policy, of topic: TopicRecord, in image: MetadataImage) {
        guard let state = image.mirrors[topic.id] else { return }
        let phase = state.phase
        if image.mirrors.hasLinks, phase.followsSource { policy.forwardsWrites = true }
        // A mirror follows the log start of its source. It passes on only Kafka Streams' purges, because this cluster's ACLs must not
        // decide about the source's other records.
        let isWritable = phase.followsSource && image.mirrors.link(state.link)?.settings.forwardsWrites == true
        let forwards = isWritable && SourceCatalog.isPurged(topic.name)
        if !phase.acceptsWrites, !forwards { policy.allowsDeleteRecords = false }
    }

    /// A client that arrives before a link has found its topic must not take the topic's name.
    func reservedTopics(among names: [String], in image: MetadataImage) -> [String] {
        image.mirrors.links.filter(\.addsTopics).flatMap { LinkFilter(topicsOf: $0).select(names) }
    }
}

/// Creates the ``LinkHost`` when the node first needs it. Runs on the home core.
private final class LinkStarter: FeatureObserver {
    private let context: CoreContext
    private var host: LinkHost?

    init(_ context: CoreContext) { self.context = context }

    func start() -> LinkHost? {
        guard host == nil, let connector = context.configuration.sourceConnector else { return host }
        host = LinkHost(context.gateway, connector: connector, problems: context.problems)
        return host
    }

    func coreOpened(_ image: MetadataImage) {
        if image.mirrors.hasLinks { start()?.metadataChanged() }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.linksChanged || !delta.topicsMirrored.isEmpty { start()?.metadataChanged() }
    }

    func becameController(_ image: MetadataImage) {
        if image.mirrors.hasLinks { context.inbox.post { $0.startLinks()?.becameController() } }
    }
}

extension NodeCore {
    /// Nil if the node cannot connect to other clusters.
    fileprivate func startLinks() -> LinkHost? { service(LinkStarter.self).start() }
}

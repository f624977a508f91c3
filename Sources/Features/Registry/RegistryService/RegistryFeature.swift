package import ClusterMetadata
package import Environment
import FeatureInterfaces
package import Gateway
package import Node
package import PeerCalls
import RecordFormats
import Replication
import SchemaRegistry

/// The built-in schema registry.
package struct RegistryFeature: NodeFeature {
    package static let limitKeys = RegistryLimits.keys
    package static let adminRoutes = [
        AdminRoute { $0.shared.servesRegistry ? CallRegistryHandler(runtime: $0.runtime, registry: $0.shared.registry) : nil }
    ]

    package init(_ localNode: LocalNode) {}

    package func makeSharedPart(_ localNode: LocalNode, metadata: MetadataCell, refusals: Refusals) -> (any SharedPart)? {
        RegistryGate(localNode, metadata: metadata, refusals: refusals)
    }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] {
        guard context.isHome else { return [] }
        context.gateway.shared.registry.attach(HomeCoreRegistry(home: context.inbox))
        return [RegistryStarter(context)]
    }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(RegistryFetchCall.self) { call, _, respond in
            cores.owner(of: call.group).post { RegistryLog($0.context).serve(call, respond: respond) }
        }
        table.add(RegistryWriteCall.self) { call, _, respond in cores.home.post { $0.registry.start().handle(call, respond: respond) } }
        table.add(RegistryChangeReport.self) { _, _ in cores.home.post { $0.registry.host?.follower.refresh() } }
    }
}

/// Creates the ``RegistryHost`` when the node first uses the registry. Runs on the home core.
private final class RegistryStarter: FeatureObserver {
    private let context: CoreContext
    private(set) var host: RegistryHost?

    init(_ context: CoreContext) { self.context = context }

    func start() -> RegistryHost {
        let started = host ?? RegistryHost(context)
        host = started
        return started
    }

    func coreOpened(_ image: MetadataImage) { loadSchemas(of: image) }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { loadSchemas(of: image) }

    /// Loads the schemas before a client asks, because the registry's leader may be unavailable by then.
    private func loadSchemas(of image: MetadataImage) {
        if context.gateway.shared.servesRegistry, image.topics[RegistryTopic.name] != nil { _ = start() }
    }
}

/// Passes the requests of any thread to the ``RegistryHost``.
private struct HomeCoreRegistry: RegistryBackend {
    let home: Inbox<NodeCore>

    func serve(_ request: RegistryRequest, from caller: RegistryCaller, done: @escaping @Sendable (RegistryResponse) -> Void) {
        home.post { $0.registry.start().serve(request, from: caller, respond: done) }
    }

    func catchUp(done: @escaping @Sendable (Bool) -> Void) { home.post { $0.registry.start().catchUp(done: done) } }
}

extension NodeCore {
    fileprivate var registry: RegistryStarter { service(RegistryStarter.self) }
}

package import Gateway
package import PeerCalls

/// A feature that plugs into a node. The module `AllFeatures` lists them. A feature implements only the requirements that it needs.
package protocol NodeFeature: GatewayFeature {
    static var metrics: (any FeatureMetrics.Type)? { get }

    /// Adds the handlers of the feature's calls between nodes.
    static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes)

    /// Creates the feature's background services on one core, before the core opens its replicas. They report their problems to
    /// ``CoreContext/problems``.
    /// - Returns: the services in the order of their turns; nil stands for a service that this core does not run.
    func makeServices(_ context: CoreContext) -> [(any CoreService)?]
}

extension NodeFeature {
    package static var metrics: (any FeatureMetrics.Type)? { nil }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {}

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [] }
}

package import Environment

/// What a feature adds to the gateway. A node has one value of each feature, which holds the state that all cores share.
package protocol GatewayFeature: Sendable {
    /// The APIs that the feature serves.
    static var routes: [Route] { get }
    /// The operations of MartletAdmin that it serves.
    static var adminRoutes: [AdminRoute] { get }

    init(_ localNode: LocalNode)

    /// Creates the state that the feature's handlers share on one core. Its routes find it with ``GatewayCore/part(_:)``.
    func makePart(of core: GatewayCore) -> (any FeaturePart)?
}

extension GatewayFeature {
    package static var routes: [Route] { [] }
    package static var adminRoutes: [AdminRoute] { [] }

    package func makePart(of core: GatewayCore) -> (any FeaturePart)? { nil }
}

/// A feature's part of a ``GatewayCore``. Confined to its core.
package protocol FeaturePart: AnyObject {
    func connectionClosed(_ connection: ConnectionID)
}

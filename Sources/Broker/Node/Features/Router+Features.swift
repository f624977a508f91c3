import AdminHandlers
package import Gateway

extension Router {
    /// Every API that a node with these features serves.
    package init(features: [any NodeFeature.Type]) {
        self.init(
            Route.clientAPIs + Route.adminAPIs + features.flatMap { $0.routes },
            adminRoutes: [.describeNode, .balanceCluster] + features.flatMap { $0.adminRoutes })
    }
}

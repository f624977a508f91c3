import AdminHandlers
package import Gateway

extension Router {
    /// Every API that a node serves.
    package static let allAPIs = Router(Route.clientAPIs + Route.adminAPIs)
}

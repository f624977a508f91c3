import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// DescribeCluster, v0-v2 (KIP-700).
///
/// - v1: brokers or controllers (KIP-919). Every Martlet node is both, and has only broker endpoints.
/// - v2: on request, also fenced brokers (KIP-1073): nodes that have long been unresponsive, or that serve no client.
struct DescribeClusterHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState
    let accessControl: AccessControl
    let released: ReleasedOperations

    /// Any client may see the nodes' addresses.
    static func admit(_ message: inout DescribeClusterRequest, for access: Access) -> Admission<DescribeClusterResponse> { .served }

    func handle(_ message: DescribeClusterRequest, _ request: Request) {
        switch message.endpointType {
        case 1: released.serve(message, request) { describe(message, request, addingTo: $0) }
        case 2: Self.refuse(.mismatchedEndpointType, "This is an endpoint of type BROKER; Martlet has no other endpoint type", request)
        default: Self.refuse(.unsupportedEndpointType, "Unsupported endpoint type \(message.endpointType)", request)
        }
    }

    private func describe(_ message: DescribeClusterRequest, _ request: Request, addingTo response: DescribeClusterResponse) {
        var response = response
        response.clusterId = "\(cluster.metadata.clusterID)"
        response.controllerId = cluster.controller(listedFor: request)
        response.brokers = cluster.nodes(listedFor: request, withAbsent: message.includeFencedBrokers).map { node in
            .with {
                $0.brokerId = node.record.id.rawValue
                $0.host = node.endpoint.host
                $0.port = Int32(node.endpoint.port)
                $0.rack = node.record.rack
                $0.isFenced = node.isAbsent
            }
        }
        if message.includeClusterAuthorizedOperations {
            response.clusterAuthorizedOperations = accessControl.access(of: request).operationsOnCluster
        }
        request.respond(response)
    }

    private static func refuse(_ code: ErrorCode, _ message: String, _ request: Request) {
        request.respond(
            DescribeClusterResponse.with {
                $0.errorCode = code
                $0.errorMessage = message
            })
    }
}

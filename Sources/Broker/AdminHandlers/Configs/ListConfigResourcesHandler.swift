import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// ListConfigResources, v0-v1 (KIP-1142): the resources that have settings.
///
/// - v0: only client metrics subscriptions (KIP-714), which Martlet does not have.
/// - v1: the requested resource types, or all for an empty list.
struct ListConfigResourcesHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let cluster: ClusterState

    static func admit(_ message: inout ListConfigResourcesRequest, for access: Access) -> Admission<ListConfigResourcesResponse> {
        access.toCluster(.describeConfigs) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: ListConfigResourcesRequest, _ request: Request) {
        var response = ListConfigResourcesResponse()
        let asked = request.version == 0 ? [ConfigResourceType.clientMetrics.rawValue] : message.resourceTypes
        let types = asked.isEmpty ? ConfigResourceType.allCases : asked.compactMap(ConfigResourceType.init)
        guard asked.isEmpty || types.count == asked.count else {
            response.errorCode = .unsupportedVersion
            return request.respond(response)
        }
        let image = cluster.metadata
        let brokers = localNode.isSingleAddress(request.context.listener) ? [NodeID.singleAddress] : image.nodesInOrder.map(\.id)
        for type in Set(types).sorted(by: { $0.rawValue < $1.rawValue }) {
            let names: [String] =
                switch type {
                case .topic: image.topicNamesInOrder
                case .broker, .brokerLogger: brokers.map { "\($0)" }
                case .clientMetrics: []
                case .group: image.groupConfigs.names
                }
            response.configResources += names.map { name in
                .with {
                    $0.resourceName = name
                    $0.resourceType = type.rawValue
                }
            }
        }
        request.respond(response)
    }
}

import KafkaMessages
import KafkaProtocol
import Testing

extension ClusterFixture {
    /// Sets `node.state` of these nodes in one request, as the `martlet cluster` commands do.
    func setState(_ state: String, ofNodes nodes: [Int32]) throws {
        let request = IncrementalAlterConfigsRequest.with {
            $0.resources = nodes.map { node in
                .with { resource in
                    (resource.resourceType, resource.resourceName) = (4, "\(node)")
                    resource.configs = [.with { ($0.name, $0.value) = ("node.state", state) }]
                }
            }
        }
        let response: IncrementalAlterConfigsResponse = try send(request, version: 1)
        try #require(response.responses.map(\.errorCode) == nodes.map { _ in ErrorCode.none })
    }
}

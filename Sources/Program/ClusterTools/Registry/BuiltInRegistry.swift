package import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// The status and the body of a schema registry's response.
package struct RegistryReply: Sendable {
    package var status: Int
    package var body: [UInt8]

    package init(status: Int, body: [UInt8]) { (self.status, self.body) = (status, body) }
}

/// Sends requests of the REST API to a cluster's built-in schema registry, over a Kafka connection. They therefore need no address and no
/// credentials of their own, and the ACLs of the client's user apply.
package struct BuiltInRegistry: Sendable {
    private let client: KafkaClient

    package init(_ client: KafkaClient) { self.client = client }

    /// - Parameter target: the path and the query, percent-encoded.
    /// - Returns: nil if the node does not serve a registry.
    package func request(_ method: String, _ target: String, body: [UInt8] = []) async throws -> RegistryReply? {
        let request = DescribeClusterRequest.with {
            $0.registryMethod = method
            $0.registryTarget = target
            $0.registryBody = ByteBuffer(bytes: body)
        }
        let send: @Sendable () async throws(KafkaClientError) -> DescribeClusterResponse = { [client] () async throws(KafkaClientError) in
            try await client.send(request, to: .any)
        }
        do throws(KafkaClientError) {
            // Repeating the deletion of the latest version would delete another one.
            let response = method == "DELETE" ? try await send() : try await client.retrying(send)
            guard response.registryStatus != 0 else { return nil }
            return RegistryReply(status: Int(response.registryStatus), body: Array(buffer: response.registryBody))
        } catch {
            guard case .unsupported = error else { throw error }
            return nil
        }
    }
}

import AdminProtocol
package import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// The status and the body of a schema registry's response.
package struct RegistryReply: Sendable {
    package var status: Int
    package var body: [UInt8]

    package init(status: Int, body: [UInt8]) {
        self.status = status
        self.body = body
    }
}

/// Sends requests of the REST API to a cluster's built-in schema registry, over a Kafka connection. They therefore need no address and no
/// credentials of their own, and the ACLs of the client's user apply.
package struct BuiltInRegistry: Sendable {
    private let client: KafkaClient

    package init(_ client: KafkaClient) { self.client = client }

    /// - Parameter target: the path and the query, percent-encoded.
    /// - Returns: nil if the node does not serve a registry.
    package func request(_ method: String, _ target: String, body: [UInt8] = []) async throws -> RegistryReply? {
        let call = CallRegistry.with {
            $0.method = method
            $0.target = target
            $0.body = ByteBuffer(bytes: body)
        }
        let send: @Sendable () async throws(KafkaClientError) -> CallRegistryReply? = { [client] () async throws(KafkaClientError) in
            try await call.send(with: client, to: .any)
        }
        // Repeating the deletion of the latest version would delete another one.
        let reply = method == "DELETE" ? try await send() : try await client.retrying(send)
        return reply.map { RegistryReply(status: Int($0.status), body: Array(buffer: $0.body)) }
    }
}

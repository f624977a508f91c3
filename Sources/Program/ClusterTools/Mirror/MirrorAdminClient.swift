import AdminProtocol
import Environment
package import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore
package import PeerCalls

/// Sends operations on mirror links. The nodes carry them out, so an operation continues if the caller goes away.
package struct MirrorAdminClient {
    /// A promotion or a reversal responds only when it is done.
    private static let operationTimeMin = Duration.seconds(60)

    private let client: KafkaClient

    package init(_ client: KafkaClient) { self.client = client }

    /// Retries while the controller changes. Any other error code is in the reply, with the findings that explain it.
    package func perform(_ operation: MirrorOperation) async throws(KafkaClientError) -> MirrorReply {
        let request = ManageLinks.with { $0.mirrorOperation = operation.encodedValue() }
        let timeout: Duration? = if case .status = operation { nil } else { max(client.options.requestTimeout, Self.operationTimeMin) }
        return try await client.retrying { [client] () async throws(KafkaClientError) in
            let reply = try Self.reply(in: await request.send(with: client, to: .any, timeout: timeout))
            guard reply.code == .notController || reply.code == .requestTimedOut else { return reply }
            throw .refused(reply.code, about: "mirror", detail: reply.message)
        }
    }

    /// - Parameter link: nil for all links.
    package func status(of link: String?, withPartitions: Bool) async throws(KafkaClientError) -> [LinkStatus] {
        let reply = try await perform(.status(link: link ?? "", withPartitions: withPartitions))
        guard reply.code.isNone else { throw .refused(reply.code, about: "mirror status", detail: reply.message) }
        return reply.links
    }

    private static func reply(in response: ManageLinksReply?) throws(KafkaClientError) -> MirrorReply {
        guard let response else {
            throw .invalid("this cluster has no mirrors: --bootstrap must name the Martlet cluster that copies")
        }
        do {
            return try MirrorReply.decodeValue(response.mirrorReply)
        } catch {
            throw .invalid("the response about mirrors cannot be decoded (\(error)): use the martlet program of the cluster's release")
        }
    }
}

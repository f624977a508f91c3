import Authorization
import Gateway
import KafkaMessages
import KafkaProtocol

/// ShareAcknowledge, v1-v2 (KIP-932).
///
/// - v2: renewals, and the lock's duration in the response (KIP-1222).
struct ShareAcknowledgeHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 1...2
    /// The session is on this node, which forwards single partitions: see ``ShareForwarder``.
    static let forwarding = ForwardingRule.never

    let shares: ShareRequests

    static func admit(_ message: inout ShareAcknowledgeRequest, for access: Access) -> Admission<ShareAcknowledgeResponse> {
        access.toGroup(message.groupId ?? "", .read) { failure(ShareFailure($0)) }
    }

    func handle(_ message: ShareAcknowledgeRequest, _ request: Request) {
        let exchange: ShareExchange
        do throws(ShareFailure) {
            exchange = try shares.begin(
                request, group: message.groupId, member: message.memberId, epoch: message.shareSessionEpoch,
                work: message.topics.reduce(0) { $0 + max(1, $1.partitions.count) }, changes: nil)
        } catch {
            return request.respond(Self.failure(error))
        }
        let parts = message.topics.flatMap { topic in
            topic.partitions.compactMap { partition in
                PartitionAcknowledgements(
                    partition.acknowledgementBatches.map { ($0.firstOffset, $0.lastOffset, $0.acknowledgeTypes) },
                    of: SharedPartition(topicID: topic.topicId, index: partition.partitionIndex), allowsRenewal: message.isRenewAck,
                    isFromNode: request.connection.isForwarded)
            }
        }
        shares.acknowledge(parts, in: exchange) { failures in
            var builder = ShareResponseBuilder(exchange, shares)
            for (part, failure) in zip(parts, failures) { builder.setAcknowledged(part.partition, failure) }
            request.respond(builder.makeAcknowledgeResponse())
        }
        shares.endIfFinal(exchange)
    }

    private static func failure(_ failure: ShareFailure) -> ShareAcknowledgeResponse {
        .with {
            $0.errorCode = failure.code
            $0.errorMessage = failure.message
        }
    }
}

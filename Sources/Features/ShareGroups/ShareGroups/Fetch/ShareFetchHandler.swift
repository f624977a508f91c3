import Authorization
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// ShareFetch, v1-v2 (KIP-932).
///
/// - v2: renewals (KIP-1222), and a strict limit on the records (KIP-1206).
struct ShareFetchHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 1...2
    /// The session is on this node, which forwards single partitions: see ``ShareForwarder``.
    static let forwarding = ForwardingRule.never

    let shares: ShareRequests

    static func admit(_ message: inout ShareFetchRequest, for access: Access) -> Admission<ShareFetchResponse> {
        access.toGroup(message.groupId ?? "", .read) { failure(ShareFailure($0)) }
    }

    func handle(_ message: ShareFetchRequest, _ request: Request) {
        var added: [SharedPartition] = []
        var parts: [PartitionAcknowledgements] = []
        for topic in message.topics {
            for named in topic.partitions {
                let partition = SharedPartition(topicID: topic.topicId, index: named.partitionIndex)
                let batches = named.acknowledgementBatches.map { ($0.firstOffset, $0.lastOffset, $0.acknowledgeTypes) }
                added.append(partition)
                if let part = PartitionAcknowledgements(batches, of: partition, allowsRenewal: message.isRenewAck, isFromNode: false) {
                    parts.append(part)
                }
            }
        }
        let removed = message.forgottenTopicsData.flatMap { topic in
            topic.partitions.map { SharedPartition(topicID: topic.topicId, index: $0) }
        }
        do throws(ShareFailure) {
            let fetches = [message.maxWaitMs, message.minBytes, message.maxBytes, message.maxRecords].contains { $0 != 0 }
            guard !(message.isRenewAck && fetches), parts.isEmpty || message.shareSessionEpoch != ShareSessions.initialEpoch else {
                throw ShareFailure(.invalidRequest)
            }
            let exchange = try shares.begin(
                request, group: message.groupId, member: message.memberId, epoch: message.shareSessionEpoch,
                work: added.count + removed.count, changes: (added, removed))
            defer { shares.endIfFinal(exchange) }
            guard (0...1).contains(message.shareAcquireMode) else { throw ShareFailure(.invalidRequest) }
            PendingShareFetch(message, exchange, shares).start(acknowledging: parts)
        } catch {
            // Clients retry at once. An entry node pauses by itself, and may have records of other leaders to send.
            guard error.code == .shareSessionLimitReached, !request.connection.isForwarded else {
                return request.respond(Self.failure(error))
            }
            let pause = min(Duration.milliseconds(max(0, message.maxWaitMs)), PendingShareFetch.sessionLimitPause)
            _ = shares.runtime.setTimer(at: shares.runtime.now + pause) { request.respond(Self.failure(error)) }
        }
    }

    static func failure(_ failure: ShareFailure) -> ShareFetchResponse {
        .with {
            $0.errorCode = failure.code
            $0.errorMessage = failure.message
        }
    }
}

import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import ShareDelivery

/// Sends the parts of a request on a single-address listener to another node that leads their partitions.
///
/// Each share session has a channel of its own to that node. Closing the channel frees the records that were acquired through it.
struct ShareForwarder {
    let exchange: ShareExchange
    let node: NodeID

    private static let version: Int16 = 2

    func acknowledge(_ parts: [PartitionAcknowledgements], done: @escaping ([ShareFailure?]) -> Void) {
        var message = ShareAcknowledgeRequest()
        message.groupId = exchange.group.text
        message.memberId = exchange.holder.member.text
        message.isRenewAck = true
        message.topics = parts.map { part in
            var partition = ShareAcknowledgeRequest.Partition()
            partition.partitionIndex = part.partition.index
            partition.acknowledgementBatches = (part.records ?? []).map { records in
                .with {
                    $0.firstOffset = records.offsets.lowerBound
                    $0.lastOffset = records.offsets.upperBound - 1
                    $0.acknowledgeTypes = [records.kind.rawValue]
                }
            }
            return .with {
                $0.topicId = part.partition.topicID
                $0.partitions = [partition]
            }
        }
        send(message) { response in
            let found = (response?.topics ?? []).flatMap { topic in
                topic.partitions.map { (SharedPartition(topicID: topic.topicId, index: $0.partitionIndex), $0) }
            }
            done(
                matchResults(found, to: parts.map(\.partition)).map { result in
                    guard let result else { return .notLeader }
                    return result.errorCode.isNone ? nil : ShareFailure(result.errorCode, result.errorMessage)
                })
        }
    }

    func fetch(
        _ partitions: [SharedPartition], within allowance: FetchAllowance, wait: Duration, bytesMin: Int = 0,
        done: @escaping ([Result<Acquisition, ShareFailure>]) -> Void
    ) {
        var message = ShareFetchRequest()
        message.groupId = exchange.group.text
        message.memberId = exchange.holder.member.text
        message.maxWaitMs = Int32(clamping: wait.milliseconds)
        message.maxBytes = Int32(clamping: allowance.bytes)
        message.maxRecords = Int32(clamping: allowance.records)
        message.batchSize = Int32(clamping: allowance.rangeSize)
        message.shareAcquireMode = allowance.isStrict ? 1 : 0
        message.minBytes = Int32(clamping: bytesMin)
        message.topics = partitions.map { partition in
            .with {
                $0.topicId = partition.topicID
                $0.partitions = [.with { $0.partitionIndex = partition.index }]
            }
        }
        send(message) { response in
            if let response, response.errorCode == .shareSessionLimitReached {
                let failure = ShareFailure(response.errorCode, response.errorMessage)
                return done(partitions.map { _ in Result<Acquisition, ShareFailure>.failure(failure) })
            }
            let found = (response?.topics ?? []).flatMap { topic in
                topic.partitions.map { (SharedPartition(topicID: topic.topicId, index: $0.partitionIndex), $0) }
            }
            done(matchResults(found, to: partitions).map(Self.acquisition))
        }
    }

    /// Makes a waiting fetch respond. Any request on its channel does that.
    func interrupt() { send(ApiVersionsRequest()) { _ in } }

    private static func acquisition(in result: ShareFetchResponse.Partition?) -> Result<Acquisition, ShareFailure> {
        guard let result else { return .failure(.notLeader) }
        guard result.errorCode.isNone else { return .failure(ShareFailure(result.errorCode, result.errorMessage)) }
        var taken = Acquisition()
        taken.batches = [result.records ?? ByteBuffer()]
        for range in result.acquiredRecords {
            guard range.firstOffset >= 0, range.firstOffset <= range.lastOffset, range.lastOffset < .max,
                range.lastOffset - range.firstOffset <= Int32.max
            else { return .failure(ShareFailure(.corruptMessage)) }
            taken.ranges.append((range.firstOffset..<range.lastOffset + 1, range.deliveryCount))
        }
        return .success(taken)
    }

    /// - Parameter done: not called if the client's connection closes first.
    private func send<Message: RequestMessage>(_ message: Message, done: @escaping (Message.Response?) -> Void) {
        guard let forwarding = exchange.request.connection.forwarding else { return done(nil) }
        let channel = forwarding.shareChannel(of: exchange.holder.session, to: node)
        channel.send(message, version: Self.version, clientID: exchange.request.clientID) { done($0.response) }
    }
}

extension ForwardingSession {
    func shareChannel(of session: UInt64, to node: NodeID) -> ForwardingChannel {
        if let channel = featureChannels[session]?[node], channel.isOpen { return channel }
        let channel = openChannel(to: node)
        featureChannels[session, default: [:]][node] = channel
        return channel
    }

    /// Closes each channel of a share session when its requests have their responses.
    func closeShareChannels(of session: UInt64) {
        for (_, channel) in (featureChannels.removeValue(forKey: session) ?? [:]).sorted(by: { $0.key < $1.key }) where channel.isOpen {
            channel.send(ApiVersionsRequest(), version: 0, clientID: connection.latestClientID) { [weak channel] _ in channel?.close() }
        }
    }
}

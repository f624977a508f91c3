import KafkaMessages
import KafkaProtocol
import NIOCore
import ShareDelivery

/// Collects the results of a request's partitions. The response lists each topic and partition once.
struct ShareResponseBuilder {
    private let exchange: ShareExchange
    private unowned let shares: ShareRequests
    private var topics: [ShareFetchResponse.Topic] = []
    private var topicPlaces: [KafkaUUID: Int] = [:]
    private var places: [SharedPartition: Int] = [:]

    init(_ exchange: ShareExchange, _ shares: ShareRequests) {
        self.exchange = exchange
        self.shares = shares
    }

    mutating func list(_ partition: SharedPartition) { update(partition) { _ in } }

    mutating func setAcknowledged(_ partition: SharedPartition, _ failure: ShareFailure?) {
        update(partition) {
            if let failure {
                $0.acknowledgeErrorCode = failure.code
                $0.acknowledgeErrorMessage = failure.message
            }
        }
    }

    mutating func setFailed(_ partition: SharedPartition, _ failure: ShareFailure) {
        update(partition) {
            $0.errorCode = failure.code
            $0.errorMessage = failure.message
        }
    }

    mutating func setAcquired(_ partition: SharedPartition, _ taken: Acquisition) {
        var records = ByteBuffer()
        if taken.batches.count == 1 {
            records = taken.batches[0]
        } else {
            records.reserveCapacity(taken.byteCount)
            for batch in taken.batches { records.writeImmutableBuffer(batch) }
        }
        let ranges: [ShareFetchResponse.AcquiredRecord] = taken.ranges.map { offsets, count in
            .with {
                $0.firstOffset = offsets.lowerBound
                $0.lastOffset = offsets.upperBound - 1
                $0.deliveryCount = count
            }
        }
        update(partition) {
            $0.records = records
            $0.acquiredRecords = ranges
        }
    }

    func makeFetchResponse() -> ShareFetchResponse {
        var response = ShareFetchResponse()
        response.errorMessage = nil
        response.topics = topics
        response.acquisitionLockTimeoutMs = ShareDeliverySettings.lockMilliseconds(of: exchange.group, in: shares.cluster)
        for (topicPlace, topic) in topics.enumerated() {
            for (place, result) in topic.partitions.enumerated()
            where result.errorCode == .notLeaderOrFollower || result.acknowledgeErrorCode == .notLeaderOrFollower {
                let hint = shares.leaderHint(
                    for: SharedPartition(topicID: topic.topicId, index: result.partitionIndex), to: exchange.request)
                response.topics[topicPlace].partitions[place].currentLeader = .with {
                    $0.leaderId = hint?.node.nodeId ?? -1
                    $0.leaderEpoch = hint?.epoch ?? -1
                }
                if let node = hint?.node, !response.nodeEndpoints.contains(where: { $0.nodeId == node.nodeId }) {
                    response.nodeEndpoints.append(node)
                }
            }
        }
        return response
    }

    func makeAcknowledgeResponse() -> ShareAcknowledgeResponse {
        let fetch = makeFetchResponse()
        var response = ShareAcknowledgeResponse()
        response.errorMessage = nil
        response.acquisitionLockTimeoutMs = fetch.acquisitionLockTimeoutMs
        response.nodeEndpoints = fetch.nodeEndpoints.map { node in
            .with {
                $0.nodeId = node.nodeId
                $0.host = node.host
                $0.port = node.port
                $0.rack = node.rack
            }
        }
        response.topics = fetch.topics.map { topic in
            let partitions: [ShareAcknowledgeResponse.Partition] = topic.partitions.map { result in
                .with {
                    $0.partitionIndex = result.partitionIndex
                    $0.errorCode = result.acknowledgeErrorCode
                    $0.errorMessage = result.acknowledgeErrorMessage
                    $0.currentLeader.leaderId = result.currentLeader.leaderId
                    $0.currentLeader.leaderEpoch = result.currentLeader.leaderEpoch
                }
            }
            return .with {
                $0.topicId = topic.topicId
                $0.partitions = partitions
            }
        }
        return response
    }

    private mutating func update(_ partition: SharedPartition, _ change: (inout ShareFetchResponse.Partition) -> Void) {
        let topic = topicPlaces[partition.topicID] ?? topics.count
        if topic == topics.count {
            topicPlaces[partition.topicID] = topic
            topics.append(.with { $0.topicId = partition.topicID })
        }
        let place = places[partition] ?? topics[topic].partitions.count
        if place == topics[topic].partitions.count {
            places[partition] = place
            topics[topic].partitions.append(
                .with {
                    $0.partitionIndex = partition.index
                    $0.errorMessage = nil
                    $0.acknowledgeErrorMessage = nil
                    $0.records = ByteBuffer()
                })
        }
        change(&topics[topic].partitions[place])
    }
}

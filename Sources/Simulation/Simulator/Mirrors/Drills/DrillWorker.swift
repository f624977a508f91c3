import ClusterMetadata
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore

/// The only member of a share group whose `share.auto.offset.reset` is the default, `latest`. It rejects some records, which become dead
/// letters. Each fetch has a share session of its own.
final class DrillWorker: MovingApplication {
    let client: RoamingClient
    let isClean = true
    private(set) var progress = 0
    private let ledger: DrillLedger
    private unowned let pair: ClusterPair
    private let group = DrillNames.shareGroup
    private var memberEpoch: Int32 = 0
    /// Each topic has one partition.
    private var assigned: [KafkaUUID] = []

    init(_ ledger: DrillLedger, _ pair: ClusterPair) {
        client = RoamingClient("worker", in: pair.source, pair)
        self.ledger = ledger
        self.pair = pair
    }

    func reset() {
        memberEpoch = 0
        assigned = []
    }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        var request = ShareGroupHeartbeatRequest()
        request.groupId = group
        request.memberId = client.name
        request.memberEpoch = memberEpoch
        request.subscribedTopicNames = DrillNames.partitions.map(\.topic)
        request.rackId = nil
        client.kafka.send(request, toCoordinatorOf: group, versions: 1...1) { [self] result in
            if let response = client.response(result) { take(response) }
            let topics = HealthTruth.newestImage(in: client.cluster.world).topics
            guard let partition = DrillNames.partitions.randomElement(using: &pair.random), let id = topics[partition.topic]?.id,
                assigned.contains(id)
            else { return done() }
            client.findLeader(of: partition) { [self] leader in
                guard let leader else { return done() }
                fetch(partition, id, from: leader.broker, done)
            }
        }
    }

    private func take(_ response: ShareGroupHeartbeatResponse) {
        switch response.errorCode {
        case .none:
            memberEpoch = response.memberEpoch
            assigned = response.assignment?.topicPartitions.filter { !$0.partitions.isEmpty }.map(\.topicId) ?? assigned
        case .unknownMemberId, .fencedMemberEpoch, .groupIdNotFound: reset()
        case let code where code.retriable: client.kafka.forgetCoordinator(of: group)
        case let code: pair.fail("the \(client.cluster) responds to a worker's heartbeat with \(code)")
        }
    }

    private func fetch(_ partition: PairedPartition, _ id: KafkaUUID, from broker: Int32, _ done: @escaping () -> Void) {
        var request = ShareFetchRequest()
        request.groupId = group
        request.memberId = client.name
        request.shareSessionEpoch = 0
        request.maxWaitMs = 50
        request.maxRecords = 100
        request.maxBytes = 1 << 20
        request.topics = [.init(topicId: id, partitions: [ShareFetchRequest.Partition()])]
        client.kafka.send(request, to: broker, for: .fetch, versions: 1...1) { [self] result in
            let response = client.response(result)
            let found = response?.topics.first?.partitions.first
            client.handle(found?.errorCode ?? response?.errorCode, of: partition)
            guard let found, !found.acquiredRecords.isEmpty else { return done() }
            let offsets: [Int64] = found.acquiredRecords.flatMap { $0.firstOffset...$0.lastOffset }
            pair.note("\(client.name) on the \(client.cluster) acquires \(offsets) of \(partition)")
            pair.check { () throws(SimulationFailure) in
                let records = try LoggedBatch.all(in: found.records ?? ByteBuffer()).flatMap(\.records)
                ledger.deliver(records.filter { offsets.contains($0.offset) }, of: partition, to: group)
            }
            progress += 1
            acknowledge(offsets.sorted(), in: id, at: broker, done)
        }
    }

    /// Ends the session. If the request fails, the records come again.
    private func acknowledge(_ offsets: [Int64], in id: KafkaUUID, at broker: Int32, _ done: @escaping () -> Void) {
        var request = ShareAcknowledgeRequest()
        var partition = ShareAcknowledgeRequest.Partition()
        request.groupId = group
        request.memberId = client.name
        request.shareSessionEpoch = -1
        partition.acknowledgementBatches = offsets.map { offset in
            let verdict: DeliveryHistory.Verdict = offset.isMultiple(of: 4) ? .reject : .accept
            return .with {
                $0.firstOffset = offset
                $0.lastOffset = offset
                $0.acknowledgeTypes = [verdict.rawValue]
            }
        }
        request.topics = [.init(topicId: id, partitions: [partition])]
        client.kafka.send(request, to: broker, for: .fetch, versions: 1...1) { [self] result in
            _ = client.response(result)
            done()
        }
    }
}

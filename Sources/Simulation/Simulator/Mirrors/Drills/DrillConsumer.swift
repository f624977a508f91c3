import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore

/// Reads one partition, and commits its offset for a group. Like the Java consumer with its default settings, it validates its position
/// with each new leader (KIP-320), and skips to the end of the log if it has no valid one.
final class DrillConsumer: MovingApplication {
    private enum Position {
        case unknown
        case atEnd
        /// With the leader epoch of the last record that it has read.
        case offset(Int64, epoch: Int32?)
    }

    let client: RoamingClient
    let isClean = true
    private(set) var progress = 0
    private let partition: PairedPartition
    private let ledger: DrillLedger
    private unowned let pair: ClusterPair
    private let group = DrillNames.consumerGroup
    private var position = Position.unknown
    private var validatedEpoch: Int32?
    private var committed: Int64?

    init(of partition: PairedPartition, _ ledger: DrillLedger, _ pair: ClusterPair) {
        client = RoamingClient("consumer-\(partition.topic)", in: pair.source, pair)
        self.partition = partition
        self.ledger = ledger
        self.pair = pair
    }

    func reset() {
        position = .unknown
        validatedEpoch = nil
        committed = nil
    }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        switch position {
        case .unknown: fetchCommittedOffset(done)
        case .atEnd: findEnd(done)
        case .offset(let offset, let epoch):
            client.findLeader(of: partition) { [self] leader in
                guard let leader else { return done() }
                if let epoch, leader.epoch != validatedEpoch { return validate(offset, epoch: epoch, at: leader, done) }
                validatedEpoch = leader.epoch
                fetch(from: offset, done)
            }
        }
    }

    private func fetchCommittedOffset(_ done: @escaping () -> Void) {
        var request = OffsetFetchRequest.with { $0.groupId = group }
        request.topics = [.init(name: partition.topic, partitionIndexes: [partition.index])]
        client.kafka.send(request, toCoordinatorOf: group, versions: 7...7) { [self] result in
            defer { done() }
            guard let response = client.response(result), response.errorCode == .none, let found = response.topics.first?.partitions.first,
                found.errorCode == .none
            else { return client.kafka.forgetCoordinator(of: group) }
            pair.note("\(client.name) on the \(client.cluster) starts at offset \(found.committedOffset)")
            position = found.committedOffset < 0 ? .atEnd : .offset(found.committedOffset, epoch: nil)
        }
    }

    private func findEnd(_ done: @escaping () -> Void) {
        client.fetch(partition, from: 0, isCommitted: false) { [self] data in
            if let data, data.errorCode == .none { position = .offset(data.highWatermark, epoch: nil) }
            done()
        }
    }

    private func validate(_ offset: Int64, epoch: Int32, at leader: RoamingClient.Leader, _ done: @escaping () -> Void) {
        let wanted = OffsetForLeaderEpochRequest.OffsetForLeaderPartition.with {
            $0.partition = partition.index
            $0.currentLeaderEpoch = leader.epoch
            $0.leaderEpoch = epoch
        }
        var request = OffsetForLeaderEpochRequest.with { $0.replicaId = -1 }
        request.topics = [
            .with {
                $0.topic = partition.topic
                $0.partitions = [wanted]
            }
        ]
        client.kafka.send(request, to: leader.broker) { [self] result in
            defer { done() }
            let found = client.response(result)?.topics.first?.partitions.first
            client.handle(found?.errorCode, of: partition)
            guard let found, found.errorCode == .none else { return }
            validatedEpoch = leader.epoch
            guard found.endOffset < offset || found.leaderEpoch < 0 else { return }
            pair.note("\(client.name) learns that epoch \(found.leaderEpoch) ends at \(found.endOffset), before its offset \(offset)")
            guard found.endOffset >= 0, found.leaderEpoch >= 0 else { return position = .atEnd }
            position = .offset(found.endOffset, epoch: found.leaderEpoch)
            pair.saw(.drill(.consumerWentBack))
        }
    }

    private func fetch(from offset: Int64, _ done: @escaping () -> Void) {
        client.fetch(partition, from: offset, isCommitted: false) { [self] data in
            if data?.errorCode == .offsetOutOfRange { position = .atEnd }
            pair.check { () throws(SimulationFailure) in
                for batch in try LoggedBatch.all(in: data?.records?.buffer ?? ByteBuffer()) {
                    ledger.deliver(batch.records, of: partition, to: group)
                    position = .offset(batch.header.nextOffset, epoch: batch.header.partitionLeaderEpoch)
                    progress += 1
                }
            }
            commit(done)
        }
    }

    private func commit(_ done: @escaping () -> Void) {
        guard case .offset(let offset, _) = position, offset != committed else { return done() }
        let entry = OffsetCommitRequest.OffsetCommitRequestPartition.with {
            $0.partitionIndex = partition.index
            $0.committedOffset = offset
        }
        var request = OffsetCommitRequest.with { $0.groupId = group }
        request.topics = [.init(name: partition.topic, partitions: [entry])]
        client.kafka.send(request, toCoordinatorOf: group, versions: 9...9) { [self] result in
            let code = client.response(result)?.topics.first?.partitions.first?.errorCode
            if code == ErrorCode.none { committed = offset } else { client.kafka.forgetCoordinator(of: group) }
            done()
        }
    }
}

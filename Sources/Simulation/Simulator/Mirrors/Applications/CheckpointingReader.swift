import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore

/// A consumer that stores its own offset and leader epoch, and uses them in whichever cluster it runs. It validates them as in KIP-320.
final class CheckpointingReader: MovingApplication {
    let client: RoamingClient
    let partition: PairedPartition
    let isClean = true
    private(set) var progress = 0
    private(set) var batches: [LoggedBatch] = []
    /// Whether it may find that records it has read are gone.
    var expectsTruncation = false
    private unowned let pair: ClusterPair
    private var validatedEpoch: Int32?

    init(_ name: String, of partition: PairedPartition, _ pair: ClusterPair) {
        client = RoamingClient(name, in: pair.source, pair)
        self.partition = partition
        self.pair = pair
    }

    var position: Int64 { batches.last?.header.nextOffset ?? 0 }

    func reset() { validatedEpoch = nil }

    func step(isStopping: Bool, done: @escaping () -> Void) {
        client.findLeader(of: partition) { [self] leader in
            guard let leader else { return done() }
            guard leader.epoch != validatedEpoch, let last = batches.last?.header.partitionLeaderEpoch else { return fetch(done) }
            guard leader.epoch >= last else {
                client.handle(.unknownLeaderEpoch, of: partition)
                return done()
            }
            validate(last, at: leader, done)
        }
    }

    private func validate(_ epoch: Int32, at leader: RoamingClient.Leader, _ done: @escaping () -> Void) {
        let wanted = OffsetForLeaderEpochRequest.OffsetForLeaderPartition.with {
            $0.partition = partition.index
            $0.currentLeaderEpoch = leader.epoch
            $0.leaderEpoch = epoch
        }
        let request = OffsetForLeaderEpochRequest.with {
            $0.replicaId = -1
            $0.topics = [
                .with {
                    $0.topic = partition.topic
                    $0.partitions = [wanted]
                }
            ]
        }
        client.kafka.send(request, to: leader.broker) { [self] result in
            defer { done() }
            let found = client.response(result)?.topics.first?.partitions.first
            client.handle(found?.errorCode, of: partition)
            guard let found, found.errorCode == .none else { return }
            validatedEpoch = leader.epoch
            guard found.endOffset < position else { return }
            let dropped = batches.first { $0.header.nextOffset > found.endOffset }
            guard expectsTruncation, !client.cluster.log(partition).batches.contains(where: { $0.bytes == dropped?.bytes }) else {
                return pair.fail(
                    "the \(client.cluster) sends a consumer of \(partition) back from offset \(position) to \(found.endOffset)")
            }
            pair.reached(.truncationDetected)
            batches.removeAll { $0.header.nextOffset > found.endOffset }
        }
    }

    private func fetch(_ done: @escaping () -> Void) {
        client.fetch(partition, from: position, isCommitted: false) { [self] data in
            defer { done() }
            guard let data, !data.errorCode.retriable else { return }
            guard data.errorCode == .none else {
                return pair.fail(
                    "the \(client.cluster) responds to a consumer of \(partition) at offset \(position) with \(data.errorCode)")
            }
            progress += 1
            pair.check { () throws(SimulationFailure) in batches += try LoggedBatch.all(in: data.records?.buffer ?? ByteBuffer()) }
        }
    }
}

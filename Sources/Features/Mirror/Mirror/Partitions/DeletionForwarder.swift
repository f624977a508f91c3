import Environment
import KafkaProtocol
import Storage

/// Sends the DeleteRecords requests for one mirrored partition to the source. Kafka Streams purges its repartition topics with them.
final class DeletionForwarder {
    /// How long a denial is reported after the last request. Kafka Streams repeats it every 30 s.
    private static let denialAgeMax = Duration.seconds(120)

    private let partition: MirroredPartition
    private var denied: ClosedRange<Instant>?

    init(_ partition: MirroredPartition) { self.partition = partition }

    /// Kafka Streams ignores the error, so only the link can tell that the topic grows.
    var denial: (text: String, since: Instant)? {
        guard let denied, partition.now - denied.upperBound < Self.denialAgeMax else { return nil }
        return ("a client cannot delete records, because the link's user lacks Delete on the source's topic", denied.lowerBound)
    }

    /// - Parameter isFollowing: whether the source is known to have the same records at the same offsets.
    func forward(before offset: Int64, isFollowing: Bool, done: @escaping (Result<Int64, StorageError>) -> Void) {
        let log = partition.log
        // The source must keep the records that are not copied yet.
        let target = offset == -1 ? log.endOffset : offset
        guard (0...log.endOffset).contains(target) else {
            return done(.failure(.offsetOutOfRange(logStart: log.startOffset, logEnd: log.endOffset)))
        }
        guard isFollowing else { return done(.failure(.notReady(.mirrorStart))) }
        // A deposed leader may not know of the promotion.
        log.confirmLeadership { [self] isLeading in
            if isLeading { send(target, done: done) } else { done(.failure(.notLeader(leader: nil))) }
        }
    }

    private func send(_ offset: Int64, done: @escaping (Result<Int64, StorageError>) -> Void) {
        guard partition.order.forwardsWrites, partition.order.step == .copy else { return done(.failure(.notReady(.promotion))) }
        guard let leader = partition.source, let broker = partition.link?.broker(leader.broker) else {
            return done(.failure(.notReady(.mirrorStart)))
        }
        broker.deletions.add(before: offset, in: partition.key) { [self] result in
            switch result {
            case .failure: done(.failure(.outcomeUnknown))
            case .success(let (code, start)):
                let now = partition.now
                denied = code == .topicAuthorizationFailed ? (denial?.since ?? now)...now : nil
                done(code.isNone ? .success(start) : .failure(.notForwarded(code, reason: "The source has rejected the deletion")))
            }
        }
        partition.host.requestPass()
    }
}

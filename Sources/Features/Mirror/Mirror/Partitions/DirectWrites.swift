import Environment
import KafkaRecords

/// Notices producers that write to the source directly: the copy brings more of their records than this leader has forwarded.
///
/// It counts records, because a batch can be copied before the source's response names its offset, and that response can be lost.
/// Producers without idempotence share one count, so a batch of theirs that is lost, or copied as backlog, hides as many
/// direct records until the copy has caught up.
struct DirectWrites {
    private static let producersMax = 10_000
    private static let namedMax = 4

    /// The newest producers, oldest first, and when their last direct batch was copied.
    private(set) var recent: [(producerID: Int64, seenAt: Instant)] = []
    /// By producer, the records that were forwarded and are not copied yet.
    private var expected: [Int64: Int64] = [:]
    /// Earlier records are backlog, or may have been forwarded by another leader.
    private var firstOffset = Int64.max
    /// When ``firstOffset`` was the source's end.
    private var watchedSince: Instant
    private var settlesAt: Instant
    private let settleTime: Duration

    /// - Parameter settleTime: how long the previous leader's batches may take to reach the source.
    init(at now: Instant, settleTime: Duration) {
        self.settleTime = settleTime
        settlesAt = now + settleTime
        watchedSince = now
    }

    /// - Parameter resumes: whether the copy was interrupted, so that the records up to that end may be old.
    mutating func noteSourceEnd(_ end: Int64, resumes: Bool, at now: Instant) {
        guard resumes || now < settlesAt || firstOffset == .max else { return }
        firstOffset = end
        watchedSince = now
    }

    /// How long ago a transactional producer last wrote. None is forwarded, so even a commit in the backlog was a direct write.
    /// - Parameter markerAge: by the timestamp of its last commit. The source's clock may be ahead, but the backlog precedes the watch.
    func age(ofTransactional producer: Int64, markerAge: Duration, at now: Instant) -> Duration {
        recent.first { $0.producerID == producer }.map { now - $0.seenAt } ?? max(markerAge, now - watchedSince)
    }

    mutating func expect(_ count: Int32, of producer: Int64, at now: Instant) {
        if expected.count >= Self.producersMax {
            expected = [:]
            firstOffset = .max
            settlesAt = now + settleTime
        }
        expected[producer, default: 0] += Int64(count)
    }

    mutating func stopExpecting(_ count: Int32, of producer: Int64) {
        guard let known = expected[producer] else { return }
        expected[producer] = known > Int64(count) ? known - Int64(count) : nil
    }

    /// Everything that was forwarded has been copied, or is lost.
    mutating func expectNothing() { if !expected.isEmpty { expected = [:] } }

    mutating func noteCopied(_ header: RecordBatchHeader, at now: Instant) {
        let producer = header.producerID
        guard header.recordCount > 0, header.baseOffset >= firstOffset else { return }
        guard expected[producer] == nil else { return stopExpecting(header.recordCount, of: producer) }
        recent.removeAll { $0.producerID == producer }
        if recent.count == Self.namedMax { recent.removeFirst() }
        recent.append((producer, now))
    }
}

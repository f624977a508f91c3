import ClusterMetadata
import Environment
import Gateway
import KafkaRecords
import NIOCore
import Node

/// What the workers of one share group have seen, and the rules that this must obey.
final class DeliveryHistory {
    /// A time, with what is needed to tell whether a lock or a back-off could be relied on since then.
    struct Moment {
        var time: Int64
        var elections: Int
        var clockJumps: [Int64]
        var wallClocks: [Int64]
        /// The version of each core's metadata, if the group keeps the order per key in all of them. See ``notesOrdering``.
        var orderedVersions: [UInt64]?

        init(in partition: RaftGroupID, _ world: SimulatedWorld) {
            time = world.queue.now
            elections = world.committed(partition).electionCount
            clockJumps = world.wallJumps + [world.clockJumpedAt]
            wallClocks = world.nodes.map(\.wallTime.milliseconds)
        }
    }

    /// The raw values are those of the protocol.
    enum Verdict: Int8 {
        case accept = 1
        case release, reject
    }

    final class Delivery {
        let partition: Int32
        let offset: Int64
        let count: Int16
        let requested: Moment
        let received: Moment
        var acknowledgement: (verdict: Verdict, sent: Moment)?
        /// When the acknowledgement succeeded.
        var confirmed: Moment?
        /// The acknowledgement is known to have had no effect.
        var isRefused = false

        init(partition: Int32, offset: Int64, count: Int16, requested: Moment, received: Moment) {
            self.partition = partition
            self.offset = offset
            self.count = count
            self.requested = requested
            self.received = received
        }

        /// When the worker certainly had a valid lock. The margin is for clocks that drift.
        var held: ClosedRange<Int64>? {
            guard let confirmed, let acknowledgement, confirmed.elections == requested.elections,
                confirmed.clockJumps == requested.clockJumps, confirmed.time - requested.time < DeliveryHistory.lockMilliseconds * 900_000
            else { return nil }
            return received.time...acknowledgement.sent.time
        }

        var mayHaveAcceptedAt: Int64? { acknowledgement.flatMap { $0.verdict == .accept && !isRefused ? $0.sent.time : nil } }
    }

    static let lockMilliseconds: Int64 = 1500
    static let backoffMilliseconds: Int64 = 150
    static let deliveryLimit = 3

    let group: String
    let ordersByKey: Bool
    /// A broken link between two nodes then ends locks without the worker's knowledge. That counts as a delivery.
    let isForwarded: Bool
    var deliveries: [Delivery] = []
    /// For a group whose `share.ordering` changes.
    var notesOrdering = false

    init(group: String, ordersByKey: Bool, isForwarded: Bool) {
        self.group = group
        self.ordersByKey = ordersByKey
        self.isForwarded = isForwarded
    }

    func moment(in partition: RaftGroupID, _ world: SimulatedWorld) -> Moment {
        var moment = Moment(in: partition, world)
        guard notesOrdering else { return moment }
        let images = world.nodes.flatMap { $0.alive?.cores ?? [] }.map(\.gateway.metadata)
        if images.allSatisfy({ $0.groupConfigs[group]?["share.ordering"] == "key" }) { moment.orderedVersions = images.map(\.version) }
        return moment
    }

    /// Call it when the group has no lag.
    /// - Parameter letters: the whole dead-letter topic.
    func verify(_ records: [Record], of partition: Int32, letters: [Record], saw: (Coverage) -> Void) throws(SimulationFailure) {
        let byOffset = Dictionary(grouping: deliveries.filter { $0.partition == partition }, by: \.offset)
        let own = letters.filter { Self.header("group", of: $0) == group && Self.header("partition", of: $0) == "\(partition)" }
        let lettersByOffset = Dictionary(grouping: own) { Self.header("offset", of: $0) }
        var previous: [ByteBuffer: (deliveries: [Delivery], isDead: Bool)] = [:]
        for record in records {
            let deliveries = byOffset[record.offset] ?? []
            let letters = lettersByOffset["\(record.offset)"] ?? []
            var problem = problem(withEndOf: record, deliveries, letters)
            for one in deliveries { for other in deliveries where other !== one { problem = problem ?? conflict(one, other, saw) } }
            if ordersByKey, let key = record.key, let before = previous.updateValue((deliveries, !letters.isEmpty), forKey: key),
                let first = deliveries.first?.received.time
            {
                let wasFinished = before.isDead || before.deliveries.contains { $0.mayHaveAcceptedAt ?? .max <= first }
                if !wasFinished || before.deliveries.contains(where: { $0.requested.time > first }) {
                    problem = "overtook the previous record of its key"
                }
                if before.deliveries.count > 1 { saw(.keyWaitedForRetry) }
            }
            if let problem { throw SimulationFailure(.safety, "share group \(group): record \(partition)@\(record.offset) \(problem)") }
            if !letters.isEmpty { saw(.deadLetterWritten) }
        }
    }

    private func problem(withEndOf record: Record, _ deliveries: [Delivery], _ letters: [Record]) -> String? {
        if deliveries.contains(where: { $0.count > Self.deliveryLimit }) { return "was delivered too often" }
        guard let letter = letters.first else {
            return deliveries.contains { $0.mayHaveAcceptedAt != nil } ? nil : "was neither accepted nor written as a dead letter"
        }
        if letters.count > 1 { return "has \(letters.count) dead letters" }
        if deliveries.contains(where: { $0.mayHaveAcceptedAt != nil && $0.confirmed != nil }) {
            return "was accepted, and has a dead letter"
        }
        // Responses can be lost, so the workers may have seen fewer deliveries than the letter counts.
        let wasRejected = deliveries.contains { $0.acknowledgement?.verdict == .reject && !$0.isRefused }
        let isExhausted = Self.header("delivery.count", of: letter) == "\(Self.deliveryLimit)"
        guard wasRejected || isExhausted else { return "became a dead letter too early" }
        return letter.key == record.key && letter.value == record.value ? nil : "differs from its dead letter"
    }

    private func conflict(_ one: Delivery, _ other: Delivery, _ saw: (Coverage) -> Void) -> String? {
        if other.received.elections > one.received.elections { saw(.redeliveredByNewLeader) }
        guard let (verdict, sent) = one.acknowledgement, let confirmed = one.confirmed else { return nil }
        if verdict != .release, other.requested.time > confirmed.time { return "was delivered after its acknowledgement had succeeded" }
        guard let held = one.held else { return nil }
        if other.held?.overlaps(held) ?? false, !isForwarded || one.count == other.count { return "was held by two workers" }
        guard verdict == .release, other.count > one.count, other.received.clockJumps == sent.clockJumps,
            !isForwarded || other.requested.time > confirmed.time
        else { return nil }
        saw(.retryAwaited)
        // A new leader reads the due time on its own clock.
        let waited =
            other.received.elections == sent.elections
            ? (other.received.time - sent.time) / 900_000 : (other.received.wallClocks.max() ?? 0) - (sent.wallClocks.min() ?? 0)
        return waited >= Self.backoffMilliseconds << Int64(one.count - 1) ? nil : "was delivered before it was due"
    }

    static func header(_ name: String, of letter: Record) -> String? {
        letter.headers.last { String(buffer: $0.name) == "__dlq.errors.\(name)" }?.value.map { String(buffer: $0) }
    }
}

import KafkaRecords
import NIOCore

/// What the workers of a share group have seen while a ``ShareGroupOperator`` changed it, and the rules of order per key that still hold.
final class OperatedHistory {
    private typealias Delivery = DeliveryHistory.Delivery

    /// A redrive or a reset, which makes finished records unfinished again.
    final class Revival {
        let partition: Int32
        /// nil for a reset to the first record.
        var offsets: [Int64]?
        let sent: Int64
        /// When it was known to have taken effect.
        var confirmed: Int64?

        init(partition: Int32, offsets: [Int64]?, sent: Int64) {
            self.partition = partition
            self.offsets = offsets
            self.sent = sent
        }
    }

    let workers: DeliveryHistory
    var revivals: [Revival] = []

    init(isForwarded: Bool) {
        workers = DeliveryHistory(group: "operated-workers", ordersByKey: true, isForwarded: isForwarded)
        workers.notesOrdering = true
    }

    func verify(_ records: [Record], of partition: Int32, saw: (Coverage) -> Void) throws(SimulationFailure) {
        let byOffset = Dictionary(grouping: workers.deliveries.filter { $0.partition == partition }, by: \.offset)
        let byKey = Dictionary(grouping: records, by: \.key)
        let known = revivals.filter { $0.partition == partition }
        for record in records {
            for delivery in byOffset[record.offset] ?? [] where Self.wasOrdered(delivery) {
                for other in byKey[record.key] ?? [] where other.offset != record.offset {
                    let others = byOffset[other.offset] ?? []
                    let name = "share group \(workers.group): record \(partition)@\(record.offset)"
                    if others.contains(where: { isHeld($0, during: delivery, known) }) {
                        throw SimulationFailure(.safety, "\(name) was delivered while a worker held \(other.offset), of the same key")
                    }
                    guard other.offset < record.offset else { continue }
                    let revival = known.last {
                        $0.confirmed ?? .max < delivery.requested.time && ($0.offsets?.contains(other.offset) ?? true)
                    }
                    guard others.contains(where: { Self.mayHaveFinished($0, from: revival?.sent ?? 0, until: delivery.received.time) })
                    else { throw SimulationFailure(.safety, "\(name) overtook \(other.offset), of the same key") }
                    if let revival { saw(revival.offsets == nil ? .keyOrderAfterReset : .keyOrderAfterRedrive) }
                }
            }
        }
    }

    private static func wasOrdered(_ delivery: Delivery) -> Bool {
        let requested = delivery.requested
        let received = delivery.received
        return requested.orderedVersions != nil && requested.orderedVersions == received.orderedVersions
            && requested.elections == received.elections
    }

    private static func mayHaveFinished(_ delivery: Delivery, from start: Int64, until end: Int64) -> Bool {
        guard let (verdict, sent) = delivery.acknowledgement, verdict != .release, !delivery.isRefused else { return false }
        return sent.time <= end && delivery.confirmed?.time ?? .max >= start
    }

    /// A reset, or a broken link between two nodes, ends a lock without the worker's knowledge.
    private func isHeld(_ other: Delivery, during delivery: Delivery, _ known: [Revival]) -> Bool {
        guard !workers.isForwarded, let held = other.held, let end = other.confirmed?.time else { return false }
        let mayBeReset = known.contains { $0.offsets == nil && $0.sent <= end && $0.confirmed ?? .max >= other.requested.time }
        return !mayBeReset && held.lowerBound < delivery.requested.time && delivery.received.time < held.upperBound
    }
}

import DequeModule
import Environment
import KafkaProtocol
import NIOCore
import Storage

/// The batches that wait for the busy partitions of one core, in order of arrival. Confined to its core.
///
/// Rejecting such a batch would let the producer's later batches overtake its retry. Its request stays in flight instead, so the node soon
/// stops reading from that connection.
package final class AppendQueues: CorePart {
    private struct Waiting {
        let batch: AppendBatch
        /// The batch is charged here as well as with its request, because it outlives a closed connection and a timeout.
        let share: ClientShare
        let proceed: () -> Void
    }

    package let runtime: CoreRuntime
    private let engine: any StorageEngine
    private let budget: NodeBudget
    /// Batches are rejected at twice this size. Only forwarded requests that their clients have abandoned can get past the budget so far.
    private let budgetBytes: Int
    private var bytes = 0
    private var queues: [RaftGroupID: Deque<Waiting>] = [:]
    /// The keys of `queues`, in the order in which they get room.
    private var order = Deque<RaftGroupID>()
    /// How many batches have had to wait.
    package private(set) var delayedCount = 0

    init(runtime: CoreRuntime, engine: any StorageEngine, budget: NodeBudget, limits: ConnectionLimits) {
        self.runtime = runtime
        self.engine = engine
        self.budget = budget
        // One request may be larger than the whole budget.
        budgetBytes = max(budget.bytesMax, limits.requestBytesInFlightMax, limits.frameBytesMax)
    }

    package static func part(of core: GatewayCore) -> AppendQueues { core.appendQueues }

    /// Appends a batch after those that are waiting for its partition.
    /// - Parameter deadline: a batch that still waits then is rejected, and never written.
    func append(
        _ batch: AppendBatch, to group: RaftGroupID, from client: ClientShare, until deadline: Instant? = nil,
        done: @escaping (Result<AppendOutcome, StorageError>) -> Void
    ) {
        guard mustWait(batch, for: group) else { return engine.append(batch, to: group, done: done) }
        if let deadline { return hold(batch, for: group, from: client, until: deadline, done: done) }
        let isQueued = enqueue(batch, for: group, from: client) { [engine] in engine.append(batch, to: group, done: done) }
        if !isQueued { done(.failure(.overloaded)) }
    }

    private func hold(
        _ batch: AppendBatch, for group: RaftGroupID, from client: ClientShare, until deadline: Instant,
        done: @escaping (Result<AppendOutcome, StorageError>) -> Void
    ) {
        var timer: Timers.ID?
        let isQueued = enqueue(batch, for: group, from: client) { [engine, runtime] in
            guard let pending = timer.take() else { return }
            runtime.cancelTimer(pending)
            engine.append(batch, to: group, done: done)
        }
        guard isQueued else { return done(.failure(.overloaded)) }
        timer = runtime.setTimer(at: deadline) { [engine] in
            guard timer.take() != nil else { return }
            engine.noteRejected(batch, in: group)
            done(.failure(.notForwarded(.notEnoughReplicas, reason: "The topic is a mirror, and could not forward the records in time")))
        }
    }

    func mustWait(_ batch: AppendBatch, for group: RaftGroupID) -> Bool { queues[group] != nil || engine.isBusy(for: batch, in: group) }

    /// Calls `proceed` when the batch is next, and its partition is not busy.
    /// - Returns: false if too much is waiting. `proceed` is not called then.
    func enqueue(_ batch: AppendBatch, for group: RaftGroupID, from client: ClientShare, proceed: @escaping () -> Void) -> Bool {
        guard bytes / 2 < budgetBytes else { return false }
        let share = budget.join(client.key)
        budget.take(batch.bytes.readableBytes, for: share)
        bytes += batch.bytes.readableBytes
        delayedCount += 1
        if queues[group] == nil { order.append(group) }
        queues[group, default: []].append(Waiting(batch: batch, share: share, proceed: proceed))
        return true
    }

    /// Passes on the batches for which there is room now. Call it after replication's part of every turn.
    func advance() {
        for _ in 0..<order.count {
            let group = order.removeFirst()
            while let next = queues[group]?.first, !engine.isBusy(for: next.batch, in: group) {
                queues[group]?.removeFirst()
                bytes -= next.batch.bytes.readableBytes
                budget.give(next.batch.bytes.readableBytes, for: next.share)
                budget.leave(next.share)
                next.proceed()
            }
            if queues[group]?.isEmpty ?? true { queues[group] = nil } else { order.append(group) }
        }
    }
}

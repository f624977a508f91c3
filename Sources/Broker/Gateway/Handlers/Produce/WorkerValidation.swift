import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Validates the batches of one Produce request on worker threads, in order, while the connection's later requests wait in its
/// ``RequestBacklog``. Confined to the connection's core.
///
/// Each job does a bounded amount of work. A batch that exceeds a whole job goes to the one thread for large batches, so that it delays no
/// ordinary batch, and the node decompresses only one such batch at a time.
final class WorkerValidation {
    struct Batch: Sendable {
        var records: ByteBuffer
        var policy: TopicRecordPolicy
        /// Milliseconds since the epoch.
        var now: Int64
        var validator: (any BatchValidator)?

        /// - Parameter isCurrent: see ``BatchValidator/check(_:limit:isCurrent:)``.
        /// - Returns: nil if the batch needs more work than is left.
        func validate(version: Int16, within allowance: inout ValidationAllowance, isCurrent: Bool = false) -> BatchVerdict? {
            do throws(RecordsError) {
                guard let batch = try ProducedRecords.accept(records, version: version, policy: policy, now: now, within: &allowance) else {
                    return nil
                }
                return try validator?.check(batch, limit: policy.decompressedBytesMax, isCurrent: isCurrent) ?? .accepted(batch)
            } catch {
                return .rejected(error)
            }
        }
    }

    private struct Progress: Sendable {
        var results: [BatchVerdict] = []
        var decompressedBytes = 0
        /// The next batch's validator, if it must catch up first.
        var outdated: (any BatchValidator)?
    }

    /// The work of one job: see `ValidationAllowance`.
    static let jobWork = 16 << 20
    /// Batches in one job, which the core then appends in one turn.
    private static let jobBatchesMax = 1000
    /// A request that keeps the worker threads busy for this long is logged.
    private static let reportedTime = Duration.seconds(1)

    private let batches: [Batch]
    private let request: Request
    private let handler: ProduceHandler
    private let outlivesConnection: Bool
    private let backlog: RequestBacklog
    private let validated: (Int, BatchVerdict) -> Void
    private let done: (_ validatedCount: Int) -> Void
    private var position = 0
    private var decompressedBytes = 0
    private var time = Duration.zero
    /// Whether a validator has caught up for this request; nil until it has tried.
    private var hasCaughtUp: Bool?

    ///
    /// - Parameters:
    /// - outlivesConnection: whether to continue after the connection has closed. A client that awaits a response resends the request.
    /// - validated: gets each batch's position and result, in order.
    /// - done: gets the number of results. The remaining batches exceed `ConnectionLimits.requestDecompressedBytesMax`, or their connection
    ///   has closed.
    init(
        _ batches: [Batch], of request: Request, handler: ProduceHandler, outlivesConnection: Bool,
        validated: @escaping (Int, BatchVerdict) -> Void, done: @escaping (_ validatedCount: Int) -> Void
    ) {
        self.batches = batches
        self.request = request
        self.handler = handler
        self.outlivesConnection = outlivesConnection
        self.validated = validated
        self.done = done
        backlog = RequestBacklog.block(after: request, starter: handler.starter)
    }

    func start() { runJob(isLarge: false) }

    private func runJob(isLarge: Bool) {
        let batches = batches[position...].prefix(isLarge ? 1 : Self.jobBatchesMax)
        let version = request.version
        let bytesLeft = request.connection.coreConnections.limits.requestDecompressedBytesMax - decompressedBytes
        handler.workers.run(for: request, isLarge: isLarge) { [hasCaughtUp] in
            var allowance = isLarge ? ValidationAllowance.unlimited : ValidationAllowance(Self.jobWork)
            var progress = Progress()
            for batch in batches {
                guard progress.decompressedBytes < bytesLeft,
                    let result = batch.validate(version: version, within: &allowance, isCurrent: hasCaughtUp == true)
                else {
                    break
                }
                if result.isUndecided, hasCaughtUp == nil { progress.outdated = batch.validator }
                if progress.outdated != nil { break }
                progress.results.append(result)
                progress.decompressedBytes = allowance.decompressedBytes
            }
            return progress
        } done: { [self] (progress: Progress, took: Duration) in
            time += took
            advance(by: progress)
        }
    }

    private func catchUp(_ validator: any BatchValidator) {
        _ = handler.runtime.ask { respond in
            validator.catchUp(done: respond)
            return {}
        } done: { [self] (isCurrent: Bool) in
            hasCaughtUp = isCurrent
            runJob(isLarge: false)
        }
    }

    private func advance(by progress: Progress) {
        decompressedBytes += progress.decompressedBytes
        for result in progress.results {
            validated(position, result)
            position += 1
        }
        let isAbandoned = !request.connection.isOpen && !outlivesConnection
        let isOverLimit =
            position < batches.count && decompressedBytes >= request.connection.coreConnections.limits.requestDecompressedBytesMax
        guard position == batches.count || isAbandoned || isOverLimit else {
            if let validator = progress.outdated { return catchUp(validator) }
            return runJob(isLarge: progress.results.isEmpty)
        }
        if isOverLimit || time >= Self.reportedTime {
            let rest = isOverLimit ? "; its further batches exceed limits.connections.request-decompressed-bytes-max" : ""
            request.connection.coreConnections.report(
                .decompression, of: request.connection,
                "a Produce request of \(request.body.readableBytes) bytes decompressed to \(decompressedBytes) bytes in \(time.milliseconds) ms\(rest)"
            )
        }
        request.connection.produces.expectsLargeBatches = decompressedBytes > TurnAllowances.workPerTurn
        // Later requests must not be appended after the gap.
        if isAbandoned { backlog.discard() }
        done(position)
        backlog.unblock()
    }
}

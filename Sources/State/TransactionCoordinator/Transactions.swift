package import Coordination
package import Environment
import KafkaProtocol

/// The broker settings that decisions on transactions depend on. Replay never reads them.
package struct TransactionSettings: Equatable, Sendable {
    /// `transaction.max.timeout.ms`.
    package var timeoutMillisecondsMax: Int32
    /// `transactional.id.expiration.ms`.
    package var expirationMilliseconds: Int64
    /// `transaction.remove.expired.transaction.cleanup.interval.ms`.
    package var expiryInterval: Duration
    /// The first epoch of a new producer id. Only simulations raise it, to reach the last epoch quickly.
    package var firstEpoch: Int16 = 0

    package init(timeoutMillisecondsMax: Int32, expirationMilliseconds: Int64, expiryInterval: Duration) {
        self.timeoutMillisecondsMax = timeoutMillisecondsMax
        self.expirationMilliseconds = expirationMilliseconds
        self.expiryInterval = expiryInterval
    }
}

/// Counts committed and aborted transactions.
package struct TransactionTally: Sendable {
    package private(set) var committed: UInt64 = 0
    package private(set) var aborted: UInt64 = 0

    mutating func note(commits: Bool) { if commits { committed += 1 } else { aborted += 1 } }
}

/// Hands out producer ids that no producer has had.
package protocol ProducerIDSource {
    /// - Returns: nil if none is available yet. The client then has to retry.
    func takeProducerID() -> Int64?
}

/// The coordinator of one shard's transactional ids, while this node leads the shard. Confined to the core that owns the shard.
///
/// One record, ``TransactionRecord/Change/ending(commits:endedAs:producer:former:participants:)``, commits or aborts a transaction. Its
/// markers are resent, also by the next leader, until all participants have written them.
package final class Transactions: CoordinatorLogic {
    package private(set) var image = TransactionsImage()
    /// Read at every decision; the host sets it when the node's settings change.
    package var settings: TransactionSettings
    let producerIDs: any ProducerIDSource
    /// Commits and aborts whose markers are not all written yet.
    var open = NameTable<OpenOutcome>()
    /// Parked requests by transactional id. A request waits only while its id is in ``open``.
    var waiting = NameTable<[WaitingForOutcome]>()
    /// When unconfirmed markers are sent again; nil if there are none.
    var retryAt: Instant?
    /// The timeouts of open transactions. Each id has one valid entry, which may fire before its actual deadline.
    var timeouts = TimeQueue<String>()
    var deadlines = NameTable<Deadline>()
    var expiryAt = Instant.distantFuture
    /// Counted since this node became the leader.
    package private(set) var tally = TransactionTally()
    package private(set) lazy var commitHold = CommitHold(self)
    package private(set) lazy var recoveryFence = RecoveryFence(self)
    private(set) lazy var carried = CarriedParticipants(self)
    /// The position of the current scan for expired ids.
    var expiryScan = NameCursor()
    /// The inherited ids whose memory is not counted yet; nil if there are none.
    private var uncounted: NameCursor?
    package let memory: ShardMemory<TransactionFootprint>

    struct OpenOutcome {
        var unwritten: Set<RaftGroupID>
        var sentAt: Instant?
    }

    struct Deadline {
        var at: Instant
        var armedAt: Instant
        /// The transaction began under an earlier coordinator. Its remaining time is not computed yet, since only a decision has the
        /// wall-clock time.
        var isInherited = false
    }

    package init(
        settings: TransactionSettings, producerIDs: any ProducerIDSource,
        memory: ShardMemory<TransactionFootprint> = ShardMemory()
    ) {
        self.producerIDs = producerIDs
        self.memory = memory
        self.settings = settings
    }

    /// Replays a record on the pending image and adds it to the decision. An operation has no other way to change the image.
    func log(_ change: TransactionRecord.Change, of name: String, in decision: inout TransactionDecision) {
        if case .ending(let commits, _, _, _, _) = change, image.transactions[name]?.isMirrored != true { tally.note(commits: commits) }
        let record = TransactionRecord(name, at: decision.wallTime, change)
        image.replay(record)
        memory.update(name) { $0 = TransactionFootprint(name, image.transactions[name]) }
        decision.log(record)
    }

    // MARK: - CoordinatorLogic

    package func lead(_ image: TransactionsImage, at now: Instant, in cluster: any ClusterContext) {
        resign(.outcomeUnknown)
        self.image = image
        expiryAt = now + settings.expiryInterval
        for (name, transaction) in image.active {
            if transaction.phase == .ongoing {
                watch(name, for: .zero, at: now)
                deadlines[name]?.isInherited = true
            }
            carried.inherit(name, transaction, at: now)
            if transaction.endedAs != nil { open[name] = OpenOutcome(unwritten: transaction.participants) }
        }
        // Resend the markers from a decision, because its effects wait until everything in the image is committed.
        if !open.isEmpty { retryAt = now }
        recoveryFence.lead(at: now)
        uncounted = NameCursor()
        countInherited()
    }

    /// Counts the memory of the next inherited ids. Requests are served meanwhile, against a total that is still too low.
    private func countInherited() {
        guard var cursor = uncounted else { return }
        for _ in 0..<NameCursor.stepsPerTurn {
            guard let name = cursor.next(in: image.transactions) else { break }
            memory.update(name) { $0 = TransactionFootprint(name, image.transactions[name]) }
        }
        uncounted = cursor.peek(in: image.transactions) == nil ? nil : cursor
    }

    package var largeTables: any Sendable { (image, memory.table) }

    package func resign(_ error: CoordinatorError) {
        let unanswered = waiting.inOrder.flatMap(\.value)
        waiting = NameTable()
        for one in unanswered { one.fail(error) }
        commitHold.resign(error)
        image = TransactionsImage()
        memory.removeAll()
        tally = TransactionTally()
        open = NameTable()
        carried.forgetAll()
        retryAt = nil
        timeouts = TimeQueue()
        deadlines = NameTable()
        expiryAt = .distantFuture
        expiryScan = NameCursor()
        uncounted = nil
    }

    package var nextDeadline: Instant? {
        if uncounted != nil { return Instant(nanoseconds: .min) }
        let next = min(expiryAt, retryAt ?? .distantFuture, timeouts.nextTime ?? .distantFuture, commitHold.deadline ?? .distantFuture)
        return next == .distantFuture ? nil : next
    }

    package func timePassed(topics: any TopicView, _ decision: inout TransactionDecision) {
        commitHold.timePassed(&decision)
        resendMarkers(&decision)
        recoveryFence.fenceIfRestored(&decision)
        abortLate(&decision)
        forgetIdle(&decision)
        countInherited()
    }
}

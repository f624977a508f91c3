import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import Storage
import TransactionCoordinator

/// Reports the transactions that should have ended, whatever holds them up. It shares the rounds of ``LogRetention``. Confined to its core.
///
/// A coordinator knows the timeout of each transaction. A participant knows only the longest that is allowed, unless no coordinator lists
/// the transaction.
final class StalledTransactionWatch {
    private enum Wait: Hashable {
        case records(RaftGroupID, firstOffset: Int64)
        case offsets(RaftGroupID, producerID: Int64, number: UInt64)
        case coordinator(id: String, serial: UInt64, isEnding: Bool)
    }

    /// How long a transaction may be overdue.
    private static let grace: Duration = .seconds(30)
    /// So many rounds must have seen a wait, so that a pause of the process is none.
    private static let roundsMin = 3

    private let context: CoreContext
    private var waits: [Wait: (due: Instant, rounds: Int)] = [:]
    /// What the current round has found, with its timeout. Nil stands for the longest.
    private var found: [(wait: Wait, timeout: Duration?)] = []
    private var problem: NodeProblem?

    init(_ context: CoreContext) { self.context = context }

    /// Call it for each partition, and then ``finishRound()``.
    func inspect(_ partition: Partition) {
        guard partition.isLeading, partition.lastStableOffset < partition.highWatermark, !partition.hasSource else { return }
        found.append((.records(partition.group, firstOffset: partition.lastStableOffset), nil))
    }

    /// No coordinator lists this transaction, so it is overdue from now on.
    func noteHanging(in group: RaftGroupID, firstOffset: Int64) {
        let wait = Wait.records(group, firstOffset: firstOffset)
        if let due = waits[wait]?.due { waits[wait]?.due = min(due, context.environment.clock.now) }
    }

    func finishRound() {
        inspectShards()
        let now = context.environment.clock.now
        let before = waits
        let settings = context.configuration.brokerSettings(in: context.gateway.metadata)
        let longest = Duration.milliseconds(settings[BrokerConfigs.transactionMaxTimeoutMilliseconds])
        waits = [:]
        for (wait, timeout) in found { waits[wait] = before[wait].map { ($0.due, $0.rounds + 1) } ?? (now + (timeout ?? longest), 1) }
        found = []
        report(waits.filter { $1.rounds >= Self.roundsMin && now >= $1.due + Self.grace }.keys.map(describe))
    }

    private func inspectShards() {
        for shard in context.gateway.coordinators.all where shard.isLeading {
            for open in shard.image.transactional.allOpen {
                found.append((.offsets(shard.group, producerID: open.producerID, number: open.number), nil))
            }
        }
        for shard in context.gateway.transactions.all where shard.isLeading {
            for (id, transaction) in shard.image.active where transaction.isOpen {
                let isEnding = transaction.endedAs != nil
                let timeout = Duration.milliseconds(isEnding ? 0 : transaction.timeoutMilliseconds)
                found.append((.coordinator(id: id, serial: transaction.serial, isEnding: isEnding), timeout))
            }
        }
    }

    private func describe(_ wait: Wait) -> String {
        switch wait {
        case .records(let group, let offset):
            "a transaction that should have ended blocks read_committed consumers of \(context.names(of: [group])) at offset \(offset)"
        case .offsets(let group, let producer, _):
            "a transaction of producer \(producer) that should have ended blocks offsets in \(context.names(of: [group]))"
        case .coordinator(let id, _, let isEnding):
            "the transaction of \(id.prefix(bytesMax: 200)) "
                + (isEnding ? "cannot write all its markers" : "is still open after its timeout")
        }
    }

    private func report(_ texts: [String]) {
        let current = texts.min().map {
            NodeProblem(
                .transactionStalled, $0 + (texts.count > 1 ? " (and \(texts.count - 1) more)" : ""),
                remedy: "fix the partitions and coordinators that are unavailable; otherwise run `martlet transactions abort` with the "
                    + "transactional id, or with `--topic` and `--partition`")
        }
        guard current != problem else { return }
        if let current, problem == nil { context.environment.log(.warning, current.text) }
        problem = current
        context.problems.set("transactions-\(context.index)", current)
    }
}

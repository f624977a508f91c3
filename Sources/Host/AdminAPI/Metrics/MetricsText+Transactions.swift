import Environment
import PrometheusText
import TransactionCoordinator

extension MetricsText {
    mutating func writeTransactions(_ survey: Survey) {
        let shards = survey.cores.flatMap(\.transactions)
        var ended = (committed: UInt64(0), aborted: UInt64(0))
        var counts = (open: 0, ending: 0, idle: 0)
        var oldest = Int64.max
        for shard in shards {
            ended.committed += shard.tally.committed
            ended.aborted += shard.tally.aborted
            for (_, transaction) in shard.image.transactions {
                switch transaction.phase {
                case .empty, .committed, .aborted: counts.idle += 1
                case .ongoing: counts.open += 1
                case .committing, .aborting: counts.ending += 1
                }
                if transaction.isOpen, let began = transaction.startedAt { oldest = min(oldest, began.milliseconds) }
            }
        }
        begin(.transactionalIDs)
        add(counts.open, "open")
        add(counts.ending, "ending")
        add(counts.idle, "idle")
        begin(.oldestTransaction)
        add(oldest == .max ? 0 : max(0, survey.node.environment.clock.wallTime.milliseconds - oldest) / 1000)
        begin(.transactionsEnded)
        add(ended.committed, "committed")
        add(ended.aborted, "aborted")
    }
}

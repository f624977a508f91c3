import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient
import KafkaProtocol

struct AbortTransactions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "abort", abstract: "Abort open transactions, so that read_committed consumers can continue.",
        discussion: """
            With transactional ids, the command asks their coordinator to abort. The producer that uses such an id is fenced: most \
            applications recover by themselves, and others must be restarted. With --topic and --partition, it aborts the oldest \
            open transaction in that partition only. Use this for a hanging transaction that no coordinator knows.

            EXAMPLES
              martlet transactions abort payments-1
              martlet transactions abort --topic orders --partition 3
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Transactional ids.") var ids: [String] = []

    @Option(help: "The topic of the partition.") var topic: [String] = []

    @Option(help: "The partition's number.") var partition: [Int32] = []

    @OptionGroup var confirmation: Confirmation

    func validate() throws {
        try requireSingleValue(topic, of: "--topic")
        try requireSingleValue(partition, of: "--partition")
        guard topic.isEmpty == partition.isEmpty else { throw ValidationError("--topic and --partition must be given together") }
        guard ids.isEmpty != topic.isEmpty else {
            throw ValidationError("name transactional ids, or a partition with --topic and --partition")
        }
    }

    func run() async throws {
        // Ask before the look-ups, which would be stale by the time of the answer.
        let target = ids.isEmpty ? "the partition's oldest open transaction" : "the open transactions of \(ids.joined(separator: ", "))"
        try confirmation.require("Abort \(target)? This cannot be undone.")
        try await cluster.withClient { client in
            if let topic = topic.first, let partition = partition.first {
                return try await abort(in: TopicPartition(topic, partition), client)
            }
            // Look up all ids first, so that an unknown one aborts nothing.
            let transactions = try zip(ids, try await client.describeTransactions(ids)).map { try client.known($1, $0) }
            for (id, known) in zip(ids, transactions) {
                guard known.summary.isOpen else {
                    Console.line("\(id) has no open transaction")
                    continue
                }
                let isCommitted = known.summary.state == "PrepareCommit"
                if confirmation.dryRun {
                    Console.line("\(id): \(isCommitted ? "already committed" : "would be aborted"); its producer would be fenced")
                    continue
                }
                // If the commit or abort is already decided, this completes it.
                try await client.abortTransaction(of: id, timeoutMs: known.timeoutMs)
                Console.line("\(id): \(isCommitted ? "already committed" : "aborted"); its producer is fenced")
            }
        }
    }

    private func abort(in place: TopicPartition, _ client: KafkaClient) async throws {
        guard let oldest = try await client.oldestTransactions(in: [place])[place] else {
            return Console.line("\(place) has no open transaction")
        }
        if let known = try await client.openTransactions(of: [oldest.producerID]).first {
            throw KafkaClientError.invalid(
                "the transaction at offset \(oldest.offset) of \(place) belongs to \(ShownName(known.summary.id)): "
                    + ShownName(known.summary.id).command("martlet transactions abort")
            )
        }
        if !confirmation.dryRun { try await client.abort(oldest, in: place) }
        let outcome = confirmation.dryRun ? "would abort" : "aborted"
        Console.line("\(place): \(outcome) the transaction of producer \(oldest.producerID) that began at offset \(oldest.offset)")
    }
}

import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient
import KafkaProtocol

struct DescribeTransactions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe", abstract: "Show transactional ids: state, producer, partitions.",
        discussion: """
            EXAMPLES
              martlet transactions describe payments-1
              martlet transactions describe payments-1 payments-2 --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Transactional ids.") var ids: [String]

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        try await cluster.withClient { client in
            for (id, transaction) in zip(ids, try await client.describeTransactions(ids)) {
                let line = TransactionLine(try client.known(transaction, id))
                switch output {
                case .json: try Console.json(line)
                case .table: show(line)
                }
            }
        }
    }

    private func show(_ line: TransactionLine) {
        var head = "\(ShownName(line.id))  state \(line.state)  producer \(line.producer) epoch \(line.producerEpoch ?? -1)"
        head += "  coordinator \(line.coordinator)  timeout \(RebalanceSummary.span(Int64(line.timeoutMs ?? 0)))"
        if let open = line.openForMs { head += "  open for \(RebalanceSummary.span(open))" }
        Console.line(head)
        if let partitions = line.partitions, !partitions.isEmpty { Console.line("  \(partitions.joined(separator: " "))") }
    }
}

extension KafkaClient {
    /// - Throws: an error with advice if the id is unknown.
    nonisolated func known(_ transaction: TransactionDescription?, _ id: String) throws(KafkaClientError) -> TransactionDescription {
        if let transaction { return transaction }
        throw .refused(
            .transactionalIdNotFound, about: "transactional id \(id)",
            detail: "it has not been used recently; `martlet transactions list` shows the known ids")
    }
}

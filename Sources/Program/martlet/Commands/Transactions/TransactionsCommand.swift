import ArgumentParser

struct TransactionsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transactions", abstract: "Find and abort transactions that block read_committed consumers.",
        discussion: """
            Works with any server that speaks the Kafka protocol.

            EXAMPLES
              martlet transactions list --open
              martlet transactions describe payments-1
              martlet transactions abort payments-1
              martlet transactions abort --topic orders --partition 3
            """,
        subcommands: [ListTransactions.self, DescribeTransactions.self, AbortTransactions.self], aliases: ["transaction"])
}

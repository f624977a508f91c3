import ArgumentParser
import Bench
import Platform

struct BenchTransactions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transactions", abstract: "Run transactions. Measures transactions/s, latency and server CPU per transaction.",
        discussion: """
            Each transaction writes records to all partitions and commits a consumer group offset, as a consume-transform-produce \
            application does.

            EXAMPLES
              martlet bench transactions --producers 32 --transactions 50000 --server-pid PID
              martlet bench transactions --probe-dir ./martlet-data
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The topic to write to. Created if it does not exist.") var topic = "bench"
    @Option(help: "The partition count if the topic is created.") var partitions: Int32 = 6
    @Option(help: "Producers, each with a transactional id of its own.") var producers = 1
    @Option(help: "Total number of transactions.") var transactions = 1000
    @Option(help: "Records in each transaction.") var records = 100
    @Option(help: "Bytes of each record.") var recordBytes = 100
    @Flag(inversion: .prefixedNo, help: "Also commit an offset in each transaction.") var offsets = true
    @Option(help: "Prefix of the transactional ids.") var idPrefix = "bench-transactions"
    @Option(help: "Threads of this load generator.") var threads = 1
    @Option(help: "For comparison, append and sync a file in this directory with each transaction. Use a directory on the server's disk.")
    var probeDir: String?
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func run() async throws {
        MemoryTuning.apply()
        var options = TransactionOptions()
        options.topic = topic
        options.partitions = partitions
        options.producers = producers
        options.transactions = transactions
        options.records = records
        options.recordBytes = recordBytes
        options.commitsOffsets = offsets
        options.prefix = idPrefix
        options.threads = threads
        options.probeDirectory = probeDir
        options.serverPID = serverPid
        options.client = try await cluster.checkedClient()
        try Console.json(try await TransactionBench(options, bootstrap: try cluster.addresses()).run())
    }
}

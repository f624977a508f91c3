import ArgumentParser
import Bench
import Platform

struct BenchQueue: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "queue", abstract: "Run the workers of a share group, and compare them with a plain consumer.",
        discussion: """
            Produces records, which one plain consumer and the workers of a temporary share group then read and decode. Only Martlet \
            supports --keys and --release.

            EXAMPLES
              martlet bench queue --workers 8 --records 2000000
              martlet bench queue --keys 10000
              martlet bench queue --rate 200 --records 4000
              martlet bench queue --workers 1000 --release --server-pid PID
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(help: "The topic to use. Created if it does not exist.") var topic = "bench-queue"
    @Option(help: "The partition count if the topic is created.") var partitions: Int32 = 1
    @Option(help: "Members of the share group, each with its own connections.") var workers = 8
    @Option(help: "Total number of records.") var records = 1_000_000
    @Option(help: "Bytes of each record.") var recordBytes = 100
    @Option(help: "Records in each produced batch, and in each fetch of a worker.") var batchRecords: Int32 = 500
    @Option(help: "Use this many keys, and keep the order per key.") var keys = 0
    @Option(help: "Produce this many records per second while reading, and measure the time to their delivery.") var rate: Double?
    @Flag(help: "Release every record, so that all of them wait for a retry.") var release = false
    @Option(help: "Network threads of this load generator.") var threads = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func run() async throws {
        MemoryTuning.apply()
        var options = QueueBenchOptions()
        options.topic = topic
        options.partitions = partitions
        options.workers = workers
        options.keys = keys
        options.records = records
        options.recordBytes = recordBytes
        options.batchRecords = batchRecords
        options.rate = rate
        options.releases = release
        options.threads = threads
        options.serverPID = serverPid
        options.client = try await cluster.checkedClient()
        try Console.json(try await QueueBench(options, bootstrap: try cluster.addresses()).run())
    }
}

import ArgumentParser
import Bench
import Platform

struct BenchProduce: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "produce", abstract: "Produce records. Measures records/s, latency, and server CPU and memory.",
        discussion: """
            The topic is created if it does not exist. Batches are built once and only restamped for each send, so the load \
            generator uses little CPU. "latencyMs" is the time from sending a batch to its response. With --rate it starts when the \
            batch's first record was due.

            EXAMPLES
              martlet bench produce --topic load --partitions 6 --records 5000000 --record-bytes 100
              martlet bench produce --rate 50000 --linger 5 --records 500000
              martlet bench produce --records 2000 --depth 1 --batch-records 1 --probe-dir ./martlet-data
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The topic to write to.") var topic = "bench"
    @Option(help: "Partitions to write to, and the partition count if the topic is created.") var partitions: Int32 = 6
    @Option(help: "The replication factor if the topic is created. Default: the cluster's.") var replicationFactor: Int16?
    @Option(help: "Total number of records.") var records = 1_000_000
    @Option(help: "Bytes of each record's value.") var recordBytes = 100
    @Option(help: "Distinct keys per partition, used in turn; 0 for records without keys.") var keys = 0
    @Option(help: "Maximum bytes per batch, before compression.") var batchBytes = 1_000_000
    @Option(help: "Maximum records per batch.") var batchRecords = 10_000
    @Option(help: ArgumentHelp("How long a record waits for its batch to fill. Only used with --rate.", valueName: "ms")) var linger = 5.0
    @Option(help: ArgumentHelp("all, 1 or 0.")) var acks: Acks = .all
    @Option(help: "none, gzip, snappy, lz4 or zstd.") var codec: Codec = .none
    @Option(help: "Clients, each with a connection to each leader.") var connections = 1
    @Option(help: "Requests in flight, per client.") var depth = 5
    @Flag(help: "Use an idempotent producer, so that no batch is written twice (KIP-98).") var idempotent = false
    @Option(help: ArgumentHelp("Write in transactions of this duration.", valueName: "ms")) var transactionMs: Int?
    @Option(help: "Total records per second. Default: as many as the server accepts.") var rate: Double?
    @Option(help: "Threads of this load generator.") var threads = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?
    @Option(
        help: "Between requests, append and sync the same number of bytes to a file in this directory, for comparison. Needs --depth 1.")
    var probeDir: String?

    func run() async throws {
        MemoryTuning.apply()
        var options = ProduceOptions()
        options.topic = topic
        options.partitions = partitions
        options.replicationFactor = replicationFactor
        options.records = records
        options.recordBytes = recordBytes
        options.keys = keys
        options.batchBytes = batchBytes
        options.batchRecords = batchRecords
        options.linger = .seconds(max(0, linger) / 1000)
        options.acks = acks.number
        options.codec = codec.codec
        options.connections = connections
        options.depth = depth
        options.isIdempotent = idempotent
        options.transactionLength = transactionMs.map { .milliseconds($0) }
        options.rate = rate
        options.threads = threads
        options.serverPID = serverPid
        options.probeDirectory = probeDir
        options.client = try await cluster.checkedClient()
        let report = try await ProduceBench(options, bootstrap: try cluster.addresses()).run()
        try Console.json(report)
        if report.failedRecords > 0 { throw ExitCode.failure }
    }
}

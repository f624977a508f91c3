import ArgumentParser
import Bench
import Platform

struct BenchConsume: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "consume", abstract: "Read a topic from the beginning and measure throughput.",
        discussion: """
            Counts records from the batch headers, without decompressing the batches.

            EXAMPLES
              martlet bench consume --topic load --server-pid PID
              martlet bench consume --topic load --follow --records 1000000
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The topic to read.") var topic = "bench"
    @Option(help: "Stop after this many records. Default: all records that exist when the run starts.") var records: Int?
    @Flag(help: "Keep reading past the end until --records have arrived. Also reports the age of records on arrival.") var follow = false
    @Option(help: "Clients, each with a share of the partitions.") var connections = 1
    @Option(help: "Fetches in flight per client, each for different partitions.") var depth = 1
    @Option(help: "Maximum bytes per fetch response.") var fetchBytes: Int32 = 50 << 20
    @Option(help: "Maximum bytes per partition in a fetch response.") var partitionBytes: Int32 = 1 << 20
    @Option(help: "Minimum bytes that the server waits for before it responds.") var minBytes: Int32 = 1
    @Option(help: ArgumentHelp("Maximum time that the server waits for --min-bytes.", valueName: "ms")) var wait: Int = 500
    @Flag(help: "Check the checksum of every batch.") var verify = false
    @Option(help: "Threads of this load generator.") var threads = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func run() async throws {
        MemoryTuning.apply()
        var options = ConsumeOptions()
        options.topic = topic
        options.records = records
        options.follows = follow
        options.connections = connections
        options.depth = depth
        options.fetchBytes = fetchBytes
        options.partitionBytes = partitionBytes
        options.minBytes = minBytes
        options.wait = .milliseconds(max(0, wait))
        options.verifies = verify
        options.threads = threads
        options.serverPID = serverPid
        options.client = try await cluster.checkedClient()
        let report = try await ConsumeBench(options, bootstrap: try cluster.addresses()).run()
        try Console.json(report)
        if report.gaveUp || report.damagedBatches > 0 { throw ExitCode.failure }
    }
}

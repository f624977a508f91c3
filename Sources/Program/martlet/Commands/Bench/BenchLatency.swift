import ArgumentParser
import Bench
import Platform

struct BenchLatency: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "latency", abstract: "Measure the time from producing a record to consuming it, at a fixed rate.",
        discussion: """
            Each record's time counts from when it was due, which corrects for coordinated omission. The producer uses acks=all, and \
            sends each batch to the next partition.

            EXAMPLES
              martlet bench latency --rate 20000 --partitions 1000 --seconds 60
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The topic to use. It is created if it does not exist.") var topic = "bench"
    @Option(help: "The number of partitions to use.") var partitions: Int32 = 6
    @Option(help: "The replication factor of a new topic. Default: the cluster's.") var replicationFactor: Int16?
    @Option(help: "Records per second.") var rate = 1000.0
    @Option(help: "How long to measure.") var seconds = 30.0
    @Option(help: ArgumentHelp("How long to run before measuring.", valueName: "seconds")) var warmUp = 3.0
    @Option(help: "Bytes of each record's value.") var recordBytes = 100
    @Option(help: ArgumentHelp("How long a record waits for others to join its batch.", valueName: "ms")) var linger = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func run() async throws {
        MemoryTuning.apply()
        var options = LatencyBench.Options()
        options.topic = topic
        options.partitions = partitions
        options.replicationFactor = replicationFactor
        options.rate = rate
        options.seconds = seconds
        options.warmUpSeconds = warmUp
        options.recordBytes = recordBytes
        options.lingerMs = linger
        options.serverPID = serverPid
        options.client = try await cluster.checkedClient()
        let report = try await LatencyBench(options, bootstrap: try cluster.addresses()).run()
        try Console.json(report)
        if report.failedRecords > 0 || report.undeliveredRecords > 0 { throw ExitCode.failure }
    }
}

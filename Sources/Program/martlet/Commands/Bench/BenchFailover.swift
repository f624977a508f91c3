import ArgumentParser
import ClusterTools
import NodeServer

struct BenchFailover: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "failover",
        abstract: "Run a group while you kill its coordinator. Measures the pause, the generation, and lost or repeated records.",
        discussion: """
            A producer writes numbered records to a new topic, and three members consume them and commit after every poll. The command \
            names the group's coordinator, and waits until you kill that node. It deletes the topic and the group at the end, and exits \
            with status 1 if a record is lost. In a clone, cluster/failover runs it, kills the node and starts it again.

            EXAMPLES
              martlet bench failover --output table
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: ArgumentHelp("How long to wait for the coordinator to be killed.", valueName: "seconds")) var wait = 120.0
    @Option(help: "The format of the result.") var output = OutputFormat.json

    func validate() throws {
        guard wait > 0, wait <= 3600 else { throw ValidationError("--wait \(wait): expected more than 0 and at most 3600 seconds") }
    }

    func run() async throws {
        let options = try await cluster.checkedClient()
        let bench = FailoverBench(bootstrap: try cluster.addresses(), options: options, failureWait: .seconds(wait))
        let termination = await Signals.watchTermination()
        let signals = Task { for await _ in termination { bench.interrupt() } }
        defer { signals.cancel() }
        Console.note("starting a producer, and the group \(bench.name) with \(FailoverBench.members) members")
        let report: FailoverBench.Report
        do {
            // cluster/failover reads the node's id from this line.
            report = try await bench.run(announce: { Console.note("node \($0) is the coordinator: kill it now") }, warn: Console.note)
        } catch is CancellationError {
            Console.note("interrupted, so there is no result")
            throw ExitCode(130)
        }
        if output == .json { try Console.json(report) } else { Self.print(report) }
        if report.lostRecords > 0 { throw ExitCode.failure }
    }

    private static func print(_ report: FailoverBench.Report) {
        var generation = "not reported by this server"
        if let before = report.generationBefore, let after = report.generationAfter {
            generation = "\(before) before, \(after) after: " + (before == after ? "no rebalance" : "the group rebalanced")
        }
        Console.line("coordinator   node \(report.failedNode) failed, node \(report.newCoordinator) took over")
        Console.line("pause         \(report.commitPauseMs) ms in offset commits, \(report.producePauseMs) ms in producing")
        Console.line("generation    \(generation)")
        Console.line("records       \(report.records) acknowledged, \(report.lostRecords) lost, \(report.repeatedRecords) repeated")
    }
}

import ArgumentParser
import Bench
import Platform

struct BenchCommit: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "commit", abstract: "Commit offsets from many groups. Measures commits/s, latency and server CPU per commit.",
        discussion: """
            Each committer is a group without members and has its own connection. With --depth above 1 it sends requests without \
            waiting for responses.

            EXAMPLES
              martlet bench commit --committers 32 --commits 200000 --server-pid PID
              martlet bench commit --committers 8 --depth 64 --commits 1000000
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "The topic to commit offsets for. Created if it does not exist.") var topic = "bench"
    @Option(help: "Partitions to commit for, and the partition count if the topic is created.") var partitions: Int32 = 6
    @Option(help: "Number of groups, each with its own connection.") var committers = 32
    @Option(help: "Total number of commits.") var commits = 200_000
    @Option(help: "Partitions in each commit.") var offsets = 1
    @Option(help: "Commits in flight, per committer.") var depth = 1
    @Option(help: "Prefix of the group names.") var groupPrefix = "bench-commit"
    @Option(help: "Threads of this load generator.") var threads = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func run() async throws {
        MemoryTuning.apply()
        var options = CommitOptions()
        options.topic = topic
        options.partitions = partitions
        options.committers = committers
        options.commits = commits
        options.offsetsPerCommit = offsets
        options.depth = depth
        options.groupPrefix = groupPrefix
        options.threads = threads
        options.serverPID = serverPid
        options.client = try await cluster.checkedClient()
        let report = try await CommitBench(options, bootstrap: try cluster.addresses()).run()
        try Console.json(report)
        if report.failed > 0 { throw ExitCode.failure }
    }
}

import ArgumentParser

struct BenchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Benchmark any cluster that speaks the Kafka protocol.",
        discussion: """
            Prints one line of JSON. With --server-pid it also reports that process's CPU and memory use, so that one program can \
            compare different servers.

            EXAMPLES
              martlet bench produce --topic load --partitions 6 --records 5000000 --server-pid PID
              martlet bench consume --topic load
              martlet bench commit --committers 32
              martlet bench transactions --producers 32
              martlet bench rebalance --rounds 100
              martlet bench produce --records 2000 --depth 1 --batch-records 1 --probe-dir ./martlet-data
            """,
        subcommands: [
            BenchProduce.self, BenchConsume.self, BenchCommit.self, BenchTransactions.self, BenchGroups.self, BenchRebalance.self,
            BenchAssignment.self, BenchLatency.self, BenchQueue.self, BenchFailover.self,
        ])
}

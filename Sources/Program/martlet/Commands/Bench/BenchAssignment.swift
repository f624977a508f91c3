import ArgumentParser
import Bench
import GroupAssignment
import Platform

extension Assignor: ExpressibleByArgument {}

struct BenchAssignment: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "assignment", abstract: "Time Martlet's server-side assignors on a generated group. Needs no cluster.",
        discussion: """
            Computes a group's first assignment, and then those after one member and after half of the members leave and join again. \
            "moved" counts the partitions that were taken from members that stayed.

            EXAMPLES
              martlet bench assignment
              martlet bench assignment --topics-per-member 10 --racks 3
              martlet bench assignment --assignor range --topics 1
            """)

    @Option(help: "The assignor.") var assignor = Assignor.uniform
    @Option(help: "Members in the group.") var members = 10_000
    @Option(help: "Total number of partitions in all topics.") var partitions = 100_000
    @Option(help: "Number of topics.") var topics = 1000
    @Option(help: "Each member subscribes to this many random topics. Default: all members subscribe to all topics.")
    var topicsPerMember: Int?
    @Option(help: "Spread the members and the partitions over this many racks.") var racks = 0
    @Option(help: "How often each assignment is computed. The median time is reported.") var runs = 5

    func run() throws {
        MemoryTuning.apply()
        var options = AssignmentBench.Options()
        options.assignor = assignor
        options.members = members
        options.partitions = partitions
        options.topics = topics
        options.topicsPerMember = topicsPerMember
        options.racks = racks
        options.runs = runs
        var bench = try AssignmentBench(options)
        try Console.json(bench.run())
    }
}

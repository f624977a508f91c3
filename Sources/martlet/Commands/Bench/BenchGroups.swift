import ArgumentParser
import Bench
import Platform

struct BenchGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "Run many members in many groups. Measures time until all are stable, heartbeats, memory and ListGroups.",
        discussion: """
            "generatorLagMs" is the load generator's own delay. That part of the heartbeat latency is not caused by the server.

            EXAMPLES
              martlet bench groups --members 1000 --groups 100 --server-pid PID
              martlet bench groups --members 0 --offset-groups 10000 --offsets 50000
              martlet bench groups --members 300 --groups 100 --heartbeat 100 --seconds 30
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "Total number of members in all groups; 0 for none.") var members = 1000
    @Option(help: "Groups with members.") var groups = 100
    @Option(help: ArgumentHelp("Heartbeat interval.", valueName: "ms")) var heartbeat = 3000
    @Option(help: ArgumentHelp("Session timeout.", valueName: "ms")) var sessionTimeout = 45_000
    @Option(help: ArgumentHelp("How long heartbeats are measured.", valueName: "seconds")) var seconds = 10.0
    @Option(help: "Groups without members to commit offsets for before the run.") var offsetGroups = 0
    @Option(help: "Total number of committed offsets in those groups.") var offsets = 0
    @Option(help: "Number of ListGroups requests to time.") var lists = 5
    @Option(help: "The topic that members subscribe to and offsets are committed for.") var topic = "bench"
    @Option(help: "Prefix of the group names.") var groupPrefix = "bench-groups"
    @Option(help: "Threads of this load generator.") var threads = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func run() async throws {
        MemoryTuning.apply()
        var options = GroupsOptions()
        options.members = members
        options.groups = groups
        options.heartbeatInterval = .milliseconds(heartbeat)
        options.sessionTimeout = .milliseconds(sessionTimeout)
        options.measured = .seconds(max(0, seconds))
        options.offsetGroups = offsetGroups
        options.offsets = offsets
        options.lists = lists
        options.topic = topic
        options.groupPrefix = groupPrefix
        options.threads = threads
        options.serverPID = serverPid
        options.client = try cluster.client()
        try Console.json(try await GroupsBench(options, bootstrap: try cluster.addresses()).run())
    }
}

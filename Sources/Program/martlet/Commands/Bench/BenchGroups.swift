import ArgumentParser
import Bench
import Platform

struct BenchGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "groups",
        abstract: "Run many members in many groups. Measures time until all are stable, heartbeats, memory and ListGroups.",
        discussion: """
            "generatorLagMs" is the load generator's own delay. That part of the heartbeat latency is not caused by the server.

            With --protocol consumer, Martlet holds the heartbeats of known clients open, and "heartbeatMs" includes that time. To \
            measure immediate responses, name an unknown client with --software.

            --bystanders adds groups of one member on a thread of their own. "bystanderHeartbeatMs" is their heartbeat latency while the \
            other groups start, while they rest, and during the rebalances of --changes.

            EXAMPLES
              martlet bench groups --members 1000 --groups 100 --server-pid PID
              martlet bench groups --members 0 --offset-groups 10000 --offsets 50000
              martlet bench groups --members 300 --groups 100 --heartbeat 100 --seconds 30
              martlet bench groups --protocol consumer --members 1000 --groups 100 --software other/1
              martlet bench groups --protocol consumer --members 5000 --groups 1 --partitions 10000 --bystanders 100 --changes 10
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "Total number of members in all groups; 0 for none.") var members = 1000
    @Option(help: "Groups with members.") var groups = 100
    @OptionGroup var member: BenchMemberOptions
    @Option(help: ArgumentHelp("Heartbeat interval of the classic protocol. Default: 3000.", valueName: "ms")) var heartbeat: Int?
    @Option(help: ArgumentHelp("Session timeout of the classic protocol. Default: 45000.", valueName: "ms")) var sessionTimeout: Int?
    @Option(help: ArgumentHelp("How long heartbeats are measured.", valueName: "seconds")) var seconds = 10.0
    @Option(help: "How often a member of the first group rejoins at the end, which rebalances that group.") var changes = 0
    @Option(help: "Further groups that only measure the latency of their heartbeats.") var bystanders = 0
    @Option(help: "Groups without members to commit offsets for before the run.") var offsetGroups = 0
    @Option(help: "Total number of committed offsets in those groups.") var offsets = 0
    @Option(help: "Number of ListGroups requests to time.") var lists = 5
    @Option(help: "The topic that members subscribe to and offsets are committed for.") var topic = "bench"
    @Option(help: "Prefix of the group names.") var groupPrefix = "bench-groups"
    @Option(help: "Threads of this load generator.") var threads = 1
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func validate() throws {
        if member.groupProtocol == .consumer, heartbeat != nil || sessionTimeout != nil {
            throw ValidationError("--heartbeat and --session-timeout do not apply to --protocol consumer: the server chooses them")
        }
    }

    func run() async throws {
        MemoryTuning.apply()
        var options = GroupsOptions()
        options.members = members
        options.groups = groups
        options.groupProtocol = member.groupProtocol
        options.partitions = member.partitions
        if let heartbeat { options.heartbeatInterval = .milliseconds(heartbeat) }
        if let sessionTimeout { options.sessionTimeout = .milliseconds(sessionTimeout) }
        options.measured = .seconds(max(0, seconds))
        options.changes = changes
        options.bystanders = bystanders
        options.offsetGroups = offsetGroups
        options.offsets = offsets
        options.lists = lists
        options.topic = topic
        options.groupPrefix = groupPrefix
        options.threads = threads
        options.serverPID = serverPid
        options.client = try await cluster.checkedClient()
        if let software = member.softwareNameAndVersion { options.client.software = software }
        try Console.json(try await GroupsBench(options, bootstrap: try cluster.addresses()).run())
    }
}

import ArgumentParser
import Bench
import Platform

struct BenchRebalance: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rebalance", abstract: "Trigger rebalances. Measures the coordinator's time and the effect on other groups.",
        discussion: """
            "coordinatorMs" excludes the time that the coordinator waits for members. With --heartbeat, members learn of a rebalance \
            as real clients do, and "totalMs" is the time that such clients see. With --storm-members, one large group rebalances \
            continuously, and the heartbeats of other groups are measured before and during this storm.

            With --protocol consumer, "totalMs" ends when the members hold all partitions in even shares, and the run fails if two \
            members ever hold the same partition. In a storm the flag applies to the large group only.

            EXAMPLES
              martlet bench rebalance --rounds 100 --server-pid PID
              martlet bench rebalance --heartbeat 3000 --rounds 10 --software librdkafka/2.6.0
              martlet bench rebalance --protocol consumer --rounds 20
              martlet bench rebalance --storm-members 1000 --neighbours 30 --heartbeat 100
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "Members in the group. The last one leaves and rejoins.") var members = 3
    @Option(help: "Number of rounds, each one leave and one join.") var rounds = 50
    @Option(
        help: ArgumentHelp(
            "Heartbeat interval. Default: 2 ms while a rebalance is in progress; 100 in a storm.", valueName: "ms"))
    var heartbeat: Int?
    @Option(help: ArgumentHelp("Pause between rebalances.", valueName: "ms")) var pause = 50
    @Option(help: "Run a storm: a group of this many members rebalances continuously.") var stormMembers: Int?
    @Option(help: "In a storm: total members of the other groups, three per group.") var neighbours = 30
    @Option(help: ArgumentHelp("In a storm: how long to measure, both before and during it.", valueName: "seconds")) var seconds = 10.0
    @Option(help: "The topic that members subscribe to.") var topic = "bench"
    @Option(help: "The group's name, or the prefix of the group names.") var group = "bench-rebalance"
    @OptionGroup var member: BenchMemberOptions
    @Option(help: "Process id of a server on this machine. Reports the CPU and anonymous memory that it used.") var serverPid: Int32?

    func validate() throws {
        if member.groupProtocol == .consumer, heartbeat != nil, stormMembers == nil {
            throw ValidationError("--heartbeat does not apply to --protocol consumer: the server chooses the interval")
        }
        if let heartbeat, heartbeat < 1 { throw ValidationError("--heartbeat \(heartbeat): expected 1 or more") }
    }

    func run() async throws {
        MemoryTuning.apply()
        var client = try await cluster.checkedClient()
        let software = member.softwareNameAndVersion
        if let stormMembers {
            var options = StormOptions()
            if let software { options.software = software }
            options.groupProtocol = member.groupProtocol
            options.partitions = member.partitions
            options.members = stormMembers
            options.neighbours = neighbours
            if let heartbeat { options.heartbeatInterval = .milliseconds(heartbeat) }
            options.measured = .seconds(max(0, seconds))
            options.topic = topic
            options.groupPrefix = group
            options.serverPID = serverPid
            options.client = client
            return try Console.json(try await StormBench(options, bootstrap: try cluster.addresses()).run())
        }
        if let software { client.software = software }
        var options = RebalanceOptions()
        options.groupProtocol = member.groupProtocol
        options.partitions = member.partitions
        options.members = members
        options.rounds = rounds
        options.heartbeatInterval = heartbeat.map { .milliseconds($0) }
        options.pause = .milliseconds(max(0, pause))
        options.topic = topic
        options.group = group
        options.serverPID = serverPid
        options.client = client
        try Console.json(try await RebalanceBench(options, bootstrap: try cluster.addresses()).run())
    }
}

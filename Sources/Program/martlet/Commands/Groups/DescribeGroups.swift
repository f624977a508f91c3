import ArgumentParser
import Browsing
import ClusterTools
import DisplayText
import KafkaClient

struct DescribeGroups: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe", abstract: "Show groups: members, partition assignments and lag.",
        discussion: """
            LAG counts the records that exist and have not been read, so it is never negative. Unread records that retention has \
            deleted are shown next to it as "lost". If an assigned partition has no committed offset, all of its records count, and ~ marks \
            the lag as an estimate. AGE is the age of the oldest unread record. It needs Read on the topic, and costs one batch from \
            each partition that has lag: at most 1,024 batches, 64 MiB or 3 s for each group, unless you give --age.

            In a group of the consumer protocol (KIP-848), a member that has not reached its \
            target assignment is shown with that target, the partitions that it has yet to revoke, and those that it waits for. \
            Subscriptions that match no topic are listed after the members.

            A streams group (KIP-1071) also shows each member's process and tasks, and its subtopologies. The partitions of a member are \
            those of its active tasks. If the state is NotReady, the last line before the offsets gives the reason.

            For a share group, LAG and AGE cover all unfinished records. `martlet groups unfinished` explains the other columns.

            EXAMPLES
              martlet groups describe orders-app
              martlet groups describe orders-app payments-app --output json
              martlet groups describe orders-app --offsets-only
              martlet groups describe orders-app --age
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Group names.") var names: [String]

    @Flag(name: .customLong("members-only"), help: "Omit offsets, which needs one request instead of many.") var membersOnly = false

    @Flag(name: .customLong("offsets-only"), help: "Omit the list of members.") var offsetsOnly = false

    @Flag(help: "Read the age of every partition's oldest unread record, however many there are, and show it next to the lag.") var age =
        false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    struct Member: Encodable {
        var member: String
        var instance: String?
        var client: String
        var host: String
        var topics: [String]?
        /// The partitions by topic; nil if the assignment does not use the consumer protocol.
        var assigned: PartitionsByTopic?
        // The following are nil in a classic group.
        var type: String?
        var epoch: Int32?
        var away: Bool?
        var rack: String?
        var expression: String?
        var target: PartitionsByTopic?
        var revoking: PartitionsByTopic?
        var awaited: PartitionsByTopic?
        var streams: StreamsMemberSummary?

        init(_ described: GroupDescription.Member) {
            member = described.id
            instance = described.instanceID
            client = described.clientID
            host = described.host
            topics = described.topics
            assigned = described.assigned.map(PartitionsByTopic.init)
            guard let wanted = described.target else { return }
            type = described.type
            epoch = described.epoch
            away = described.isAway
            rack = described.rack
            expression = described.expression
            target = PartitionsByTopic(wanted)
            revoking = PartitionsByTopic(described.revoking)
            awaited = PartitionsByTopic(described.awaited)
            streams = StreamsMemberSummary(described)
        }
    }

    struct Description: Encodable {
        var group: String
        var state: String
        var type: String
        var protocolType: String
        var assignor: String
        var generation: Int32?
        var assignmentEpoch: Int32?
        var coordinator: Int32
        var members: [Member]?
        var partitions: [PartitionLag]?
        /// The total lag of the partitions whose lag is known; nil if there are none.
        var lag: Int64?
        // See ``GroupLag``.
        var lagIsEstimate: Bool?
        var ageMs: Int64?
        var ageIsPartial: Bool?
        /// The partitions in which a transaction blocks `read_committed` consumers.
        var heldBack: [HeldBack]?
        /// The subscriptions that match no topic; nil if there are none.
        var unmatched: [UnmatchedSubscription]?
        /// Nil unless this is a streams group.
        var subtopologies: [GroupDescription.Topology.Subtopology]?
        var notReady: String?
    }

    func validate() throws {
        if membersOnly, offsetsOnly { throw ValidationError("--members-only and --offsets-only exclude each other") }
        if membersOnly, age { throw ValidationError("--members-only and --age exclude each other") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let ages = RecordAges(age ? .unlimited : .command)
            var outages: [String] = []
            for group in try await client.describeGroups(names) {
                guard group.exists else { throw await GroupMessages.notFound(group.id, client) }
                if group.isShare {
                    let queue = try await ShareGroupDescription(group, withMembers: !offsetsOnly, withOffsets: !membersOnly, client)
                    if output == .json { try Console.json(queue) } else { queue.show() }
                    if let outage = queue.partitions?.outage { outages.append("the lag of \(group.id) is incomplete: \(outage)") }
                    continue
                }
                let lags = membersOnly ? nil : try await GroupLag(of: group, ages: ages, client)
                if age, let failure = lags?.ages.failure { throw failure }
                let ends = (lags?.partitions ?? []).compactMap { row in row.logEnd.map { (TopicPartition(row.topic, row.partition), $0) } }
                let heldBack = try await client.heldBack(in: Dictionary(ends, uniquingKeysWith: { $1 }))
                let unmatched = UnmatchedSubscription.all(of: group)
                let description = Description(
                    group: group.id, state: group.state, type: group.type, protocolType: group.protocolType, assignor: group.assignor,
                    generation: group.generation, assignmentEpoch: group.assignmentEpoch, coordinator: group.coordinator,
                    members: offsetsOnly ? nil : group.members.map(Member.init),
                    partitions: lags?.partitions, lag: lags?.lag, lagIsEstimate: lags?.lagIsEstimate, ageMs: lags?.ageMs,
                    ageIsPartial: lags?.ageIsPartial, heldBack: heldBack.isEmpty ? nil : heldBack,
                    unmatched: unmatched.isEmpty ? nil : unmatched, subtopologies: group.topology?.subtopologies,
                    notReady: group.notReadyReason)
                switch output {
                case .json: try Console.json(description)
                case .table: show(description)
                }
                if let lags { LagText.noteGaps(in: lags.ages) }
                if let outage = lags?.outage { outages.append("the lag of \(group.id) is incomplete: \(outage)") }
            }
            if !outages.isEmpty { throw KafkaClientError.invalid(outages.joined(separator: "; ")) }
        }
    }

    private func text(_ value: String) -> String { value.isEmpty ? "-" : ShownName(value).description }

    private func show(_ member: Member, protocolType: String) {
        let facts: [String?] = [
            text(member.member), member.instance.map { "instance \(text($0))" }, "client \(text(member.client))",
            "host \(text(member.host))",
            member.rack.map { "rack \(text($0))" }, member.away == true ? "away" : member.epoch.map { "epoch \($0)" },
            member.type == "classic" ? "type classic" : nil, member.expression.map { "expression \(text($0))" },
            member.streams.map { "process \(text($0.process))" }, member.streams?.endpoint.map { "endpoint \(text($0))" },
        ]
        Console.line("  " + facts.compactMap { $0 }.joined(separator: "  "))
        Console.line("    \(member.assigned?.description ?? "(an assignment of protocol \(text(protocolType)))")")
        if let target = member.target, target != member.assigned { Console.line("    target: \(target)") }
        if let revoking = member.revoking, !revoking.isEmpty { Console.line("    has yet to revoke: \(revoking)") }
        if let awaited = member.awaited, !awaited.isEmpty { Console.line("    waits for: \(awaited)") }
        guard let streams = member.streams else { return }
        Console.line("    tasks: \(streams.tasks)")
        if streams.targetTasks != streams.tasks { Console.line("    target tasks: \(streams.targetTasks)") }
    }

    private func show(_ description: Description) {
        func number(_ value: Int64?) -> String { value.map(String.init) ?? "-" }
        var head = "\(text(description.group))  state \(description.state)  type \(description.type)"
        head +=
            "  protocol \(text(description.protocolType))  assignor \(text(description.assignor))  coordinator \(description.coordinator)"
        if let generation = description.generation { head += "  \(description.type == "classic" ? "generation" : "epoch") \(generation)" }
        if let epoch = description.assignmentEpoch { head += "  assignment epoch \(epoch)" }
        Console.line(head)
        if let members = description.members {
            if members.isEmpty { Console.line("  (no members)") }
            for member in members { show(member, protocolType: description.protocolType) }
        }
        for unmatched in description.unmatched ?? [] { Console.line("  \(unmatched.text)") }
        for subtopology in description.subtopologies ?? [] { Console.line("  \(subtopology.text)") }
        if let reason = description.notReady { Console.line("  not ready: \(reason)") }
        guard let partitions = description.partitions else { return }
        if partitions.isEmpty { return Console.line("  (no committed offsets)") }
        // Without --age the column comes last, so that scripts find the other columns where they have always been.
        Console.table(
            ["TOPIC", "PARTITION", "COMMITTED", "START", "END", "LAG"] + (age ? ["AGE"] : []) + ["CLIENT", "MEMBER"] + (age ? [] : ["AGE"]),
            partitions.map { row in
                let lost = row.lost.map { " (\($0) lost)" } ?? ""
                let start = row.unavailable == true ? "unavailable" : row.logEnd == nil ? "gone" : number(row.logStart)
                var cells = [row.topic, "\(row.partition)", number(row.committed), start]
                cells += [number(row.logEnd), LagText.records(row.lag, isEstimate: row.lagIsEstimate) + lost]
                if age { cells.append(row.ageMs.map(RebalanceSummary.span) ?? "-") }
                cells += [text(row.client ?? ""), text(row.member ?? "")]
                if !age { cells.append(LagText.age(row.ageMs)) }
                return cells
            })
        let bound = partitions.contains { $0.unavailable == true } ? "at least " : ""
        if let lag = description.lag { Console.line("  total lag: \(bound)\(lag)") }
        if description.lag ?? 0 > 0, description.ageMs != nil {
            Console.line("  oldest unread record: \(LagText.age(description.ageMs, isPartial: description.ageIsPartial))")
        }
        if description.lagIsEstimate == true { Console.line("  \(LagText.estimate)") }
        for held in description.heldBack ?? [] { Console.line("  \(held.text)") }
    }
}

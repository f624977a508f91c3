import ClusterTools
import DisplayText
import KafkaClient

/// `kafka-consumer-groups --reset-offsets`. It changes no group until it has a plan for all of them.
struct ScriptOffsetReset {
    static let targets = ["to-earliest", "to-latest", "to-current", "to-offset", "shift-by", "to-datetime", "by-duration", "from-file"]

    let arguments: ScriptArguments
    let topics: [TopicSelection]
    let client: KafkaClient

    func run(_ groups: [String]) async throws {
        let mode = try arguments.choice(["dry-run", "execute"], default: "")
        if mode.isEmpty { Console.note("WARN: No action will be performed as the --execute option is missing.") }
        let lines = try arguments.value("from-file").map { try OffsetLine.readFile($0, note: Console.note) }
        var plans: [(group: String, offsets: [PlannedOffset])] = []
        for group in try await client.describeGroups(groups) {
            try GroupMessages.requireNoShare(group, for: ConsumerGroupsScript.name)
            guard group.members.isEmpty else {
                throw ScriptError.failed(
                    "Assignments can only be reset if the group '\(group.id.plain())' is inactive, but the current state is \(group.state)."
                )
            }
            plans.append((group.id, try await plan(group.id, lines: lines?.filter { $0.belongs(to: group.id) })))
        }
        var table = ScriptTable(["GROUP": 15, "TOPIC": 15, "PARTITION": 10, "NEW-OFFSET": 0])
        for (group, plan) in plans where !plan.isEmpty {
            for note in plan.compactMap(\.note) { Console.note("WARN \(note)") }
            let offsets = plan.map { (TopicPartition($0.topic, $0.partition), GroupOffset(offset: $0.new)) }
            if mode == "execute" { try await client.commitOffsets(Dictionary(offsets) { first, _ in first }, of: group) }
            table.rows += plan.map { [group, $0.topic, "\($0.partition)", "\($0.new)"] }
        }
        guard arguments.has("export") else { return Console.lines([""] + table.lines()) }
        for (group, plan) in plans {
            let name = arguments.values("group").count == 1 ? nil : group
            Console.lines(plan.map { OffsetLine(group: name, topic: $0.topic, partition: $0.partition, offset: $0.new).csv })
        }
    }

    private func plan(_ group: String, lines: [OffsetLine]?) async throws -> [PlannedOffset] {
        let committed = try await client.committedOffsets(of: group)
        var places = Set(lines?.map(\.place) ?? [])
        if lines == nil, try arguments.choice(["topic", "all-topics"]) == "all-topics" { places = Set(committed.keys) }
        for topic in topics where lines == nil { places.formUnion(try await topic.places(client)) }
        let option = try arguments.choice(Self.targets)
        let target: ResetTarget
        switch option {
        case "to-earliest": target = .earliest
        case "to-latest": target = .latest
        case "to-current":
            target = .each(try await client.offsets(of: .latest, in: Array(places)).merging(committed.mapValues(\.offset)) { $1 })
        case "to-offset": target = .offset(try arguments.number(option, atLeast: Int64.min) ?? 0)
        case "shift-by": target = .shift(try arguments.number(option, atLeast: Int64.min) ?? 0)
        case "from-file": target = .each(Dictionary((lines ?? []).map { ($0.place, $0.offset) }) { $1 })
        default: target = .time(try Self.time(try arguments.required(option)))
        }
        return try await client.planReset(of: Array(places), to: target, committed: committed)
    }

    /// Milliseconds since the epoch, from a time that is in UTC unless it has a zone, or from an ISO 8601 duration before now.
    static func time(_ text: String) throws -> Int64 {
        let isDuration = text.uppercased().wholeMatch(of: #/P(\d+D)?(T(\d+H)?(\d+M)?(\d+S)?)?/#) != nil
        let point = isDuration ? "-" + text.lowercased().filter { !"pt".contains($0) } : text.contains(#/T.*[Z+-]/#) ? text : text + "Z"
        guard case .timestamp(let time)? = StartPoint(argument: point) else {
            throw ScriptError.usage("\(text): expected a time such as 2026-11-22T10:00:00.000, or a duration such as PT1H30M")
        }
        return time
    }
}

import ArgumentParser
import ClusterTools
import KafkaClient

/// The options that `topics reassign` and `topics alter` share, and how both carry out a plan.
struct ReassignmentOptions: ParsableArguments {
    @Flag(help: "Only check the change, and show it.") var dryRun = false

    @Flag(help: "Return when the replicas have begun to move.") var noWait = false

    @Flag(help: "Proceed although a partition then has fewer replicas, or is in fewer racks.") var allowLowerFaultTolerance = false

    /// Checks everything, including the user's ACLs. Changes nothing.
    func plan(_ goal: ReassignmentPlan.Goal, for selection: [TopicSelection]?, _ client: KafkaClient) async throws -> ReassignmentPlan {
        try await client.reassign([:])
        return try await client.preflight(note: Console.note) { [allowLowerFaultTolerance] layout throws(CommandRefusal) in
            try ReassignmentPlan(goal, for: selection, in: layout, hasConsent: allowLowerFaultTolerance)
        }
    }

    func execute(_ plan: ReassignmentPlan, _ client: KafkaClient, timeout: Double) async throws {
        if let loss = plan.toleranceLoss { Console.note("warning: \(loss)") }
        guard !dryRun, !plan.steps.isEmpty else { return }
        let targets = Dictionary(uniqueKeysWithValues: plan.steps.map { ($0.place, $0.to) })
        try await client.reassign(targets.mapValues(Optional.some), isPlanned: plan.isPlanned)
        if !noWait { try await ReassignmentProgress.wait(for: targets, client, timeout: timeout, note: Console.note) }
    }

    static func show(_ steps: [ReassignmentPlan.Step]) {
        guard !steps.isEmpty else { return }
        Console.table(["TOPIC", "PARTITION", "FROM", "TO"], steps.map { [$0.topic, "\($0.partition)", list($0.from), list($0.to)] })
    }

    static func list(_ nodes: [Int32]) -> String { nodes.isEmpty ? "-" : nodes.map(String.init).joined(separator: ",") }
}

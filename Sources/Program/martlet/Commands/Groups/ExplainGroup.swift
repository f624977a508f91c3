import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient

struct ExplainGroup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Explain why a group rebalanced, how long it took, and which members it waited for.",
        discussion: """
            Martlet stores the causes and timing of each group's recent rebalances with the group, so they survive restarts and \
            coordinator changes. Other servers do not report them.

            EXAMPLES
              martlet groups explain orders-app
              martlet groups explain orders-app --last 3
              martlet groups explain orders-app --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The group's name.") var name: String

    @Option(help: "Show only this many of the latest rebalances.") var last: Int?

    @Option(name: .shortAndLong, help: "table (text, one paragraph per rebalance) or json.") var output: OutputFormat = .table

    private struct Explanation: Encodable {
        var group: String
        var state: String
        var type: String
        var generation: Int32?
        var members: Int
        var coordinator: Int32
        /// The oldest first.
        var rebalances: [RebalanceSummary]
        var advice: [String]
        /// For each member that has yet to revoke partitions, those partitions by topic; nil in a classic group.
        var revoking: [String: PartitionsByTopic]?
        /// The subscriptions that match no topic; nil if there are none.
        var unmatched: [UnmatchedSubscription]?
        /// Why a streams group is in the state `NotReady`.
        var notReady: String?
    }

    func validate() throws {
        if let last, last < 1 { throw ValidationError("--last \(last): expected 1 or more") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            guard let group = try await client.describeGroups([name], explaining: true).first else { return }
            try GroupMessages.requireExists(group)
            try GroupMessages.requireNoShare(group, for: "a rebalance history")
            guard let all = RebalanceSummary.stories(of: group) else {
                throw KafkaClientError.invalid(
                    "node \(group.coordinator), the coordinator of group \(name), does not report why its groups rebalance: only Martlet does"
                )
            }
            let stories = Array(all.suffix(last ?? all.count))
            let revoking = group.members.filter { !$0.revoking.isEmpty }.map { ($0.id, PartitionsByTopic($0.revoking)) }
            let unmatched = UnmatchedSubscription.all(of: group)
            let explanation = Explanation(
                group: group.id, state: group.state, type: group.type, generation: group.generation, members: group.members.count,
                coordinator: group.coordinator, rebalances: stories, advice: RebalanceSummary.advice(for: all),
                revoking: group.type != "classic" ? Dictionary(revoking) { first, _ in first } : nil,
                unmatched: unmatched.isEmpty ? nil : unmatched, notReady: group.notReadyReason)
            switch output {
            case .json: try Console.json(explanation)
            case .table: show(explanation)
            }
        }
    }

    private func show(_ explanation: Explanation) {
        let generation = explanation.generation.map { "\(explanation.type == "classic" ? "generation" : "epoch") \($0), " } ?? ""
        let members = explanation.members == 1 ? "1 member" : "\(explanation.members) members"
        let group = ShownName(explanation.group)
        Console.line("\(group)  \(explanation.state), \(generation)\(members), coordinator \(explanation.coordinator)")
        if explanation.rebalances.isEmpty { Console.line("  (no rebalance is on record)") }
        for story in explanation.rebalances { for line in story.words { Console.line("  \(line)") } }
        for (member, partitions) in (explanation.revoking ?? [:]).sorted(by: { $0.key < $1.key }) {
            Console.line("  \(ShownName(member)) has yet to revoke \(partitions)")
        }
        for unmatched in explanation.unmatched ?? [] { Console.line("  \(unmatched.text)") }
        if let reason = explanation.notReady { Console.line("  not ready: \(reason)") }
        for advice in explanation.advice { Console.line(advice) }
    }
}

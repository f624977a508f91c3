import ArgumentParser
import ClusterTools
import DisplayText
import NodeConfig
import PeerCalls

struct ShowMirrorStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the lag, where each group runs, and what is not copied.",
        discussion: """
            Exits with status 1 if a link has a blocker, such as a stopped partition. In JSON, a number that is not known is -1.

            EXAMPLES
              martlet mirror status old --partitions
            """,
        aliases: ["list", "describe"])

    @Argument(help: "The link. Default: all.") var link: String?
    @Flag(help: "Also show each partition.") var partitions = false
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let links = try await cluster.withClient { try await MirrorAdminClient($0).status(of: link, withPartitions: partitions) }
        if output.isJSON {
            try Console.json(links)
        } else {
            if links.isEmpty { Console.line("this cluster has no links: see `martlet mirror create --help`") }
            for (index, link) in links.enumerated() {
                if index > 0 { Console.line("") }
                show(link)
            }
        }
        if links.flatMap(\.findings).contains(where: { $0.severity == .blocker }) { throw ExitCode.failure }
    }

    private func show(_ link: LinkStatus) {
        Console.line("link \(link.name): \(link.state)")
        Console.line("source: \(link.bootstrap.joined(separator: ",")) (cluster \(link.sourceClusterID.plain()))")
        let choices: [String?] = [
            "topics \(selection(link.topicPatterns, link.excludedTopics))", "groups \(selection(link.groupPatterns, link.excludedGroups))",
            link.copiesAcls ? "ACLs" : nil, link.copiesQuotas ? "quotas" : nil, link.forwardsWrites ? nil : "read-only",
            link.bytesPerSecond > 0 ? "at most \(ByteSize.rounded(link.bytesPerSecond))/s" : nil,
        ]
        Console.line("copies: \(choices.compactMap(\.self).joined(separator: "; "))")
        table(
            ["TOPIC", "STATE", "PARTITIONS", "LAG", "LAG TIME"],
            link.topics.map { [$0.name, $0.state, "\($0.partitionCount)", number($0.lagRecords), time($0.lagMilliseconds)] })
        table(
            ["PARTITION", "END", "SOURCE END", "PROMOTED AT", "LAG", "LAG TIME", "PROBLEM"],
            link.topics.flatMap { topic in topic.partitions.map { row($0, of: topic.name) } })
        table(
            ["GROUP", "STATE", "MEMBERS ON THE SOURCE", "DETAIL"],
            link.groups.map { [$0.name, $0.state.rawValue, $0.sourceMembers.abridged, $0.detail] })
        if !link.findings.isEmpty { Console.line("") }
        MirrorOutput.print(link.findings)
    }

    private func row(_ partition: LinkPartitionStatus, of topic: String) -> [String] {
        let offsets = [partition.endOffset, partition.sourceEndOffset, partition.promotionOffset, partition.lagRecords]
        return ["\(topic)-\(partition.partition)"] + offsets.map(number) + [time(partition.lagMilliseconds), partition.problem]
    }

    private func table(_ heads: [String], _ rows: [[String]]) {
        guard !rows.isEmpty else { return }
        Console.line("")
        Console.table(heads, rows.map { $0.map { $0.isEmpty ? "-" : $0 } })
    }

    private func selection(_ patterns: [String], _ excluded: [String]) -> String {
        (patterns.isEmpty ? "none" : patterns.joined(separator: " "))
            + (excluded.isEmpty ? "" : " except \(excluded.joined(separator: " "))")
    }

    private func number(_ value: Int64) -> String { value < 0 ? "" : "\(value)" }
    private func time(_ milliseconds: Int64) -> String { milliseconds < 0 ? "" : RebalanceSummary.span(milliseconds) }
}

import ArgumentParser
import ClusterTools
import KafkaClient

struct ExportOffsets: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Write groups' committed offsets as JSON lines or CSV.",
        discussion: """
            The CSV format is that of kafka-consumer-groups.sh: TOPIC,PARTITION,OFFSET for one group, GROUP,TOPIC,PARTITION,OFFSET \
            for several.

            EXAMPLES
              martlet groups export orders-app > offsets.json
              martlet groups export orders-app --format csv > offsets.csv
              martlet groups export --all > all-groups.json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Group names.") var names: [String] = []

    @Flag(help: "All groups.") var all = false

    @Option(help: "json or csv.") var format: OffsetLine.Format = .json

    func validate() throws {
        if names.isEmpty != all { throw ValidationError(all ? "--all cannot be combined with group names" : "name groups, or give --all") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            var groups: [GroupPositions] = []
            if all { groups = try await client.listGroups().map { GroupPositions(of: $0, client) } }
            for group in all ? [] : try await client.describeGroups(names) {
                try GroupMessages.requireExists(group)
                groups.append(try GroupPositions(of: group, client))
            }
            if let queue = groups.first(where: \.isShare), format == .csv {
                guard all else { throw KafkaClientError.invalid("CSV cannot mark \(queue.group) as a share group: use JSON") }
                Console.note("CSV has only the consumer groups: use JSON to include the share groups")
                groups.removeAll { $0.isShare }
            }
            if groups.contains(where: \.isShare) { Console.note(GroupPositions.startOffsetsNote) }
            let clusterID = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }.clusterID
            var lines = OutputBuffer()
            defer { lines.flush() }
            for positions in groups {
                for (place, offset) in try await positions.current().sorted(by: { $0.key < $1.key }) {
                    var line = OffsetLine(
                        group: format == .csv && names.count == 1 ? nil : positions.group, topic: place.topic, partition: place.partition,
                        offset: offset.offset, leaderEpoch: offset.leaderEpoch, metadata: offset.metadata.isEmpty ? nil : offset.metadata,
                        cluster: clusterID)
                    if positions.isShare { line.isShare = true }
                    switch format {
                    case .json: try lines.json(line)
                    case .csv: lines.line(line.csv)
                    }
                }
            }
        }
    }
}

extension OffsetLine.Format: ExpressibleByArgument {}

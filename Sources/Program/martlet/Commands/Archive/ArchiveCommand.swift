import ArchiveRestore
import ArgumentParser
import ClusterMetadata
import DisplayText
import Environment
import NodeConfig
import ObjectStorage
import Platform
import RecordLog

struct ArchiveCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "archive", abstract: "Inspect and verify tiered storage (the archive), and restore topics from it.",
        discussion: """
            Credentials are read as S3 tools read them: from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from \
            ~/.aws/credentials. To use a role, set archive.credentials as on the nodes.

            EXAMPLES
              martlet archive status
              martlet archive list --archive s3://records --archive-endpoint http://127.0.0.1:8333
              martlet archive verify orders
              martlet archive restore --bootstrap new-cluster:9092
            """,
        subcommands: [
            ArchiveStatus.self, FlushArchiveCommand.self, ListArchive.self, VerifyArchive.self, RestoreArchive.self, ReclaimArchive.self,
        ])
}

/// The options that locate the archive.
struct ArchivePlaceOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A node's configuration file, for the archive settings that no flag or variable gives. Default: $MARTLET_CONFIG, else "
                + "\(ArchiveOptions.packagedConfig).", valueName: "file"))
    var config: String?
    @Option(help: ArgumentHelp("The archive, as configured on the nodes. Default: $MARTLET_ARCHIVE.", valueName: "s3://..."))
    var archive: String?
    @Option(
        help: ArgumentHelp(
            "The S3 endpoint. Default: $MARTLET_ARCHIVE_ENDPOINT, $AWS_ENDPOINT_URL, or else Amazon S3.", valueName: "url"))
    var archiveEndpoint: String?
    @Option(help: ArgumentHelp("The S3 region. Default: $MARTLET_ARCHIVE_REGION, $AWS_REGION.", valueName: "name")) var archiveRegion:
        String?

    func withStore(_ body: (S3Store) async throws -> Void) async throws {
        let given: [(OwnKey, String?)] = [(.archive, archive), (.archiveEndpoint, archiveEndpoint), (.archiveRegion, archiveRegion)]
        let flags = given.compactMap { key, value in value.map { Setting(key: key.rawValue, value: $0, source: .flag(key.flagName)) } }
        guard let options = try ArchiveOptions.gather(config: config, flags: flags) else {
            throw ValidationError("name the archive with --archive or MARTLET_ARCHIVE, or a node's configuration file with --config")
        }
        let store = options.openStore(clock: MachineClock())
        do {
            try await body(store)
        } catch {
            try await store.close()
            throw error
        }
        try await store.close()
    }
}

struct ListArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the topics in the archive, with its owner and its recovery point.",
        discussion: """
            The objects and records are those that the manifest names; `martlet archive verify` checks them. LEFT OVER counts unused \
            objects, for example of a leader that lost its leadership during an upload. The nodes delete them. A deleted topic is \
            listed while objects of it are left, by default for a day. It is restored only if you name its id. Exits with status 1 \
            if the prefix holds no archive.

            EXAMPLES
              martlet archive list --config /etc/martlet/martlet.yaml
              martlet archive list --archive s3://records/production
            """)

    @OptionGroup var place: ArchivePlaceOptions
    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var id: String
        var partitions: Int
        var objects = 0
        /// The number of readable offsets in all partitions.
        var records: Int64 = 0
        var leftovers = 0
        var state: String
    }

    func run() async throws {
        try await place.withStore { store in
            let inventory = try ArchiveInventory.existing(in: store, at: "\(store.address)")
            let lines = try inventory.entries.filter(\.topic.isArchived).map { entry in
                var line = Line(
                    topic: entry.topic.name, id: entry.topic.id, partitions: Int(entry.topic.partitions), state: entry.standing.rawValue)
                for history in try entry.histories(ownerEpoch: inventory.owner?.epoch ?? 0, in: store) {
                    line.objects += history.objects.count
                    line.records += history.endOffset - history.startOffset
                    line.leftovers += Set(entry.listed[history.place.partition] ?? []).subtracting(history.objects.map(\.name)).count
                }
                return line
            }
            switch output {
            case .json: for line in lines { try Console.json(line) }
            case .table:
                Console.table(
                    ["TOPIC", "ID", "PARTITIONS", "OBJECTS", "RECORDS", "LEFT OVER", "STATE"],
                    lines.map {
                        [
                            $0.topic.plain(), $0.id.plain(), "\($0.partitions)", "\($0.objects)", "\($0.records)", "\($0.leftovers)",
                            $0.state,
                        ]
                    })
            }
            // On standard error, so that scripts find only topics in the output.
            if let owner = inventory.owner { Console.note("owner: cluster \(owner.clusterID), epoch \(owner.epoch)") }
            let points = inventory.entries.filter { $0.standing == .current && $0.topic.isArchived }.map { inventory.point(for: $0.topic) }
            if let loss = points.lazy.compactMap(\.loss).first {
                Console.note(loss)
            } else if let point = inventory.points.first {
                Console.note("recovery point: \(RestoreReport.describe(time: point.takenAt, at: MachineClock().wallTime))")
            }
        }
    }
}

import ArgumentParser
import ClusterTools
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
            ~/.aws/credentials.

            EXAMPLES
              martlet archive status
              martlet archive list --archive s3://records --archive-endpoint http://127.0.0.1:8333
              martlet archive verify orders
              martlet archive restore --bootstrap new-cluster:9092
            """,
        subcommands: [ArchiveStatus.self, FlushArchive.self, ListArchive.self, VerifyArchive.self, RestoreArchive.self])
}

/// The options that locate the archive.
struct ArchivePlaceOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The archive, as configured on the nodes. Default: $MARTLET_ARCHIVE.", valueName: "s3://..."))
    var archive: String?
    @Option(
        help: ArgumentHelp(
            "The S3 endpoint. Default: $MARTLET_ARCHIVE_ENDPOINT, $AWS_ENDPOINT_URL, or else Amazon S3.", valueName: "url"))
    var archiveEndpoint: String?
    @Option(help: ArgumentHelp("The S3 region. Default: $MARTLET_ARCHIVE_REGION, $AWS_REGION.", valueName: "name")) var archiveRegion:
        String?

    func withStore(_ body: (S3Store) async throws -> Void) async throws {
        let variables = Variables.ofProcess
        let given: [(OwnKey, String?)] = [(.archive, archive), (.archiveEndpoint, archiveEndpoint), (.archiveRegion, archiveRegion)]
        let settings = given.compactMap { key, value -> Setting? in
            if let value { return Setting(key: key.rawValue, value: value, source: .flag(key.flagName)) }
            return variables[key.environmentName].map { Setting(key: key.rawValue, value: $0, source: .environment(key.environmentName)) }
        }
        guard let options = try ArchiveOptions.read(settings, environment: variables) else {
            throw ValidationError("name the archive with --archive, or set MARTLET_ARCHIVE")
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
        commandName: "list", abstract: "List the topics in the archive.",
        discussion: """
            LEFT OVER counts unused objects, uploaded by a leader that lost its leadership during the upload. The nodes delete them \
            together with the records around them.

            EXAMPLES
              martlet archive list --archive s3://records/production
            """)

    @OptionGroup var place: ArchivePlaceOptions
    @Option(help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var id: String
        var partitions: Int
        var objects: Int
        /// The number of readable offsets in all partitions.
        var records: Int64
        var leftovers: Int
    }

    func run() async throws {
        try await place.withStore { store in
            let lines = try ArchiveCatalogue(store).topics.map { topic in
                Line(
                    topic: topic.name, id: topic.id, partitions: topic.partitions.count,
                    objects: topic.partitions.values.reduce(0) { $0 + $1.count },
                    records: topic.partitions.values.joined().reduce(0) { $0 + $1.endOffset - $1.baseOffset }, leftovers: topic.leftovers)
            }
            switch output {
            case .json: for line in lines { try Console.json(line) }
            case .table:
                Console.table(
                    ["TOPIC", "ID", "PARTITIONS", "OBJECTS", "RECORDS", "LEFT OVER"],
                    lines.map {
                        [$0.topic.plain(), $0.id.plain(), "\($0.partitions)", "\($0.objects)", "\($0.records)", "\($0.leftovers)"]
                    })
            }
        }
    }
}

struct VerifyArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify", abstract: "Read the archived data of topics and verify the checksum of every record batch.",
        discussion: """
            EXAMPLES
              martlet archive verify
              martlet archive verify orders payments --archive s3://records/production
            """)

    @OptionGroup var place: ArchivePlaceOptions
    @Argument(help: "Topic names. Default: all.") var topics: [String] = []

    func run() async throws {
        try await place.withStore { store in
            var damaged = 0
            for topic in try ArchiveCatalogue(store).latest(topics) {
                var bytes: Int64 = 0
                for gap in topic.gaps { Console.line(gap) }
                damaged += topic.gaps.count
                for (partition, history) in topic.partitions.sorted(by: { $0.key < $1.key }) {
                    for object in history {
                        let name = topic.place(partition).name(of: object)
                        do {
                            bytes += try ArchiveObject(store.read(name)).segment.size
                        } catch ObjectStoreError.notFound {
                            if try store.list(name, after: nil).contains(name) {
                                damaged += 1
                                Console.line("\(name) is missing: the store lists it, but a read does not find it")
                            } else {
                                Console.line(
                                    "\(name) was not checked: it was deleted after the listing, for example by compaction or retention")
                            }
                        } catch let error as ArchiveObjectError {
                            damaged += 1
                            Console.line("\(name) is damaged: \(error)")
                        }
                    }
                }
                Console.line("\(topic.name.plain()): \(ByteSize.rounded(bytes)) in \(topic.partitions.count) partitions read")
            }
            if damaged > 0 { throw ArchiveProblem("\(damaged) objects are damaged or missing") }
        }
    }
}

import ArgumentParser
import Environment
import PeerCalls

// The steps of a cut-over, a failover and the way back.

private var topicsHelp: ArgumentHelp {
    ArgumentHelp("Only the topics that match; may be repeated. Default: all of the link.", valueName: "regex")
}

struct PromoteMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "promote", abstract: "Make mirrored topics independent of the source.",
        discussion: """
            The cluster holds writes, copies the source's last records, and then accepts writes itself. Clients keep running. The dry run \
            lists what would go wrong, and exits with status 1 if that blocks the promotion. If a producer has just written to the \
            source, --execute first waits for limits.links.group-quiet-ms (12 s) to see whether it has stopped.

            EXAMPLES
              martlet mirror promote old
              martlet mirror promote old --topics 'orders.*' --execute
              martlet mirror promote east --force --execute
            """)

    @Argument(help: "The link.") var link: String
    @Option(help: topicsHelp) var topics: [String] = []
    @Flag(help: "Do not contact the source. Records that were not copied are lost, and open transactions are aborted.") var force = false
    @Flag(help: "Promote although groups or producers remain on the source, cut off from this cluster, or settings are not copied.")
    var ignoreClients = false
    @Flag(help: "Promote although ACLs, quotas or schemas stay behind, or an import lacks records or has other offsets or bytes.")
    var acceptDifferences = false
    @OptionGroup var mode: ExecutionFlags
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        var options = PromotionOptions()
        options.isDryRun = !mode.execute
        options.isForced = force
        options.ignoresClients = ignoreClients
        let names = NamePatterns.split(topics)
        let operation: MirrorOperation =
            acceptDifferences
            ? .promoteDespiteDifferences(link: link, topics: names, options: options)
            : .promote(link: link, topics: names, options: options)
        try await output.run(operation, on: cluster, isDryRun: !mode.execute)
    }
}

struct RevertMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revert", abstract: "Go back to the source.",
        discussion: """
            Copies the offsets of the groups that have moved back to the source. The new records of promoted topics are written back too, \
            at the same offsets, until the first transaction or compaction gap.

            EXAMPLES
              martlet mirror revert old --execute
            """)

    @Argument(help: "The link.") var link: String
    @Flag(help: "Stop going back, and let groups move here again.") var cancel = false
    @OptionGroup var mode: ExecutionFlags
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await output.run(.revert(link: link, cancels: cancel, isDryRun: !mode.execute), on: cluster, isDryRun: !mode.execute)
    }
}

struct ReverseMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reverse", abstract: "Promote topics, and make the source, a Martlet cluster, their mirror.",
        discussion: """
            After a forced promotion this is the failback: the source saves its records past the promotion offset to a file, and \
            discards them. The link's user needs Alter on the source cluster.

            EXAMPLES
              martlet mirror reverse east --address west.example.com:9092 --address-config west.properties --execute
            """)

    @Argument(help: "The link.") var link: String
    @Option(help: topicsHelp) var topics: [String] = []
    @Option(help: ArgumentHelp("Where the source reaches this cluster, unless it has a link here already.", valueName: "host:port"))
    var address: String?
    @Option(help: ArgumentHelp("A properties file with the TLS and SASL settings for --address.", valueName: "file"), completion: .file())
    var addressConfig: String?
    @OptionGroup var mode: ExecutionFlags
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let access = try LinkAccess(address: address, flag: "--address", path: addressConfig)
        guard addressConfig == nil || access.addresses != nil else { throw ValidationError("--address-config needs --address") }
        let security = access.addresses == nil ? SourceSecurity() : access.security
        try await output.run(
            .reverse(
                link: link, topics: NamePatterns.split(topics), bootstrap: access.addresses ?? [], security: security,
                isDryRun: !mode.execute),
            on: cluster,
            isDryRun: !mode.execute)
    }
}

struct MoveMirrorGroup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move-group", abstract: "Let groups start here without waiting for the source.",
        discussion: """
            A group moves by itself when its last member has left the source. Use this command if that cannot be confirmed. The group \
            starts at the offsets that were copied so far, so it may repeat records.

            EXAMPLES
              martlet mirror move-group old billing
            """)

    @Argument(help: "The link.") var link: String
    @Argument(help: "The groups.") var groups: [String]
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await output.run(.moveGroups(link: link, groups: groups), on: cluster)
    }
}

struct RecopyMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recopy", abstract: "Discard stopped partitions, and copy them again.",
        discussion: """
            A partition stops if the source was truncated, or has compacted unread tombstones. This command also mirrors a \
            topic again that was deleted here.

            EXAMPLES
              martlet mirror recopy old --topics orders --execute
            """)

    @Argument(help: "The link.") var link: String
    @Option(help: topicsHelp) var topics: [String] = []
    @OptionGroup var mode: ExecutionFlags
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await output.run(
            .recopy(link: link, topics: NamePatterns.split(topics), isDryRun: !mode.execute), on: cluster, isDryRun: !mode.execute)
    }
}

struct FenceMirrorSource: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fence", abstract: "Deny writes to promoted topics on the source.",
        discussion: """
            Creates ACLs on the source, so that a forgotten producer fails instead of writing records that nobody reads. The source needs \
            an authorizer, and the link's user needs Alter on that cluster.

            EXAMPLES
              martlet mirror fence old --execute
            """)

    @Argument(help: "The link.") var link: String
    @Option(help: topicsHelp) var topics: [String] = []
    @OptionGroup var mode: ExecutionFlags
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await output.run(
            .fenceSource(link: link, topics: NamePatterns.split(topics), isDryRun: !mode.execute), on: cluster, isDryRun: !mode.execute)
    }
}

struct DeleteMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete a link and its credentials.",
        discussion: """
            Promoted topics stay. Nothing is deleted on the source.

            EXAMPLES
              martlet mirror delete old --execute
            """)

    @Argument(help: "The link.") var link: String
    @Flag(help: "Also delete the topics that are not promoted, in this cluster.") var deleteTopics = false
    @OptionGroup var mode: ExecutionFlags
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try await output.run(
            .delete(link: link, deletesTopics: deleteTopics, isDryRun: !mode.execute), on: cluster, isDryRun: !mode.execute)
    }
}

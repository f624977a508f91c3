import ArgumentParser
import Authentication
import ClusterMetadata
import ClusterTools
import Environment
import KafkaClient
import KafkaProtocol
import NodeConfig
import PeerCalls

struct CreateMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create a link, and start to copy.",
        discussion: """
            Records keep their offsets. New topics that match are mirrored too. Until promotion, writes are forwarded to the source.

            The link copies the source's ACLs. If some apply to more than its topics and groups, you must choose --acls or --no-acls. \
            It is refused if clients that the source denies could use the topics through this cluster, \
            unless the cluster setting mirror.open.access.links names it.

            With ACLs on the source, the link's user needs Read and DescribeConfigs on the topics, and Describe on the cluster and on all \
            topics, groups and transactional ids. Forwarding needs Write on the topics, and Delete for Kafka Streams' repartition \
            topics. `revert` needs Read on the groups. Group settings need DescribeConfigs on the groups, and like --quotas on the \
            cluster. Moving a share group that has a lag from Kafka needs ClusterAction. A Martlet source's schemas are compared \
            before a promotion, which needs Read on their subjects.

            EXAMPLES
              martlet mirror create old --from kafka.example.com:9092 --command-config old.properties --topics 'orders.*'
              martlet mirror create east --from SSL://east.example.com:9093 --topics '.*' --read-only --rate 50MiB
            """)

    @Argument(help: "A name for the link.") var link: String
    @OptionGroup var options: MirrorLinkOptions
    @Flag(help: "Only check the source, and list the topics that would be mirrored.") var dryRun = false
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ConnectionOptions<LocalConfigFlag>

    func validate() throws {
        guard !options.topics.isEmpty else { throw ValidationError("choose the topics with --topics; '.*' matches all") }
    }

    func run() async throws {
        let given = try options.changes(local: cluster.addresses())
        guard let bootstrap = given.bootstrap else { throw ValidationError("give the source's address with --from") }
        var settings = LinkSettings()
        settings.bootstrap = bootstrap
        settings.security = given.security ?? settings.security
        settings.topics = given.topics ?? settings.topics
        settings.excludedTopics = given.excludedTopics ?? settings.excludedTopics
        settings.groups = given.groups ?? settings.groups
        settings.excludedGroups = given.excludedGroups ?? settings.excludedGroups
        settings.copiesAcls = given.copiesAcls ?? (settings.importedNamespace == nil)
        settings.copiesQuotas = given.copiesQuotas ?? settings.copiesQuotas
        settings.forwardsWrites = given.forwardsWrites ?? settings.forwardsWrites
        settings.bytesPerSecond = given.bytesPerSecond ?? settings.bytesPerSecond
        let isImplied = settings.copiesAcls && given.copiesAcls == nil
        let reply = try await cluster.withClient { [settings] client in
            let admin = MirrorAdminClient(client)
            if isImplied {
                var trial = try await admin.perform(.create(link: link, settings: settings, isDryRun: true))
                if let index = trial.findings.firstIndex(where: { $0.code == "acls-beyond-link" }) {
                    trial.findings[index].severity = .blocker
                    return MirrorReply(.policyViolation, "cannot create the link without --acls or --no-acls", findings: trial.findings)
                }
            }
            return try await admin.perform(.create(link: link, settings: settings, isDryRun: dryRun))
        }
        try output.show(reply, isDryRun: dryRun, next: "omit --dry-run")
    }
}

struct UpdateMirror: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "update", abstract: "Change a link's credentials, addresses, topics or rate limit.",
        discussion: """
            Each option replaces the link's value, and '' empties a list. --from discards the stored credentials, so give \
            --command-config with it.

            EXAMPLES
              martlet mirror update old --command-config rotated.properties
              martlet mirror update old --topics 'orders.*' --topics payments --rate 0
            """)

    @Argument(help: "The link.") var link: String
    @OptionGroup var options: MirrorLinkOptions
    @OptionGroup var output: MirrorOutput
    @OptionGroup var cluster: ConnectionOptions<LocalConfigFlag>

    func validate() throws {
        guard !options.isEmpty else { throw ValidationError("give at least one setting to change") }
    }

    func run() async throws { try await output.run(.update(link: link, changes: options.changes(local: cluster.addresses())), on: cluster) }
}

/// The settings of a link, as `create` and `update` take them.
struct MirrorLinkOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The source's bootstrap servers, or seaweedmq://NAMESPACE. Default: bootstrap.servers of --command-config.",
            valueName: "host:port"))
    var from: String?

    @Option(
        help: ArgumentHelp(
            "The source's TLS and SASL settings, in a Java or librdkafka properties file. The link stores them, with the files that they name.",
            valueName: "file"), completion: .file())
    var commandConfig: String?

    @Option(help: ArgumentHelp("Mirror the topics whose whole name matches; may be repeated.", valueName: "regex")) var topics: [String] =
        []
    @Option(help: ArgumentHelp("Leave out these topics; may be repeated.", valueName: "regex")) var excludeTopics: [String] = []
    @Option(help: ArgumentHelp("Copy the offsets of these groups; may be repeated. Default: all.", valueName: "regex")) var groups:
        [String] = []
    @Option(help: ArgumentHelp("Leave out these groups; may be repeated.", valueName: "regex")) var excludeGroups: [String] = []
    @Flag(
        inversion: .prefixedNo,
        help: "Copy all of the source's ACLs. A new link does so by default, if they concern only its topics and groups.") var acls: Bool?
    @Flag(inversion: .prefixedNo, help: "Copy the source's client quotas.") var quotas: Bool?
    @Flag(inversion: .prefixedNo, help: "Reject writes until promotion, instead of forwarding them.") var readOnly: Bool?
    @Option(help: ArgumentHelp("Copy at most this much a second, such as 50MiB; 0 for no limit.", valueName: "bytes")) var rate: String?

    var isEmpty: Bool {
        (topics + excludeTopics + groups + excludeGroups).isEmpty && (from ?? commandConfig ?? rate) == nil
            && (acls ?? quotas ?? readOnly) == nil
    }

    /// - Parameter local: the addresses of the cluster that copies.
    func changes(local: [BrokerAddress]) throws -> LinkUpdate {
        func list(_ patterns: [String]) -> [String]? { patterns.isEmpty ? nil : NamePatterns.split(patterns).filter { !$0.isEmpty } }
        var changes = LinkUpdate()
        changes.topics = list(topics)
        changes.excludedTopics = list(excludeTopics)
        changes.groups = list(groups)
        changes.excludedGroups = list(excludeGroups)
        changes.copiesAcls = acls
        changes.copiesQuotas = quotas
        changes.forwardsWrites = readOnly.map { !$0 }
        if let rate {
            guard let bytes = rate == "0" ? 0 : ByteSize(rate)?.bytes else {
                throw ValidationError("--rate \(rate): expected bytes a second, such as 50MiB, or 0 for no limit")
            }
            changes.bytesPerSecond = Int64(bytes)
        }
        if let address = from.flatMap(SourceAddress.init(importing:)) {
            guard commandConfig == nil else { throw ValidationError("--command-config is for Kafka: the nodes have SeaweedMQ's settings") }
            changes.bootstrap = [address]
            changes.forwardsWrites = changes.forwardsWrites ?? false
            return changes
        }
        guard from != nil || commandConfig != nil else { return changes }
        let source = try LinkAccess(address: from, flag: "--from", path: commandConfig)
        // In other commands the flag describes this cluster, whose password must not go to the source by that habit.
        if let commandConfig, source.addressesInFile.contains(where: local.contains) {
            throw ValidationError(
                "\(commandConfig) is for the cluster that copies, but here --command-config describes the source: use --local-config")
        }
        changes.bootstrap = source.addresses
        changes.security = source.security
        return changes
    }
}

/// How the nodes of one cluster reach another, from an address flag and a properties file.
struct LinkAccess {
    /// Nil if neither names any.
    let addresses: [SourceAddress]?
    let addressesInFile: [BrokerAddress]
    let security: SourceSecurity

    init(address: String?, flag: String, path: String?) throws {
        let given = try address.map { try Bootstrap($0, from: flag) }
        let file = try path.map { try ClientPropertiesFile(path: $0) }
        let inFile = try file?.properties()[.bootstrap].map { try Bootstrap($0, from: "bootstrap.servers") }
        let settings = try SourceSettings(file, usesTLS: (given ?? inFile)?.speaksTLS ?? false)
        _ = try ClientOptions(source: settings)
        if settings.mechanism == .oauthBearer, settings.oauth[.endpoint] == nil {
            Console.note("the link stops when this token expires: with a token endpoint and client credentials, it renews tokens itself")
        }
        addresses = (given ?? inFile)?.addresses.map { SourceAddress(host: $0.host, port: $0.port) }
        addressesInFile = inFile?.addresses ?? []
        security = settings.security
    }
}

/// The regular expressions for topics or groups, which MirrorMaker's users separate by commas.
enum NamePatterns {
    /// A comma in brackets or after a backslash belongs to its expression.
    static func split(_ arguments: [String]) -> [String] {
        var patterns: [String] = []
        for argument in arguments {
            var pattern = ""
            var depth = 0
            var isEscaped = false
            for character in argument {
                if character == " ", pattern.isEmpty { continue }
                if character == ",", depth == 0, !isEscaped {
                    patterns.append(pattern)
                    pattern = ""
                    continue
                }
                if !isEscaped, "([{".contains(character) { depth += 1 }
                if !isEscaped, ")]}".contains(character) { depth -= 1 }
                isEscaped = !isEscaped && character == "\\"
                pattern.append(character)
            }
            patterns.append(pattern)
        }
        return patterns
    }
}

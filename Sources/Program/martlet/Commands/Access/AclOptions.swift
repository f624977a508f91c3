import ArgumentParser
import Authorization
import ClusterTools
import KafkaProtocol

/// The options that select the resources of ACLs.
struct ResourceOptions: ParsableArguments {
    @Option(help: "A topic, or * for all.") var topic: [String] = []

    @Option(help: "A consumer group, or * for all.") var group: [String] = []

    @Option(help: ArgumentHelp("A producer's transactional id, or * for all.", valueName: "id")) var transactionalId: [String] = []

    @Option(help: "A subject of the schema registry, or * for all.") var subject: [String] = []
    @Flag(help: "The cluster: its settings, nodes, users and ACLs.") var cluster = false

    @Flag(help: "Treat the given names as prefixes.") var prefixed = false

    var patterns: [ResourcePattern] {
        let named = topic.map { (ResourceType.topic, $0) } + group.map { (.group, $0) } + transactionalId.map { (.transactionalID, $0) }
        let subjects = subject.map { ResourcePattern.subject($0, isPrefix: prefixed) }
        return named.map { ResourcePattern($0, $1, isPrefix: prefixed) } + subjects + (cluster ? [.cluster] : [])
    }

    func validate() throws {
        guard !prefixed || !patterns.isEmpty else { throw ValidationError("--prefixed needs a name prefix, such as --topic orders.") }
    }
}

/// The options that describe the ACLs that `acls add` creates and `acls remove` deletes.
struct AclOptions: ParsableArguments {
    @Argument(help: "The user's name, or * for all users.") var principal: String

    @Option(help: ArgumentHelp("Operations to allow, separated by commas: \(Self.operations).", valueName: "operations")) var allow:
        [String] = []

    @Option(help: ArgumentHelp("Operations to deny. A deny overrides any allow.", valueName: "operations")) var deny: [String] = []

    @Flag(help: "The operations that a producer needs on --topic and --transactional-id.") var producer = false

    @Flag(help: "The operations that a consumer needs on --topic and --group.") var consumer = false

    @OptionGroup var resources: ResourceOptions

    @Option(help: ArgumentHelp("The client's address, or a range such as 10.0.0.0/8.", valueName: "address")) var host: [String] = ["*"]

    private static let operations = AccessOperation.allCases.map(\.description).joined(separator: ", ")

    func validate() throws {
        guard try !Self.parse(allow + deny).isEmpty || producer || consumer else {
            throw ValidationError("nothing is allowed or denied: give --allow, --deny, --producer or --consumer")
        }
        guard !resources.patterns.isEmpty else {
            throw ValidationError("no resource is named: give --topic, --group, --transactional-id, --subject or --cluster")
        }
        guard !consumer || !resources.topic.isEmpty && !resources.group.isEmpty else {
            throw ValidationError("--consumer: give the --topic that it reads and its --group")
        }
        guard !producer || !resources.topic.isEmpty else { throw ValidationError("--producer: give the --topic that it writes to") }
        _ = try rules()
    }

    func rules() throws -> [AccessRule] {
        var rules: Set<AccessRule> = []
        for pattern in resources.patterns {
            let usual = AclAdmin.usualOperations(on: pattern.type, producer: producer, consumer: consumer)
            for operation in try Self.parse(allow) + usual { rules.formUnion(rulePerHost(.allow, operation, pattern)) }
            for operation in try Self.parse(deny) { rules.formUnion(rulePerHost(.deny, operation, pattern)) }
        }
        return rules.sorted()
    }

    private func rulePerHost(_ permission: Permission, _ operation: AccessOperation, _ pattern: ResourcePattern) -> [AccessRule] {
        host.map { AccessRule(permission, operation, on: pattern, to: AclAdmin.principal(principal), from: $0) }
    }

    private static func parse(_ lists: [String]) throws -> [AccessOperation] {
        try lists.flatMap { $0.allSatisfy { $0 == "," } ? [""] : $0.split(separator: ",") }.map { (part: Substring) in
            guard let operation = AccessOperation(name: String(part)) else {
                throw ValidationError("\(part.isEmpty ? "an empty value" : part) is not an operation: expected \(operations)")
            }
            return operation
        }
    }
}

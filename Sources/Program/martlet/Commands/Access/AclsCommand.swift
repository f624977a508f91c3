import ArgumentParser
import Authorization
import ClusterTools
import KafkaClient
import KafkaProtocol

struct AclsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "acls", abstract: "Manage authorization: Kafka's access control lists (ACLs).",
        discussion: """
            Nodes enforce ACLs when authorizer.class.name is set. See docs/operate/security.md.

            EXAMPLES
              martlet acls add alice --producer --topic orders
              martlet acls add billing --consumer --topic orders --group billing
              martlet acls list
              martlet acls explain alice read --topic orders
              martlet acls refused
            """,
        subcommands: [ListAcls.self, AddAcls.self, RemoveAcls.self, ExplainAccess.self, RefusedAccess.self], aliases: ["acl"])
}

/// An ACL in JSON output.
struct AclLine: Encodable {
    var permission: String
    var operation: String
    var resourceType: String
    var resource: String
    var isPrefix: Bool
    var principal: String
    var host: String

    init(_ rule: AccessRule) {
        permission = "\(rule.permission)"
        operation = "\(rule.operation)"
        resourceType = "\(rule.resource.type)"
        resource = rule.resource.name.text
        isPrefix = rule.resource.isPrefix
        principal = rule.principal.text
        host = rule.host.text
    }

    static func show(_ acls: [AccessRule], as output: OutputFormat) throws {
        switch output {
        case .json: try Console.json(acls.map(AclLine.init))
        case .table:
            Console.table(
                ["RESOURCE", "PRINCIPAL", "HOST", "PERMISSION", "OPERATION"],
                acls.map { ["\($0.resource)", $0.principal.text, $0.host.text, "\($0.permission)", "\($0.operation)"] })
        }
    }
}

struct ListAcls: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List ACLs.",
        discussion: """
            If you name a resource, the list has every ACL that applies to it, including prefixed and wildcard ACLs.

            EXAMPLES
              martlet acls list
              martlet acls list --topic orders
              martlet acls list --principal alice --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var resources: ResourceOptions

    @Option(help: ArgumentHelp("Only the ACLs of this principal.", valueName: "name")) var principal: String?

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        let filters = resources.patterns.map { pattern in
            var filter = RuleFilter()
            filter.type = pattern.type
            filter.name = pattern.name
            filter.names = pattern.isPrefix ? .prefixed : .match
            return filter
        }
        let acls = try await cluster.withClient { client in
            var found: Set<AccessRule> = []
            for var filter in filters.isEmpty ? [RuleFilter()] : filters {
                filter.principal = principal.map { Name(AclAdmin.principal($0)) }
                found.formUnion(try await client.rules(filter))
            }
            return found.sorted()
        }
        try AclLine.show(acls, as: output)
    }
}

struct AddAcls: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add ACLs that allow or deny operations.",
        discussion: """
            Allowing read, write, delete or alter on a resource also allows describe.

            EXAMPLES
              martlet acls add alice --producer --topic orders
              martlet acls add billing --consumer --topic orders --group billing
              martlet acls add '*' --allow read --topic public. --prefixed
              martlet acls add bob --deny all --topic salaries
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var options: AclOptions

    func run() async throws {
        let rules = try options.rules()
        try await cluster.withClient { client in try await client.addRules(rules) }
        for rule in rules { Console.line("\(rule)") }
    }
}

struct RemoveAcls: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove ACLs. Give the same options as when you added them.",
        discussion: """
            EXAMPLES
              martlet acls remove alice --producer --topic orders
            """)

    @OptionGroup var cluster: ClusterOptions

    @OptionGroup var options: AclOptions

    func run() async throws {
        let acls = try options.rules()
        let removed = try await cluster.withClient { client in try await AclAdmin.remove(acls, client) }
        guard !removed.isEmpty else { throw ValidationError("there is no such ACL: see martlet acls list") }
        for rule in removed { Console.line("removed: \(rule)") }
    }
}

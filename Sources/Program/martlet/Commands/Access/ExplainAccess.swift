import ArgumentParser
import Authorization
import ClusterMetadata
import ClusterTools
import KafkaClient
import KafkaProtocol
import NodeConfig

struct ExplainAccess: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain", abstract: "Explain why a user is allowed or denied an operation.",
        discussion: """
            EXAMPLES
              martlet acls explain alice read --topic orders
              martlet acls explain billing read --group billing --host 10.0.0.7
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The user's name.") var principal: String

    @Argument(help: "The operation, for example read.") var operation: String

    @OptionGroup var resources: ResourceOptions

    @Option(help: ArgumentHelp("The client's address.", valueName: "address")) var host = "127.0.0.1"

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var resource: String
        var isAllowed: Bool
        var why: String
    }

    func validate() throws {
        guard AccessOperation(name: operation) != nil else {
            let known = AccessOperation.allCases.map(\.description).joined(separator: ", ")
            throw ValidationError("\(operation) is not an operation: expected \(known)")
        }
        guard !resources.patterns.isEmpty, !resources.prefixed else {
            throw ValidationError("name a resource: --topic, --group, --transactional-id or --cluster")
        }
    }

    func run() async throws {
        guard let operation = AccessOperation(name: operation) else { return }
        let who = Name(AclAdmin.principal(principal))
        let (acls, settings) = try await cluster.withClient { client in (try await client.rules(), try await client.authorizerSettings()) }
        let lines = resources.patterns.map { resource in
            let explanation = AccessRule.explanation(
                for: who, at: host, operation, on: resource.type, resource.name.text, by: acls, settings)
            return Line(resource: "\(resource)", isAllowed: explanation.isAllowed, why: Self.text(explanation, who))
        }
        switch output {
        case .json: try Console.json(lines)
        case .table:
            for line in lines { Console.line("\(line.isAllowed ? "allowed" : "denied"): \(operation) on \(line.resource): \(line.why)") }
        }
    }

    private static func text(_ explanation: Explanation, _ who: Name) -> String {
        switch explanation {
        case .superUser: "\(who.text) is in super.users"
        case .rule(let rule): "\(rule)"
        case .unruled: "the resource has no ACL, and allow.everyone.if.no.acl.found is true"
        case .nothing: "no ACL allows it"
        }
    }
}

extension KafkaClient {
    /// The cluster's settings for access without an ACL. If the cluster has adopted none, one node's settings are used.
    fileprivate func authorizerSettings() async throws(KafkaClientError) -> Authorizer.Settings {
        let node = try await wholeCluster().brokers.first?.id
        var values: [String: String] = [:]
        for config in try await nodeConfigs(node) { values[config.name] = config.value }
        var settings = Authorizer.Settings()
        func inForce(_ name: String) -> String { values["cluster.\(name)"] ?? values[name] ?? "" }
        settings.superUsers = Set(Authorizer.Settings.principals(in: inForce(BrokerConfigs.superUsers.name)).map(Name.init))
        settings.sharesUnruled = inForce(BrokerConfigs.allowEveryoneIfNoACLFound.name) == "true"
        return settings
    }
}

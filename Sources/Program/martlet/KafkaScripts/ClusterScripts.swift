import DisplayText
import KafkaClient
import KafkaProtocol

enum APIVersionsScript: KafkaScript {
    static let name = "kafka-broker-api-versions"
    static let options = "bootstrap-server= command-config="

    /// Health checks use this script because it does not wait for a broker to start.
    static func run(_ arguments: ScriptArguments) async throws {
        try await ScriptConnection(arguments).withClient(milliseconds: 1000, printVersions)
    }

    /// An unreachable broker is no failure: inside a container, the address that is advertised to the host often leads nowhere.
    static func printVersions(_ client: KafkaClient) async throws {
        for broker in try await ScriptConnection.metadata(client, topics: []).brokers {
            let head = "\(broker.address) (id: \(broker.id) rack: \(broker.rack ?? "null") isFenced: false) ->"
            do {
                let versions = try await client.connection(to: .node(broker.id)).versions
                let lines = ApiKey.allCases.sorted().map { "\t\($0)(\($0.rawValue)): \(text(of: versions[$0]))" }
                Console.document("\(head.plain()) (\n\(lines.joined(separator: ",\n"))\n)")
            } catch {
                Console.line("\(head) ERROR: \(error)")
            }
        }
    }

    private static func text(of versions: ClosedRange<Int16>?) -> String {
        guard let versions else { return "UNSUPPORTED" }
        return "\(versions.count > 1 ? "\(versions.lowerBound) to " : "")\(versions.upperBound) [usable: \(versions.upperBound)]"
    }
}

enum ClusterScript: KafkaScript {
    static let name = "kafka-cluster"
    static let options = """
        cluster-id! list-endpoints! api-versions! unregister! bootstrap-server|b= command-config|config|c= include-fenced-brokers id|i=
        """

    static func run(_ arguments: ScriptArguments) async throws {
        let action = try arguments.choice(["cluster-id", "list-endpoints", "api-versions", "unregister"])
        try arguments.allow(["id"], onlyWith: "unregister")
        try arguments.allow(["include-fenced-brokers"], onlyWith: "list-endpoints")
        if action == "unregister" { _ = try arguments.required("id") }
        let node = try arguments.number("id", atLeast: Int32(0))
        try await ScriptConnection(arguments).withClient { client in
            let cluster = try await ScriptConnection.metadata(client, topics: [])
            switch (action, node) {
            case ("cluster-id", _): Console.line(cluster.clusterID.map { "Cluster ID: \($0)" } ?? "No cluster ID found.")
            case ("api-versions", _): try await APIVersionsScript.printVersions(client)
            case ("unregister", let node?):
                try await client.unregisterNode(node)
                Console.line("Broker \(node) is no longer registered.")
            default:
                var table = ScriptTable(["ID": 10, "HOST": 0, "PORT": 10, "RACK": 10, "STATE": 10, "ENDPOINT_TYPE": 0])
                for broker in try await (arguments.has("include-fenced-brokers") ? client.wholeCluster() : cluster).brokers {
                    let state = cluster.broker(broker.id) == nil ? "fenced" : "unfenced"
                    table.rows.append([
                        "\(broker.id)", broker.address.host, "\(broker.address.port)", broker.rack ?? "null", state, "broker",
                    ])
                }
                Console.lines(table.lines())
            }
        }
    }
}

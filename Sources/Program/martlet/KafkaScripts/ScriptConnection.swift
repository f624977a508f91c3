import ClusterTools
import KafkaClient
import NodeConfig

/// The cluster that a script's options name. Martlet's profiles and variables do not apply, as they would not to Kafka's scripts.
struct ScriptConnection {
    /// The client's properties.
    let properties: [String: String]
    private let target: ClusterTarget

    init(_ arguments: ScriptArguments) throws {
        properties = try arguments.properties("command-property", file: "command-config")
        let source = try arguments.value("command-config") ?? "the client's properties"
        let text = properties.sorted { $0.key < $1.key }.map { PropertiesText.line($0.key, $0.value) }.joined()
        let client = try ClientPropertiesFile(text: text, path: source).properties()
        if client.usesSASL, let name = client[.mechanism], LoginMechanism(name: name) == nil {
            throw ScriptError.failed("\(source): sasl.mechanism=\(name) is not supported")
        }
        // Kafka's clients ignore a listener's name before the address, and take a missing host for this machine.
        let servers = try arguments.required("bootstrap-server").split(separator: ",").map { server in
            String(server).replacing(#/^.*:///#, with: "").replacing(#/^:/#, with: "localhost:")
        }
        let bootstrap = try Bootstrap(servers.joined(separator: ","), from: "--bootstrap-server")
        target = ClusterTarget(addresses: bootstrap.addresses, properties: client)
    }

    /// Waits for the cluster first: Compose files run a script in a second container while the broker is still starting.
    ///
    /// - Parameter milliseconds: how long to retry; by default as long as Kafka's admin client.
    func withClient(milliseconds: Int32? = nil, _ body: (KafkaClient) async throws -> Void) async throws {
        var options = ClientOptions()
        options.clientID = target.properties[.clientID] ?? options.clientID
        options.retryTimeout = .milliseconds(milliseconds ?? properties["default.api.timeout.ms"].flatMap { Int32($0) } ?? 60_000)
        options.requestTimeout = .milliseconds(properties["request.timeout.ms"].flatMap { Int32($0) } ?? 30_000)
        options.waits = { [target] in Console.note("WARN \(target.explained($0)); trying again") }
        options.tls = try target.properties.dialler()
        options.login = try target.login([:])
        let client = KafkaClient(bootstrap: target.addresses, options: options)
        do {
            try await awaitCluster(client)
            try await body(client)
            await client.close()
        } catch {
            await client.close()
            throw (error as? KafkaClientError).map(target.explained) ?? error
        }
    }

    /// The client's own retries do not cover a cluster that it has never reached.
    private func awaitCluster(_ client: KafkaClient) async throws {
        let deadline = ContinuousClock.now + client.options.retryTimeout
        for attempt in 0... {
            do {
                return try await BootstrapCheck.run(client, bootstrap: target.addresses)
            } catch {
                guard error.isRetriable, ContinuousClock.now < deadline else { throw error }
                if attempt == 0 { client.options.waits(error) }
            }
            try await Task.sleep(for: .milliseconds(250))
        }
    }

    /// The cluster's metadata, with retries.
    ///
    /// - Parameter topics: nil for all.
    static func metadata(_ client: KafkaClient, topics: [String]?, creating: Bool = false) async throws -> ClusterView {
        try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: topics, creating: creating) }
    }

    /// Rejects the properties that change which records are written or read, and that the script does not implement.
    func reject(_ names: String...) throws {
        if let name = names.first(where: { properties[$0] != nil }) { throw ScriptError.usage("The property \(name) is not supported") }
    }
}

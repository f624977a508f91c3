import Browsing
import ClusterHealth
import ClusterTools
import Environment
import KafkaClient
import TransportSecurity

/// The cluster as one login sees it, or as everybody does who has none. Soon after the last look it has no connection, no timer and no data.
actor Viewer {
    /// How long connections stay for the next page.
    private static let idleMax: Duration = .seconds(15)
    /// How long a node may take to answer. A page rather says what is missing than waits for it.
    private static let patience: Duration = .seconds(4)
    /// How long the doctor's findings hold while the cluster looks the same: an examination dials every node anew.
    private static let findingsAgeMax: Duration = .seconds(30)

    /// Where and how the console dials.
    struct ConnectionTarget: Sendable {
        var address: BrokerAddress
        var speaksTLS: Bool
        var authorities: String?
    }

    nonisolated let login: ClientLogin?
    private let target: ConnectionTarget
    private var client: KafkaClient?
    /// How many pages are being made with each client; one that was replaced is closed after the last.
    private var uses: [ObjectIdentifier: Int] = [:]
    private var closing: Task<Void, any Error>?
    private var census: (value: GroupCensus, at: ContinuousClock.Instant, isDoubted: Bool)?
    private var counting: Task<GroupCensus, any Error>?
    private var examined: (findings: [Finding], signs: [String], at: ContinuousClock.Instant)?

    init(_ target: ConnectionTarget, login: ClientLogin?) {
        self.target = target
        self.login = login
    }

    func withClient<Value: Sendable>(_ body: @Sendable (KafkaClient) async throws -> Value) async throws -> Value {
        let client = try client ?? newClient(patience: Self.patience)
        self.client = client
        closing?.cancel()
        uses[ObjectIdentifier(client), default: 0] += 1
        do {
            let value = try await body(client)
            await release(client)
            return value
        } catch {
            if let error = error as? KafkaClientError, error.isRetriable, error.code == nil { replace(client) }
            await release(client)
            throw error
        }
    }

    private func release(_ used: KafkaClient) async {
        let id = ObjectIdentifier(used)
        uses[id, default: 0] -= 1
        guard uses[id] == 0 else { return }
        uses[id] = nil
        if uses.isEmpty {
            closing = Task {
                try await Task.sleep(for: Self.idleMax)
                if uses.isEmpty { await close() }
            }
        }
        // Last, because other calls may run on this actor during the wait.
        if used !== client { await used.close() }
    }

    /// The next page gets new connections in place of those of a client that is in use.
    func replace(_ used: KafkaClient) { if used === client { client = nil } }

    /// A change has connections of its own: it may take longer than a page, and a password that was taken back no longer does for it.
    func change<Value: Sendable>(_ body: @Sendable (KafkaClient) async throws -> Value) async throws -> Value {
        let client = try newClient(patience: .seconds(20))
        defer { census = nil }
        do {
            let value = try await body(client)
            await client.close()
            return value
        } catch {
            await client.close()
            throw error
        }
    }

    func close() async {
        let open = client
        (client, census, examined) = (nil, nil, nil)
        await open?.close()
    }

    private func newClient(patience: Duration) throws -> KafkaClient {
        var options = ClientOptions()
        options.clientID = "martlet-console"
        (options.connectTimeout, options.requestTimeout, options.retryTimeout) = (patience, patience, patience / 2)
        options.login = login
        // Never with the node's own certificate: that would lend its rights to whoever looks.
        if target.speaksTLS { options.tls = try TLSDialler(authorities: target.authorities) }
        return KafkaClient(bootstrap: [target.address], options: options)
    }

    /// All groups, counted the more seldom the more there are, so that it takes the same small share of a core.
    func groups(_ client: KafkaClient) async throws -> (census: GroupCensus, age: Duration) {
        if let (value, at, isDoubted) = census {
            let ageMax = Duration.milliseconds(1000 + 2 * value.groups.count + value.offsetCount / 5)
            if .now - at < (isDoubted ? ageMax / 5 : ageMax) { return (value, .now - at) }
        }
        let task = counting ?? Task { try await GroupCensus(client) }
        counting = task
        defer { counting = nil }
        let value = try await task.value
        census = (value, .now, !value.problems.isEmpty)
        return (value, .zero)
    }

    /// Has the groups counted again sooner: their coordinators may be others by now.
    func doubtGroups() { census?.isDoubted = true }

    /// What `martlet doctor` finds from this node.
    func findings(given report: ClusterReport, _ client: KafkaClient) async -> [Finding] {
        let signs =
            [report.withoutLeader.count, report.underReplicated.count, Int(report.controller ?? -1)].map(String.init)
            + report.problems.map { "\($0.kind) \($0.node?.rawValue ?? -1)" }
        // What is wrong changes by the second, and who mends it wants to see that.
        if let examined, examined.signs == signs, .now - examined.at < Self.findingsAgeMax / (examined.findings.isEmpty ? 1 : 6) {
            return examined.findings
        }
        var options = client.options
        // A node that stands still is waited for twice, with and without TLS.
        (options.connectTimeout, options.requestTimeout) = (Self.patience / 2, Self.patience / 2)
        let findings = Diagnosis(await Examination(addresses: [target.address], options: options).facts()).findings
        // An examination that was broken off finds just that, which is nothing to show to the next who looks.
        if !Task.isCancelled { examined = (findings, signs, .now) }
        return findings
    }
}

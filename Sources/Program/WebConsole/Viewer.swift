import Browsing
import ClusterHealth
import ClusterTools
import Environment
import KafkaClient
import TransportSecurity

/// The connections and cached results of one login, or of all anonymous users. An idle viewer soon releases its connections, timers and
/// data.
actor Viewer {
    /// How long idle connections stay open for the next page.
    private static let idleMax: Duration = .seconds(15)
    /// How long a node may take to respond. A page reports what is missing instead of waiting longer.
    private static let patience: Duration = .seconds(4)
    /// How long the doctor's findings are cached while the cluster looks unchanged. An examination opens a new connection to every node.
    private static let findingsAgeMax: Duration = .seconds(30)

    /// The listener that the console connects to.
    struct ConnectionTarget: Sendable {
        var address: BrokerAddress
        /// Nil for plaintext.
        var dialler: (@Sendable () throws -> TLSDialler)?
    }

    nonisolated let login: ClientLogin?
    private let target: ConnectionTarget
    private var client: KafkaClient?
    /// The number of page requests that are using each client. A replaced client is closed when its last request ends.
    private var uses: [ObjectIdentifier: Int] = [:]
    private var closing: Task<Void, any Error>?
    private var census: (value: GroupCensus, at: ContinuousClock.Instant, isDoubted: Bool)?
    private(set) var recordAges = RecordAges(.page)
    private var counting: Task<GroupCensus, any Error>?
    private var examined: (findings: [Finding], signs: [String], at: ContinuousClock.Instant)?
    private var examining: Task<Void, Never>?
    private var sampled: Throughput?
    private var sampling: Task<Throughput, any Error>?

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

    /// Makes the next page use a new client. The replaced one stays open while it is in use.
    func replace(_ used: KafkaClient) { if used === client { client = nil } }

    /// Runs a change on new connections. It may take longer than a page, and a revoked password must no longer work for it.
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
        client = nil
        census = nil
        examined = nil
        sampled = nil
        examining?.cancel()
        recordAges = RecordAges(.page)
        await open?.close()
    }

    private func newClient(patience: Duration) throws -> KafkaClient {
        var options = ClientOptions()
        options.clientID = "martlet-console"
        options.connectTimeout = patience
        options.requestTimeout = patience
        options.retryTimeout = patience / 2
        options.login = login
        // Never present the node's own certificate: that would give the viewer the node's permissions.
        options.tls = try target.dialler?()
        return KafkaClient(bootstrap: [target.address], options: options)
    }

    /// All groups with their lag. The more groups there are, the longer the result is cached, so that it costs a small, constant share of a
    /// core.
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

    /// Expires the cached groups sooner, because their coordinators may have moved.
    func doubtGroups() { census?.isDoubted = true }

    /// The rates of all partitions since the previous sample. The more partitions there are, the longer the result is cached.
    func throughput(_ client: KafkaClient) async throws -> Throughput {
        let ageMax = Duration.milliseconds(1000 + 2 * (sampled?.partitionCount ?? 0))
        // The second sample is taken early, because the first has no rates.
        if let sampled, .now - sampled.measuredAt < (sampled.total == nil ? .seconds(1) : ageMax) { return sampled }
        // A mean over a long pause is not the current rate.
        let earlier = sampled.flatMap { .now - $0.measuredAt < ageMax + Self.idleMax ? $0 : nil }
        let task =
            sampling
            ?? Task {
                let view = try await client.cluster(topics: nil)
                return Throughput(of: view, await TopicContents(of: view.topics, client), at: .now, since: earlier)
            }
        sampling = task
        defer { sampling = nil }
        let value = try await task.value
        sampled = value
        return value
    }

    /// What `martlet doctor` has found from this node while the cluster looked as in `report`. Begins an examination if one is due, and
    /// does not wait for it.
    func findings(given report: ClusterReport, _ client: KafkaClient) -> [Finding] {
        let signs =
            [report.withoutLeader.count, report.underReplicated.count, Int(report.controller ?? -1)].map(String.init)
            + report.problems.map { "\($0.kind) \($0.node?.rawValue ?? -1)" }
        guard let examined, examined.signs == signs, .now - examined.at < Self.findingsAgeMax * 2 else {
            examine(client.options, signs: signs)
            return []
        }
        // Cache findings for a shorter time: problems change quickly, and an operator who is fixing one wants to see the effect.
        if .now - examined.at >= Self.findingsAgeMax / (examined.findings.isEmpty ? 1 : 6) { examine(client.options, signs: signs) }
        return examined.findings
    }

    private func examine(_ given: ClientOptions, signs: [String]) {
        guard examining == nil else { return }
        var options = given
        // An unresponsive node is tried twice, with and without TLS.
        options.connectTimeout = Self.patience / 2
        options.requestTimeout = Self.patience / 2
        let examination = Examination(addresses: [target.address], options: options)
        examining = Task {
            let findings = Diagnosis(await examination.facts()).findings
            // Do not cache the findings of a cancelled examination: they reflect only the cancellation.
            if !Task.isCancelled { examined = (findings, signs, .now) }
            examining = nil
        }
    }
}

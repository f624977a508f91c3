import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore

/// The Kafka client of an application that can change clusters. Like the Java client, it ignores a leader whose epoch has fallen.
final class RoamingClient {
    typealias Leader = (broker: Int32, epoch: Int32)

    let name: String
    private(set) var cluster: LinkedCluster
    private(set) var kafka: SourceClient
    private unowned let pair: ClusterPair
    private var leaders: [PairedPartition: Leader] = [:]
    private var epochs: [PairedPartition: Int32] = [:]
    private var recordCount = 0
    /// For the report of an application that makes no progress.
    private(set) var lastError = "no error"

    init(_ name: String, in cluster: LinkedCluster, _ pair: ClusterPair) {
        self.name = name
        self.cluster = cluster
        self.pair = pair
        kafka = Self.connect(name, to: cluster, pair)
    }

    private static func connect(_ name: String, to cluster: LinkedCluster, _ pair: ClusterPair) -> SourceClient {
        var options = SourceOptions(bootstrap: cluster.addresses.shuffled(using: &pair.random), security: SourceSecurity(), clientID: name)
        options.requestTimeout = .milliseconds(pair.random.pick(1000, 4000))
        options.connectTimeout = .milliseconds(500)
        options.backOff = .milliseconds(20)...(.milliseconds(200))
        return SourceClient(options, connector: pair.network.applicationConnector, runtime: pair.runtime)
    }

    /// - Parameter restarts: false if the process keeps running, and only its bootstrap name leads elsewhere.
    func move(to next: LinkedCluster, restarts: Bool) {
        pair.note("\(name) \(restarts ? "restarts on" : "follows its bootstrap name to") the \(next)")
        close()
        cluster = next
        kafka = Self.connect(name, to: next, pair)
        leaders = [:]
        if restarts { epochs = [:] }
    }

    func close() { kafka.close() }

    func note(error: String) {
        lastError = error
        pair.note("\(name) on the \(cluster): \(error)")
    }

    /// Runs the simulation until an operation has completed. Only for scenarios and checks.
    func result<Value>(of operation: (@escaping (Value) -> Void) -> Void) throws(SimulationFailure) -> Value {
        var results: [Value] = []
        operation { results.append($0) }
        try pair.wait(atMost: .seconds(120), every: .milliseconds(2)) { results.isEmpty ? "a request of \(name) never completes" : nil }
        return results[0]
    }

    func response<Response>(_ result: Result<Response, SourceFailure>) -> Response? {
        switch result {
        case .success(let response): return response
        case .failure(let failure):
            if failure.kind == .invalidResponse { pair.fail("\(name): \(failure)") }
            note(error: "\(failure)")
            return nil
        }
    }

    // MARK: - Partitions

    func findLeader(of partition: PairedPartition, done: @escaping (Leader?) -> Void) {
        if let known = leaders[partition] { return done(known) }
        kafka.metadata(topics: [partition.topic]) { [self] result in
            let found = response(result)?.topics.first?.partitions.first { $0.partitionIndex == partition.index && $0.leaderId >= 0 }
            guard let found, found.leaderEpoch >= epochs[partition] ?? 0 else {
                note(error: "\(partition) has " + (found.map { "fallen to epoch \($0.leaderEpoch)" } ?? "no leader"))
                kafka.rotate()
                return done(nil)
            }
            cluster.advertisedEpochs[partition] = max(found.leaderEpoch, cluster.advertisedEpochs[partition] ?? 0)
            leaders[partition] = (found.leaderId, found.leaderEpoch)
            epochs[partition] = found.leaderEpoch
            done(leaders[partition])
        }
    }

    func forgetLeader(of partition: PairedPartition) {
        if leaders.removeValue(forKey: partition) != nil { kafka.rotate() }
    }

    /// - Parameter code: nil if there was no response.
    func handle(_ code: ErrorCode?, of partition: PairedPartition) {
        guard code != ErrorCode.none else { return }
        if let code { note(error: "\(partition): \(code)") }
        forgetLeader(of: partition)
    }

    func fetch(_ partition: PairedPartition, from offset: Int64, isCommitted: Bool, done: @escaping (FetchResponse.PartitionData?) -> Void)
    {
        findLeader(of: partition) { [self] leader in
            guard let leader else { return done(nil) }
            let wanted = FetchRequest.FetchPartition.with {
                $0.partition = partition.index
                $0.currentLeaderEpoch = leader.epoch
                $0.fetchOffset = offset
                $0.partitionMaxBytes = 1 << 20
            }
            let request = FetchRequest.with {
                $0.maxWaitMs = 200
                $0.minBytes = 1
                $0.isolationLevel = isCommitted ? 1 : 0
                $0.topics = [
                    .with {
                        $0.topic = partition.topic
                        $0.partitions = [wanted]
                    }
                ]
            }
            kafka.send(request, to: leader.broker, versions: 12...12) { [self] result in
                let data = response(result)?.responses.first?.partitions.first
                handle(data?.errorCode, of: partition)
                done(data)
            }
        }
    }

    /// One to three new records with a few keys. Some are tombstones.
    func makeRecords() -> [Record] {
        (0..<pair.random.pick(1, 1, 2, 3)).map { _ in
            recordCount += 1
            return Record(
                offset: -1, timestamp: pair.timestamp, key: ByteBuffer(string: "key-\(pair.random.next() % 6)"),
                value: pair.random.chance(0.1) ? nil : ByteBuffer(integer: pair.random.next()),
                headers: [RecordHeader("label", "\(name).\(recordCount)")])
        }
    }

    /// Sends one batch, and records its acknowledgement. A lost response counts as `NETWORK_EXCEPTION`.
    func produce(
        _ records: [Record], _ options: RecordBatchBuilder.Options, to partition: PairedPartition, at leader: Leader,
        done: @escaping (ErrorCode) -> Void
    ) {
        var builder = RecordBatchBuilder(options)
        var data = ProduceRequest.PartitionProduceData()
        do throws(RecordsError) {
            for new in records { try builder.append(key: new.key, value: new.value, timestamp: new.timestamp, headers: new.headers) }
            data.index = partition.index
            data.records = RecordData(try builder.finish())
        } catch {
            violated("a small batch can be built: \(error)")
        }
        let request = ProduceRequest.with {
            $0.acks = -1
            $0.timeoutMs = 3000
            $0.transactionalId = options.isTransactional ? name : nil
            $0.topicData = [
                .with {
                    $0.name = partition.topic
                    $0.partitionData = [data]
                }
            ]
        }
        kafka.send(request, to: leader.broker, for: .produce, versions: 11...11) { [self] result in
            let outcome = response(result)?.responses.first?.partitionResponses.first
            handle(outcome?.errorCode, of: partition)
            if let outcome, outcome.errorCode == .none {
                pair.note("\(name): the \(cluster) acknowledges \(records[0].label) at \(partition) offset \(outcome.baseOffset)")
                pair.history.acknowledge(records, in: partition, at: outcome.baseOffset)
            }
            done(outcome?.errorCode ?? .networkException)
        }
    }
}

/// An application that a scenario deploys to one cluster at a time. It does one thing after another.
protocol MovingApplication: AnyObject {
    var client: RoamingClient { get }
    /// Counts what the application has achieved.
    var progress: Int { get }
    /// Whether the process can end without abandoning anything.
    var isClean: Bool { get }
    /// - Parameter isStopping: finish what has begun, and begin nothing.
    func step(isStopping: Bool, done: @escaping () -> Void)
    /// Forgets what a process keeps in memory.
    func reset()
}

/// Runs an application, and moves it between two of its steps.
final class Deployment {
    enum Change {
        /// Ends cleanly.
        case stop
        case kill
        /// Ends cleanly, and starts with another address.
        case restart(LinkedCluster)
        /// Keeps running with all its state, while its bootstrap name changes.
        case redirect(LinkedCluster)
    }

    let application: any MovingApplication
    private unowned let pair: ClusterPair
    private var isRunning = false
    private(set) var pending: Change?

    init(_ application: any MovingApplication, _ pair: ClusterPair) {
        self.application = application
        self.pair = pair
    }

    var summary: String { "\(application.client.name) on the \(application.client.cluster) (\(application.client.lastError))" }

    func apply(_ change: Change) {
        pending = change
        if !isRunning { step() }
    }

    private func step() {
        isRunning = true
        switch pending {
        case .stop where application.isClean, .kill:
            application.reset()
            application.client.close()
            pending = nil
            isRunning = false
            return
        case .restart(let cluster) where application.isClean:
            application.reset()
            application.client.move(to: cluster, restarts: true)
            pending = nil
        case .redirect(let cluster):
            application.client.move(to: cluster, restarts: false)
            pending = nil
        case nil, .stop, .restart: break
        }
        application.step(isStopping: pending != nil) { [weak self] in self?.pair.within(.milliseconds(120)) { self?.step() } }
    }
}

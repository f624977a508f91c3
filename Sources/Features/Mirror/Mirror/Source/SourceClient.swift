package import AdminProtocol
package import Environment
package import KafkaMessages
package import KafkaProtocol

/// A Kafka client for the source of one link. It knows the brokers and the group coordinators. Confined to its core.
package final class SourceClient {
    /// A broker serves a connection's requests one at a time, so work that must not wait for other work has a connection of its own.
    package enum Purpose: Hashable, Sendable {
        case control, fetch, backlog, overdue, produce, deletion
        /// One of the connections for the writes of several producers.
        case forward(Int)
    }

    package let options: SourceOptions
    /// From the latest metadata.
    package private(set) var clusterID: String?
    package private(set) var controller: Int32?
    /// In ascending order.
    package private(set) var brokerIDs: [Int32] = []

    private let connector: any SourceConnector
    private unowned let runtime: any SourceRuntime
    private var addresses: [Int32: SourceAddress] = [:]
    private var channels: [(broker: Int32, purpose: Purpose, channel: SourceChannel)] = []
    private let bootstrap: [SourceChannel]
    /// Counts through the bootstrap addresses and then the brokers. It stays at one for as long as that responds.
    private var rotation = 0
    private var coordinators: [Name: Int32] = [:]
    private var isClosed = false

    package init(_ options: SourceOptions, connector: any SourceConnector, runtime: any SourceRuntime) {
        self.options = options
        self.connector = connector
        self.runtime = runtime
        bootstrap = options.bootstrap.map { SourceChannel(to: $0, options: options, connector: connector, runtime: runtime) }
    }

    /// Closes all connections. Open requests fail before this returns, and later ones fail too. The owner must call this.
    package func close() {
        isClosed = true
        for channel in bootstrap + channels.map(\.channel) { channel.close() }
    }

    /// Always the same channel for a broker and a purpose. Nil if no response has named the broker, or the client is closed.
    package func channel(to broker: Int32, for purpose: Purpose = .control) -> SourceChannel? {
        guard !isClosed, let address = addresses[broker] else { return nil }
        if let known = channels.first(where: { $0.broker == broker && $0.purpose == purpose }) { return known.channel }
        let channel = SourceChannel(to: address, options: options, connector: connector, runtime: runtime)
        channels.append((broker, purpose, channel))
        return channel
    }

    /// Sends a request to one broker, once.
    package func send<Message: RequestMessage>(
        _ request: Message, to broker: Int32, for purpose: Purpose = .control, versions: ClosedRange<Int16> = Message.versions,
        timeout: Duration? = nil, done: @escaping (Result<Message.Response, SourceFailure>) -> Void
    ) {
        guard let channel = channel(to: broker, for: purpose) else { return failLater("the source has no broker \(broker)", done) }
        channel.send(request, versions: versions, timeout: timeout, done: done)
    }

    /// Sends a request that is safe to repeat to any broker. Tries each known address once, and then reports the most specific failure.
    /// - Parameter timeout: for each attempt.
    package func sendToAny<Message: RequestMessage>(
        _ request: Message, versions: ClosedRange<Int16> = Message.versions, timeout: Duration? = nil,
        done: @escaping (Result<Message.Response, SourceFailure>) -> Void
    ) {
        tryAddresses(left: addressCount, { $0.send(request, versions: versions, timeout: timeout, done: $1) }, done: done)
    }

    /// Sends an operation that is safe to repeat to any broker, in its released form if that broker lacks MartletAdmin.
    package func administer<Operation: AdminOperation>(
        _ operation: Operation, timeout: Duration? = nil,
        done: @escaping (Result<Result<Operation.Reply, AdminRefusal>, SourceFailure>) -> Void
    ) {
        let request: MartletAdminRequest
        do {
            request = try MartletAdminRequest(operation)
        } catch {
            return failLater("\(Operation.name) cannot be encoded: \(error)", done)
        }
        tryAddresses(
            left: addressCount,
            { channel, finish in
                channel.send(request, timeout: timeout) { result in
                    guard case .failure(let failure) = result, failure.kind == .unsupported, let form = Operation.releasedForm else {
                        return finish(result.map { $0.result(of: Operation.self) })
                    }
                    channel.send(form.request(operation), timeout: timeout) { finish($0.map(form.result)) }
                }
            }, done: done)
    }

    /// Makes ``sendToAny(_:versions:timeout:done:)`` use the next address. A broker that is cut off from its cluster still responds, but
    /// with stale metadata.
    package func rotate() { rotation += 1 }

    /// Fetches metadata, and learns the brokers from it. Never creates a topic.
    /// - Parameter topics: nil for all.
    package func metadata(topics: [String]?, timeout: Duration? = nil, done: @escaping (Result<MetadataResponse, SourceFailure>) -> Void) {
        let request = MetadataRequest.with {
            $0.topics = topics?.map { name in .with { $0.name = name } }
            $0.allowAutoTopicCreation = false
        }
        tryAddresses(
            left: addressCount,
            { [self] channel, finish in
                // Version 7 added leader epochs.
                channel.send(request, versions: 7...MetadataRequest.versions.upperBound, timeout: timeout) { [self] result in
                    finish(result.flatMap { learn($0, from: channel) })
                }
            }, done: done)
    }

    // MARK: - Coordinators

    /// Finds the broker that coordinates a group. Calls `done` at once if it is known.
    package func coordinator(of group: String, timeout: Duration? = nil, done: @escaping (Result<Int32, SourceFailure>) -> Void) {
        if let known = coordinators[Name(group)] { return done(.success(known)) }
        sendToAny(FindCoordinatorRequest.with { $0.key = group }, versions: 1...3, timeout: timeout) { [self] result in
            done(
                result.flatMap { response in
                    guard response.errorCode == .none else {
                        let kind: SourceFailure.Kind = response.errorCode == .groupAuthorizationFailed ? .denied : .unreachable
                        if kind == .unreachable { rotate() }
                        return .failure(SourceFailure(kind, "the source names no coordinator for group \(group): \(response.errorCode)"))
                    }
                    if coordinators.count >= Self.coordinatorsMax { coordinators.removeAll() }
                    coordinators[Name(group)] = response.nodeId
                    learn(broker: response.nodeId, host: response.host, port: response.port)
                    return .success(response.nodeId)
                })
        }
    }

    /// Call this after `NOT_COORDINATOR` or `COORDINATOR_NOT_AVAILABLE`.
    package func forgetCoordinator(of group: String) {
        if coordinators.removeValue(forKey: Name(group)) != nil { rotate() }
    }

    /// Sends a request to a group's coordinator, once. Forgets the coordinator if it does not respond.
    package func send<Message: RequestMessage>(
        _ request: Message, toCoordinatorOf group: String, versions: ClosedRange<Int16> = Message.versions, timeout: Duration? = nil,
        done: @escaping (Result<Message.Response, SourceFailure>) -> Void
    ) {
        coordinator(of: group, timeout: timeout) { [self] found in
            switch found {
            case .failure(var failure):
                failure.wasSent = false
                done(.failure(failure))
            case .success(let broker):
                send(request, to: broker, versions: versions, timeout: timeout) { [self] result in
                    if case .failure = result { coordinators[Name(group)] = nil }
                    done(result)
                }
            }
        }
    }

    /// The cache of coordinators starts again at this size, so that deleted groups do not stay in it.
    private static let coordinatorsMax = 100_000

    // MARK: - Brokers

    private var addressCount: Int { bootstrap.count + brokerIDs.count }

    private var currentChannel: SourceChannel? {
        guard !isClosed, addressCount > 0 else { return nil }
        let index = rotation % addressCount
        return index < bootstrap.count ? bootstrap[index] : channel(to: brokerIDs[index - bootstrap.count])
    }

    private func tryAddresses<Value>(
        left: Int, after earlier: SourceFailure? = nil,
        _ attempt: @escaping (SourceChannel, @escaping (Result<Value, SourceFailure>) -> Void) -> Void,
        done: @escaping (Result<Value, SourceFailure>) -> Void
    ) {
        guard let channel = currentChannel else { return failLater("the link has no open connection to its source", done) }
        attempt(channel) { [self, before = rotation] result in
            guard case .failure(var failure) = result else { return done(result) }
            // Requests that fail together move on by one address.
            if rotation == before { rotate() }
            if let earlier {
                let wasSent = earlier.wasSent || failure.wasSent
                if failure.kind == .unreachable || failure.kind == .timedOut { failure = earlier }
                failure.wasSent = wasSent
            }
            guard left > 1, !isClosed, failure.kind != .unsupported else { return done(.failure(failure)) }
            tryAddresses(left: left - 1, after: failure, attempt, done: done)
        }
    }

    private func learn(_ response: MetadataResponse, from channel: SourceChannel) -> Result<MetadataResponse, SourceFailure> {
        guard response.errorCode == .none, !response.brokers.isEmpty else {
            return .failure(SourceFailure(.unreachable, "\(channel.address) does not know the brokers of its cluster"))
        }
        if let expected = options.clusterID, let found = response.clusterId, found != expected {
            // The next connection resolves the name again.
            channel.disconnect()
            return .failure(SourceFailure(.wrongCluster, "\(channel.address) belongs to cluster \(found), not to \(expected)"))
        }
        clusterID = response.clusterId
        controller = response.controllerId >= 0 ? response.controllerId : nil
        brokerIDs = Set(response.brokers.map(\.nodeId)).sorted()
        for broker in response.brokers { learn(broker: broker.nodeId, host: broker.host, port: broker.port) }
        return .success(response)
    }

    private func learn(broker: Int32, host: String, port: Int32) {
        let address = SourceAddress(host: host, port: Int(port))
        // A Kafka cluster must not direct its link to this cluster's SeaweedMQ.
        guard address.importedNamespace == nil || options.bootstrap.contains(address) else { return }
        guard addresses.updateValue(address, forKey: broker) != address else { return }
        for known in channels where known.broker == broker { known.channel.move(to: address) }
    }

    private func failLater<Value>(_ reason: String, _ done: @escaping (Result<Value, SourceFailure>) -> Void) {
        _ = runtime.setTimer(at: runtime.now + options.backOff.lowerBound) { done(.failure(SourceFailure(.unreachable, reason))) }
    }
}

import ClusterMetadata
package import Environment
import KafkaProtocol
package import Storage

/// The result of an operation on one partition, for a handler.
enum PartitionOutcome<Value: Sendable>: Sendable {
    case success(Value)
    case failure(StorageError)
    /// The operation was rejected before it reached a partition, for example because the partition does not exist.
    case unknown(ErrorCode)

    var code: ErrorCode {
        switch self {
        case .success: .none
        // All APIs that use this type map errors as ListOffsets does.
        case .failure(let error): ErrorCode(error, to: .listOffsets)
        case .unknown(let code): code
        }
    }
}

/// Passes operations on partitions to the storage engine of the core that owns them. Confined to its core.
package final class PartitionClient: CorePart {
    package let runtime: CoreRuntime
    private let localNode: LocalNode
    private let cluster: ClusterState
    package let engine: any StorageEngine
    private let searches = SearchSlots()

    init(runtime: CoreRuntime, localNode: LocalNode, cluster: ClusterState, engine: any StorageEngine) {
        self.runtime = runtime
        self.localNode = localNode
        self.cluster = cluster
        self.engine = engine
    }

    package static func part(of core: GatewayCore) -> PartitionClient { core.partitions }

    /// Runs `body` with the storage engine of the core that owns the partition. `done` gets the result on this core.
    func onStorage<Value: Sendable>(
        of group: RaftGroupID, _ body: @escaping @Sendable (any StorageEngine, @escaping (Value) -> Void) -> Void,
        done: @escaping (Value) -> Void
    ) {
        on(localNode.owner(of: group), { owner, done in body(owner.engine, done) }, done: done)
    }

    /// The disk usage of partitions that one core owns; nil for a partition that has no replica there.
    package func usage(of groups: [RaftGroupID], onCore core: Int, done: @escaping ([PartitionUsage?]) -> Void) {
        on(core, { owner, done in done(groups.map { owner.engine.usage(of: $0) }) }, done: done)
    }

    /// Runs an operation on many partitions, each on its owner's core. `done` gets the outcomes in the order of `items`. All items are
    /// rejected if they exceed the request's work limit.
    /// - Parameters:
    ///   - isSearch: whether the operation reads records, and so needs one of the client's ``SearchSlots``.
    ///   - timeout: after this time, the unfinished items get REQUEST_TIMED_OUT. Their operations continue.
    func fanOut<Item: Sendable, Value: Sendable>(
        _ items: [Item], for request: Request, partition: (Item) -> (topic: String, index: Int32),
        refuse: (TopicRecord) -> ErrorCode? = { _ in nil }, isSearch: (Item) -> Bool = { _ in false }, timeout: Duration? = nil,
        _ operation: @escaping @Sendable (any StorageEngine, RaftGroupID, Item, @escaping (Result<Value, StorageError>) -> Void) -> Void,
        done: @escaping ([PartitionOutcome<Value>]) -> Void
    ) {
        guard request.context.take(work: items.count) else { return done(items.map { _ in .unknown(.policyViolation) }) }
        let metadata = cluster.metadata
        var timer: Timers.ID?
        let collector = Collector<PartitionOutcome<Value>>(count: items.count) { [runtime] outcomes in
            if let timer { runtime.cancelTimer(timer) }
            done(outcomes)
        }
        if let timeout, !items.isEmpty {
            timer = runtime.setTimer(at: runtime.now + timeout) {
                timer = nil
                collector.finish(with: .unknown(.requestTimedOut))
            }
        }
        for (position, item) in items.enumerated() {
            let place = partition(item)
            guard let record = metadata.partition(place.topic, place.index) else {
                collector.set(position, .unknown(.unknownTopicOrPartition))
                continue
            }
            if let topic = metadata.topics[place.topic], let code = refuse(topic) {
                collector.set(position, .unknown(code))
                continue
            }
            let group = record.group
            let run: SearchSlots.Search = { [unowned self] ended in
                onStorage(of: group) { engine, done in
                    operation(engine, group, item, done)
                } done: { (result: Result<Value, StorageError>) in
                    switch result {
                    case .success(let value): collector.set(position, .success(value))
                    case .failure(let error):
                        if case .outcomeUnknown = error { request.context.isInDoubt = true }
                        collector.set(position, .failure(error))
                    }
                    ended()
                }
            }
            guard isSearch(item) else {
                run {}
                continue
            }
            searches.run(for: request.connection.memory.share.key) { ended in
                guard request.connection.abandonment.isSet else { return run(ended) }
                collector.set(position, .unknown(.requestTimedOut))
                ended()
            }
        }
    }
}

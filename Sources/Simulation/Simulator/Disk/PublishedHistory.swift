import Environment
import Synchronization

/// The system that a simulated cluster publishes to. Like SeaweedMQ, it buffers records in memory and sometimes loses them.
final class PublishedHistory: Sendable {
    private struct Topic {
        var stored: [Int64] = []
        var inMemory: [Int64] = []
        /// How many times the buffer was lost. Each loss breaks the streams that were opened before it.
        var losses = 0
        var generation: Int64 = 1
    }

    private struct State {
        var topics: [PublishedPartition: Topic] = [:]
        var commits: [PublishedCommit] = []
        var gatewayCommits: [PublishedCommit] = []
        var commitFailure: String?
        var random: SeededRandom
    }

    private let queue: EventQueue
    private let state: Mutex<State>

    init(queue: EventQueue, random: SeededRandom) {
        self.queue = queue
        state = Mutex(State(random: random))
    }

    /// The offsets of all durably stored records, in the order of their arrival.
    func stored(of partition: PublishedPartition) -> [Int64] { state.withLock { $0.topics[partition]?.stored ?? [] } }

    func losses(of partition: PublishedPartition) -> Int { state.withLock { $0.topics[partition]?.losses ?? 0 } }

    func generation(of partition: PublishedPartition) -> Int64 { state.withLock { $0.topics[partition]?.generation ?? 1 } }

    /// The committed offsets of the last successful copy.
    var commits: [PublishedCommit] { state.withLock { $0.commits } }

    /// - Parameter failure: nil lets them succeed again.
    func failCopies(with failure: String?) { state.withLock { $0.commitFailure = failure } }

    func copy(_ commits: [PublishedCommit]) -> String? {
        state.withLock { state in
            if state.commitFailure == nil { state.commits = commits }
            return state.commitFailure
        }
    }

    /// Replaces what groups have committed at the other system's gateway.
    func commitAtGateway(_ commits: [PublishedCommit]) { state.withLock { $0.gatewayCommits = commits } }

    func gatewayCommits(of wanted: [PublishedCommit]) -> [PublishedCommit] {
        state.withLock { $0.gatewayCommits }.filter { found in
            wanted.contains { $0.group == found.group && $0.topic == found.topic && $0.partition == found.partition }
        }
    }

    /// Replaces the partition with an empty one. Its streams break with their next record.
    func recreate(_ partition: PublishedPartition) {
        state.withLock { state in
            let old = state.topics[partition] ?? Topic()
            state.topics[partition] = Topic(losses: old.losses + 1, generation: old.generation + 1)
        }
    }

    /// - Parameter losses: the loss count when the stream was opened.
    /// - Returns: false if the stream is broken.
    func take(_ offsets: [Int64], of partition: PublishedPartition, since losses: Int) -> Bool {
        state.withLock { state in
            guard state.topics[partition]?.losses ?? 0 == losses else { return false }
            state.topics[partition, default: Topic()].inMemory += offsets
            // Crash after acknowledging the records.
            if !queue.isCalm, state.random.chance(0.05) {
                state.topics[partition]?.losses += 1
                state.topics[partition]?.inMemory = []
            }
            return true
        }
    }

    /// Makes the buffered records durable. Returns false if the stream is broken.
    func flush(_ partition: PublishedPartition, since losses: Int) -> Bool {
        state.withLock { state in
            guard let topic = state.topics[partition], topic.losses == losses else { return false }
            state.topics[partition]?.stored += topic.inMemory
            state.topics[partition]?.inMemory = []
            return true
        }
    }
}

/// A node's publisher to a ``PublishedHistory``.
struct SimulatedPublisher: RecordPublisher {
    let history: PublishedHistory
    let lane: any Lane

    func open(_ partition: PublishedPartition, events: @escaping @Sendable (PublishingEvent) -> Void) -> any PublishingStream {
        let partition = PublishedPartition(
            namespace: partition.namespace, topic: partition.topic, partition: partition.partition, partitionCount: partition.partitionCount
        )
        events(.opened(generation: history.generation(of: partition), isEmpty: history.stored(of: partition).isEmpty))
        return Stream(partition, history, lane, events)
    }

    func copy(_ commits: [PublishedCommit], done: @escaping @Sendable (String?) -> Void) {
        lane.run { [history] in done(history.copy(commits)) }
    }

    func readCommits(_ wanted: [PublishedCommit], done: @escaping @Sendable ([PublishedCommit], String?) -> Void) {
        lane.run { [history] in done(history.gatewayCommits(of: wanted), nil) }
    }

    private final class Stream: PublishingStream {
        private let partition: PublishedPartition
        private let history: PublishedHistory
        private let lane: any Lane
        private let events: @Sendable (PublishingEvent) -> Void
        private let losses: Int

        init(
            _ partition: PublishedPartition, _ history: PublishedHistory, _ lane: any Lane,
            _ events: @escaping @Sendable (PublishingEvent) -> Void
        ) {
            self.partition = partition
            self.history = history
            self.lane = lane
            self.events = events
            losses = history.losses(of: partition)
        }

        func send(_ records: [PublishedRecord]) {
            let offsets = records.map(\.offset)
            let end = (offsets.last ?? -1) + 1
            lane.run { [partition, history, events, losses] in
                events(history.take(offsets, of: partition, since: losses) ? .taken(before: end) : .broken("it has lost its memory"))
            }
            lane.run { [partition, history, events, losses] in
                events(history.flush(partition, since: losses) ? .stored(before: end) : .broken("it has lost its memory"))
            }
        }

        func close() {}
    }
}

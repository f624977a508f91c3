package import Environment
package import NIOCore
import NIOPosix

/// Publishes records to SeaweedFS's message queue, one message for each.
///
/// A broker acknowledges records from memory, and writes them to the filer seconds later. A record is therefore reported as stored only
/// after the filer has it.
package final class SeaweedPublisher: RecordPublisher {
    private let loop: any EventLoop
    private let hub: NIOLoopBoundBox<PublisherHub>

    /// - Parameter group: one of its event loops does all the work.
    package convenience init(
        _ servers: SeaweedServers, clock: any Environment.Clock, group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) {
        self.init(servers, clock: clock, on: group.next(), PublisherTimeouts())
    }

    init(_ servers: SeaweedServers, clock: any Environment.Clock, on loop: any EventLoop, _ patience: PublisherTimeouts) {
        self.loop = loop
        hub = NIOLoopBoundBox.makeBoxSendingValue(PublisherHub(servers, clock: clock, loop: loop, patience), eventLoop: loop)
    }

    package func open(
        _ partition: PublishedPartition, events: @escaping @Sendable (PublishingEvent) -> Void
    ) -> any PublishingStream {
        let stream = NIOLoopBoundBox<PartitionStream?>.makeEmptyBox(valueType: PartitionStream.self, eventLoop: loop)
        loop.execute { [hub] in
            stream.value = PartitionStream(partition, hub.value, events: events)
            stream.value?.start()
        }
        return StreamHandle(stream, on: loop)
    }

    package func copy(_ commits: [PublishedCommit], done: @escaping @Sendable (String?) -> Void) {
        loop.flatSubmit { [hub] in hub.value.offsets.copy(commits) }.whenComplete { result in
            if case .failure(let error) = result { done("\(error)") } else { done(nil) }
        }
    }

    package func readCommits(_ wanted: [PublishedCommit], done: @escaping @Sendable ([PublishedCommit], String?) -> Void) {
        loop.execute { [hub, loop] in
            EventLoopFuture.whenAllComplete(wanted.map(hub.value.offsets.gatewayCommit), on: loop).whenSuccess { results in
                var found: [PublishedCommit] = []
                var failure: String?
                for result in results {
                    switch result {
                    case .success(let commit): if let commit { found.append(commit) }
                    case .failure(let error): failure = failure ?? "\(error)"
                    }
                }
                done(found, failure)
            }
        }
    }
}

/// Forwards calls from any thread to the event loop.
private final class StreamHandle: PublishingStream {
    private let loop: any EventLoop
    private let stream: NIOLoopBoundBox<PartitionStream?>

    init(_ stream: NIOLoopBoundBox<PartitionStream?>, on loop: any EventLoop) {
        self.stream = stream
        self.loop = loop
    }

    func send(_ records: [PublishedRecord]) {
        loop.execute { [stream] in stream.value?.send(records) }
    }

    func close() {
        loop.execute { [stream] in
            stream.value?.close()
            stream.value = nil
        }
    }
}

/// What all streams of a publisher share. Lives on its event loop.
final class PublisherHub {
    let filer: FilerClient
    let writer: FilerWriter
    let offsets: GatewayOffsetFiles
    let clock: any Environment.Clock
    let loop: any EventLoop
    let patience: PublisherTimeouts
    let brokers: BrokerPool
    /// The running lookups and checks of topics, by directory.
    let lookups = SharedRequests<String, MQAssignments>()
    let topicChecks = SharedRequests<String, Bool>()
    /// The running checks whether a broker is ready.
    let brokerChecks = SharedRequests<ServerAddress, Bool>()
    let openings: ConcurrencyLimit
    /// Former streams of partitions that the broker has not ended yet.
    private var endings: [PublishedPartition: EventLoopFuture<Void>] = [:]

    init(_ servers: SeaweedServers, clock: any Environment.Clock, loop: any EventLoop, _ patience: PublisherTimeouts) {
        self.clock = clock
        self.loop = loop
        self.patience = patience
        brokers = BrokerPool(servers, on: loop, patience)
        filer = FilerClient(FilerPool(servers, clock: clock, on: loop, patience), on: loop)
        writer = FilerWriter(servers, clock: clock, on: loop, patience)
        offsets = GatewayOffsetFiles(filer, writer, clock: clock, on: loop)
        openings = ConcurrencyLimit(patience.openingsMax, on: loop)
    }

    /// A connection that has room for another call.
    func connection(to address: ServerAddress) -> BrokerConnection { brokers.connection(to: address) }

    /// Succeeds when the broker has ended the partition's previous stream. Until then, it would lose records from a new stream.
    func whenFree(_ partition: PublishedPartition) -> EventLoopFuture<Void> {
        guard let ending = endings[partition] else { return loop.makeSucceededVoidFuture() }
        let free = loop.makePromise(of: Void.self)
        let timer = loop.scheduleTask(in: patience.ending) {
            free.fail(CallFailure("another topic is published to \(partition.destination) too: give each its own seaweedmq.topic"))
        }
        ending.always { _ in timer.cancel() }.cascade(to: free)
        return free.futureResult
    }

    func note(_ ending: EventLoopFuture<Void>, of partition: PublishedPartition) {
        let own = NIOLoopBound(self, eventLoop: loop)
        let both = endings[partition]?.flatMap { ending } ?? ending
        endings[partition] = both
        both.whenComplete { _ in if own.value.endings[partition] === both { own.value.endings[partition] = nil } }
    }
}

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

    /// - Parameters:
    ///   - broker: any broker of the cluster (`weed mq.broker`), by gRPC without TLS. It names the others.
    ///   - filer: its HTTP address, without TLS.
    ///   - group: one of its event loops does all the work.
    package convenience init(
        broker: ServerAddress, filer: ServerAddress, clock: any Environment.Clock,
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) {
        self.init(broker: broker, filer: filer, clock: clock, on: group.next(), PublisherTimeouts())
    }

    init(broker: ServerAddress, filer: ServerAddress, clock: any Environment.Clock, on loop: any EventLoop, _ patience: PublisherTimeouts) {
        self.loop = loop
        let filer = FilerClient(filer, on: loop, patience)
        hub = NIOLoopBoundBox.makeBoxSendingValue(
            PublisherHub(broker: broker, filer: filer, clock: clock, loop: loop, patience), eventLoop: loop)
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
}

/// Forwards calls from any thread to the event loop.
private final class StreamHandle: PublishingStream {
    private let loop: any EventLoop
    private let stream: NIOLoopBoundBox<PartitionStream?>

    init(_ stream: NIOLoopBoundBox<PartitionStream?>, on loop: any EventLoop) { (self.stream, self.loop) = (stream, loop) }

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
    let clock: any Environment.Clock
    let loop: any EventLoop
    let patience: PublisherTimeouts
    private let broker: ServerAddress
    /// The running lookups and checks of topics, by directory.
    let lookups = SharedRequests<String, MQAssignments>()
    let topicChecks = SharedRequests<String, Bool>()
    let openings: ConcurrencyLimit
    private var connections: [ServerAddress: [BrokerConnection]] = [:]
    /// Brokers that were lost or unreachable, until a new connection has settled. On reconnecting, such a broker has probably just started.
    private var lost: Set<ServerAddress> = []
    /// Former streams of partitions that the broker has not ended yet.
    private var endings: [PublishedPartition: EventLoopFuture<Void>] = [:]

    init(broker: ServerAddress, filer: FilerClient, clock: any Environment.Clock, loop: any EventLoop, _ patience: PublisherTimeouts) {
        (self.broker, self.filer, self.clock, self.loop, self.patience) = (broker, filer, clock, loop, patience)
        openings = ConcurrencyLimit(patience.openingsMax, on: loop)
    }

    /// A connection that has room for another call.
    func connection(to address: ServerAddress? = nil) -> BrokerConnection {
        let address = address ?? broker
        if let open = connections[address]?.first(where: { $0.callCount < patience.callsPerConnection }) { return open }
        var made: BrokerConnection?
        let wasLost = lost.contains(address)
        let connection = BrokerConnection(address, on: loop, patience, wasLost: wasLost) { [self] isLost in
            guard let gone = made else { return }
            connections[address]?.removeAll { $0 === gone }
            if isLost { lost.insert(address) }
            made = nil
        }
        made = connection
        connections[address, default: []].append(connection)
        if wasLost { connection.settled.assumeIsolated().whenSuccess { if made != nil { self.lost.remove(address) } } }
        return connection
    }

    /// Succeeds when the broker has ended the partition's previous stream. Until then, it would lose records from a new stream.
    func whenFree(_ partition: PublishedPartition) -> EventLoopFuture<Void> { endings[partition] ?? loop.makeSucceededVoidFuture() }

    func note(_ ending: EventLoopFuture<Void>, of partition: PublishedPartition) {
        let own = NIOLoopBound(self, eventLoop: loop)
        let both = whenFree(partition).flatMap { ending }
        endings[partition] = both
        both.whenComplete { _ in if own.value.endings[partition] === both { own.value.endings[partition] = nil } }
    }
}

public import NIOCore

/// Forwards the records of partitions to topics in another system (SeaweedMQ), for clients that consume them there.
public protocol RecordPublisher: Sendable {
    /// Starts publishing a partition, and creates the target topic if it is missing. A partition has one stream at a time.
    /// - Parameter events: called serially, on any thread.
    func open(_ partition: PublishedPartition, events: @escaping @Sendable (PublishingEvent) -> Void) -> any PublishingStream
}

/// A stream of records to publish. Calls do not block. They may come from any thread, but not concurrently.
public protocol PublishingStream: AnyObject, Sendable {
    /// Sends records, ordered after all records sent earlier.
    func send(_ records: [PublishedRecord])
    /// Closes the stream. No more events follow. Records that were not reported as stored may or may not have been stored.
    func close()
}

/// A partition, and the topic that its records go to.
public struct PublishedPartition: Hashable, Sendable {
    public var namespace: String
    public var topic: String
    public var partition: Int32
    /// The topic's number of partitions.
    public var partitionCount: Int32
    /// The generation of the target topic that the partition was last published to; nil if that is unknown. Partition 0 replaces this
    /// generation, and no other, if it has too few partitions.
    public var generation: Int64?

    /// `NAMESPACE/NAME`
    public var destination: String { "\(namespace)/\(topic)" }

    public init(namespace: String, topic: String, partition: Int32, partitionCount: Int32) {
        (self.namespace, self.topic, self.partition, self.partitionCount) = (namespace, topic, partition, partitionCount)
    }
}

public struct PublishedRecord: Hashable, Sendable {
    public var offset: Int64
    /// Milliseconds since 1970.
    public var timestamp: Int64
    public var key: ByteBuffer?
    public var value: ByteBuffer?

    public init(offset: Int64, timestamp: Int64, key: ByteBuffer?, value: ByteBuffer?) {
        (self.offset, self.timestamp, self.key, self.value) = (offset, timestamp, key, value)
    }
}

/// Reports the progress of a stream.
public enum PublishingEvent: Hashable, Sendable {
    /// The first event, unless the stream breaks. A target topic gets a new generation when it is recreated or its partition count changes.
    /// `isEmpty` says that the target partition has no records on disk.
    case opened(generation: Int64, isEmpty: Bool)
    /// All records before this offset have arrived, and may still be lost.
    case taken(before: Int64)
    /// The other system has all records before this offset on disk.
    case stored(before: Int64)
    /// The stream failed for this reason. Records that were not stored may be lost, so resend from the last stored offset.
    case broken(String)
}

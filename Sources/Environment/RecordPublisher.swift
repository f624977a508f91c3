public import NIOCore

/// Passes the records of partitions on to another system's topics, for clients that read them there: SeaweedMQ.
public protocol RecordPublisher: Sendable {
    /// Begins to publish a partition. There is one stream for a partition at a time; a topic that is missing there is made.
    /// - Parameter events: called on any thread, one after the other.
    func open(_ partition: PublishedPartition, events: @escaping @Sendable (PublishingEvent) -> Void) -> any PublishingStream
}

/// Records on their way. All calls return at once, on any thread, but not on two at a time.
public protocol PublishingStream: AnyObject, Sendable {
    /// Sends records behind all before them.
    func send(_ records: [PublishedRecord])
    /// Ends it. No event follows, and nothing is known of what was not told to be stored.
    func close()
}

/// A partition, and the topic that its records go to.
public struct PublishedPartition: Hashable, Sendable {
    public var namespace: String
    public var topic: String
    public var partition: Int32
    /// How many the topic has.
    public var partitionCount: Int32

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

/// What becomes of records that were sent.
public enum PublishingEvent: Hashable, Sendable {
    /// All records before this offset have arrived, and may still be lost.
    case taken(before: Int64)
    /// All records before this offset are on disk there.
    case stored(before: Int64)
    /// The stream has ended, for this reason. What was not stored may be lost: it has to be sent again, from there on.
    case broken(String)
}

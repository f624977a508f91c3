public import NIOCore

/// Forwards the records of partitions to topics in another system (SeaweedMQ), for clients that consume them there.
public protocol RecordPublisher: Sendable {
    /// Starts publishing a partition, and creates the target topic if it is missing. A partition has one stream at a time.
    /// - Parameter events: called serially, on any thread.
    func open(_ partition: PublishedPartition, events: @escaping @Sendable (PublishingEvent) -> Void) -> any PublishingStream

    /// Gives committed offsets to the other system's Kafka gateway, unless a group has committed there later. Call it periodically with all
    /// commits, because their translation changes as records are published.
    /// - Parameter done: called on any thread, with the first failure; nil if there was none.
    func copy(_ commits: [PublishedCommit], done: @escaping @Sendable (String?) -> Void)

    /// Reads what groups have committed at the other system's Kafka gateway, translated to the offsets of the published partitions.
    /// - Parameters:
    ///   - wanted: names the groups and partitions. Their offsets do not matter.
    ///   - done: called on any thread, with the commits that were found, and the first failure.
    func readCommits(_ wanted: [PublishedCommit], done: @escaping @Sendable ([PublishedCommit], String?) -> Void)
}

/// A consumer group's committed offset in a published partition.
public struct PublishedCommit: Hashable, Sendable {
    public var group: String
    /// The name of the target topic.
    public var topic: String
    public var partition: Int32
    public var offset: Int64
    public var metadata = ""
    /// Milliseconds since 1970.
    public var committedAt: Int64 = 0
    /// See ``PublishedPartition/source``.
    public var source = ""
    /// The commit at the gateway lies before all records whose offsets are known, so ``offset`` is only the first of these.
    public var isEstimate = false

    /// The namespace of all topics of the gateway.
    public static let namespace = "kafka"

    /// The gateway uses a group's id as a directory name, so an id like `../other` would lead to files that are not the group's. By
    /// default, the filer allows names of 255 bytes.
    public static func isCopied(group: String) -> Bool {
        !["", ".", ".."].contains(group) && group.utf8.count <= 255 && !group.utf8.contains { $0 == UInt8(ascii: "/") || $0 < 32 }
    }

    public init(group: String, topic: String, partition: Int32, offset: Int64) {
        self.group = group
        self.topic = topic
        self.partition = partition
        self.offset = offset
    }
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
    /// The generation of the target topic that the partition was last published to; nil if that is unknown. Partition 0 extends or
    /// replaces this generation, and no other, if it has too few partitions.
    public var generation: Int64?
    /// The columns of the target topic; nil if it gets raw values.
    public var columns: [PublishedColumn]?
    /// Whether ``generation`` may have other columns. Partition 0 then replaces them.
    public var hasNewColumns = false
    /// Whether committed offsets are copied to the target. The stream then records where its records are stored.
    public var mapsOffsets = false
    /// Tells the Kafka topic from an earlier one that had the same destination.
    public var source = ""

    /// `NAMESPACE/NAME`
    public var destination: String { "\(namespace)/\(topic)" }

    public init(namespace: String, topic: String, partition: Int32, partitionCount: Int32) {
        self.namespace = namespace
        self.topic = topic
        self.partition = partition
        self.partitionCount = partitionCount
    }
}

public struct PublishedRecord: Hashable, Sendable {
    public var offset: Int64
    /// Milliseconds since 1970.
    public var timestamp: Int64
    public var key: ByteBuffer?
    public var value: ByteBuffer?
    /// The row that is published in place of the value, without its nulls; nil in the raw format.
    public var fields: [PublishedField]?

    public init(offset: Int64, timestamp: Int64, key: ByteBuffer?, value: ByteBuffer?) {
        self.offset = offset
        self.timestamp = timestamp
        self.key = key
        self.value = value
    }
}

/// The values of `seaweedmq.format`.
public enum PublishingFormat: String, CaseIterable, Sendable {
    /// The record's value.
    case raw
    /// A row with all parts of the record.
    case envelope
    /// The envelope, and the fields of the value's schema.
    case columns
}

public struct PublishedColumn: Hashable, Sendable {
    public enum Kind: String, Sendable { case boolean, long, double, bytes, string }

    public var name: String
    public var kind: Kind

    public init(_ name: String, _ kind: Kind) {
        self.name = name
        self.kind = kind
    }
}

/// A row's value in one ``PublishedColumn``.
public struct PublishedField: Hashable, Sendable {
    public enum Value: Hashable, Sendable {
        case boolean(Bool)
        case long(Int64)
        case double(Double)
        case bytes(ByteBuffer)
        case string(String)
    }

    public var name: String
    public var value: Value

    public init(_ name: String, _ value: Value) {
        self.name = name
        self.value = value
    }
}

/// Reports the progress of a stream.
public enum PublishingEvent: Hashable, Sendable {
    /// The first event, unless the stream breaks. A target topic gets a new generation when it is recreated or its partitions are replaced.
    /// `isEmpty` says that the target partition has no records on disk.
    case opened(generation: Int64, isEmpty: Bool)
    /// All records before this offset have arrived, and may still be lost.
    case taken(before: Int64)
    /// The other system has all records before this offset on disk.
    case stored(before: Int64)
    /// The other system's Kafka gateway gives the records wrong offsets until the partition has a new stream. This one continues to work.
    case miscounted
    /// The stream failed for this reason. Records that were not stored may be lost, so resend from the last stored offset.
    case broken(String)
}

/// The typed columns of a topic's values.
package protocol ValueColumns: Sendable {
    var columns: [PublishedColumn] { get }
    /// The fields of a value, without nulls.
    /// - Parameter header: the record's `__value_schema_id`.
    func fields(of value: ByteBuffer, header: ByteBuffer?) -> Result<[PublishedField], UndecodableValue>
}

/// Why a value has no fields.
package enum UndecodableValue: Error {
    case noSchemaID
    /// The subject did not have the value's schema id.
    case unknownSchema
    /// The value does not match its schema.
    case mismatch
}

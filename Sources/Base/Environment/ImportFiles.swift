package import NIOCore

package typealias ImportDone<Value> = (Result<Value, SourceFailure>) -> Void

/// The files of SeaweedMQ, from which a link imports topics. Confined to one thread, on which it later calls each `done` once.
package protocol ImportFiles: AnyObject {
    var now: Instant { get }
    func after(_ delay: Duration, _ action: @escaping () -> Void)
    /// Writes a line to the node's log.
    func warn(_ text: String)

    /// The entries of a directory whose names sort after `name`, in order. Empty if the directory does not exist.
    func list(_ directory: String, after name: String, done: @escaping ImportDone<[ImportFile]>)
    /// Reads the configuration in a topic's directory; nil if there is none.
    func layout(ofTopic directory: String, done: @escaping ImportDone<ImportLayout?>)
    /// The partitions that a topic had before this generation, in order of generation and then of number.
    func earlierPartitions(ofTopic directory: String, before generation: Int64, done: @escaping ImportDone<[ImportDirectory]>)
    /// Fails unless it gets the whole range.
    func read(_ range: Range<Int>, ofChunk id: String, done: @escaping ImportDone<ByteBuffer>)
    /// Reads an offset that SeaweedMQ's Kafka gateway has stored; nil if the file does not exist.
    func commit(at path: String, done: @escaping ImportDone<ImportCommit?>)
    /// Asks the brokers for the offset that each partition of a topic assigns next, in the order of ``ImportLayout/directories``.
    func brokerEnds(ofTopic name: String, in namespace: String, done: @escaping ImportDone<[Int64]>)
}

/// Like a ``SourceConnection``, but confined to the thread of its ``ImportFiles``.
package protocol ImportSession: AnyObject {
    func send(_ frame: ByteBuffer, response: @escaping (ByteBuffer) -> Void)
    func close()
}

/// An entry of a directory.
package struct ImportFile: Sendable {
    /// What a broker has written in one flush. It never changes.
    package struct Chunk: Equatable, Sendable {
        package var id: String
        package var size: Int
        /// By the broker's clock, in nanoseconds since 1970.
        package var writtenAt: Int64

        package init(id: String, size: Int, writtenAt: Int64) {
            self.id = id
            self.size = size
            self.writtenAt = writtenAt
        }
    }

    /// Why the chunks are not simply the file's content.
    package enum Obstacle: Sendable {
        case encrypted
        /// The content is in the entry itself, in remote storage, or in chunks that a manifest lists.
        case indirect
    }

    package var name: String
    package var chunks: [Chunk]
    package var obstacle: Obstacle?
    /// What the attributes of a log file say about its offsets. Each bound is one too high if a record has caused a flush there.
    package var claimedOffsets: ClosedRange<Int64>?
    /// The names of the log files that a Parquet file was made from; nil if it does not say.
    package var sources: [String]?

    package init(name: String, chunks: [Chunk] = []) {
        self.name = name
        self.chunks = chunks
    }
}

/// The directory of one partition in one generation of its topic.
package struct ImportDirectory: Equatable, Sendable {
    package var path: String
    /// Nanoseconds since 1970.
    package var generation: Int64
    /// Kafka's partition number.
    package var number: Int

    package init(path: String, generation: Int64, number: Int) {
        self.path = path
        self.generation = generation
        self.number = number
    }
}

/// The current partitions of a topic in SeaweedMQ.
package struct ImportLayout: Sendable {
    /// When they were created, in nanoseconds since 1970. Recreating or repartitioning the topic begins a new generation.
    package var generation: Int64
    /// The directory of each partition, in the order of Kafka's partition numbers.
    package var directories: [String]
    /// How many of them the generation began with. A Martlet cluster that publishes to the topic may have added the others.
    package var originalCount: Int
    /// Nil if records are kept for ever.
    package var retentionSeconds: Int64?
    /// The names in the topic's record type. Empty if it has none.
    package var columns: Set<String> = []
    /// Whether the Kafka gateway has derived the record type from a registry's schema.
    package var isTypedByGateway = false
    /// The Iceberg table to which SeaweedMQ moves the topic's older records, as `NAMESPACE.NAME`.
    package var table: String?

    package init(generation: Int64, directories: [String], retentionSeconds: Int64? = nil) {
        self.generation = generation
        self.directories = directories
        originalCount = directories.count
        self.retentionSeconds = retentionSeconds
    }
}

/// A group's committed offset in one partition, as SeaweedMQ numbers the records.
package struct ImportCommit: Sendable {
    package var offset: Int64
    /// Milliseconds since 1970.
    package var committedAt: Int64
    package var metadata: String

    package init(offset: Int64, committedAt: Int64, metadata: String) {
        self.offset = offset
        self.committedAt = committedAt
        self.metadata = metadata
    }
}

/// A link keeps the format that it was created with, because its records and their offsets must not change.
package enum ImportFormat: Sendable {
    /// Only a topic's current generation, and all rows as JSON.
    case first
    /// All generations, and the Kafka gateway's rows with their schemas.
    case gateway
}

extension SourceAddress {
    private static let importScheme = "seaweedmq://"

    /// Parses `seaweedmq://NAMESPACE`. It names no server, because each node reads through its own `seaweedmq.filer`.
    package init?(importing text: String) {
        guard text.hasPrefix(Self.importScheme) else { return nil }
        self.init(host: text, port: 0)
    }

    /// What an import delivers. It is stored as the port, which such an address does not need.
    package var importFormat: ImportFormat {
        get { port == 0 ? .first : .gateway }
        set { port = newValue == .first ? 0 : 1 }
    }

    /// The namespace in SeaweedMQ that the address stands for; nil for a Kafka broker.
    package var importedNamespace: String? { host.hasPrefix(Self.importScheme) ? String(host.dropFirst(Self.importScheme.count)) : nil }
}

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
    /// Fails unless it gets the whole range.
    func read(_ range: Range<Int>, ofChunk id: String, done: @escaping ImportDone<ByteBuffer>)
    /// Reads an offset that SeaweedMQ's Kafka gateway has stored; nil if the file does not exist.
    func commit(at path: String, done: @escaping ImportDone<ImportCommit?>)
}

/// Presents ``ImportFiles`` to the node's links as a Kafka cluster. Confined to the thread of the files.
package protocol ImportServer: AnyObject, SendableMetatype {
    init(_ files: any ImportFiles)
    func connect(to address: SourceAddress, closed: @escaping (SourceFailure) -> Void) -> any ImportSession
}

/// Like a ``SourceConnection``, but confined to the thread of its ``ImportServer``.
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

    package var name: String
    package var chunks: [Chunk]

    package init(name: String, chunks: [Chunk] = []) {
        self.name = name
        self.chunks = chunks
    }
}

/// The current partitions of a topic in SeaweedMQ.
package struct ImportLayout: Sendable {
    /// When they were created, in nanoseconds since 1970. Recreating or repartitioning the topic begins a new generation.
    package var generation: Int64
    /// The directory of each partition, in the order of Kafka's partition numbers.
    package var directories: [String]
    /// Nil if records are kept for ever.
    package var retentionSeconds: Int64?
    /// The names in the topic's record type. Empty if it has none.
    package var columns: Set<String> = []

    package init(generation: Int64, directories: [String], retentionSeconds: Int64? = nil) {
        self.generation = generation
        self.directories = directories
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

extension SourceAddress {
    private static let importScheme = "seaweedmq://"

    /// Parses `seaweedmq://NAMESPACE`. It names no server, because each node reads through its own `seaweedmq.filer`.
    package init?(importing text: String) {
        guard text.hasPrefix(Self.importScheme) else { return nil }
        self.init(host: text, port: 0)
    }

    /// The namespace in SeaweedMQ that the address stands for; nil for a Kafka broker.
    package var importedNamespace: String? { host.hasPrefix(Self.importScheme) ? String(host.dropFirst(Self.importScheme.count)) : nil }
}

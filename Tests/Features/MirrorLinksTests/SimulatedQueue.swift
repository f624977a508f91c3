import Environment
import FeatureInterfaces
import Mirror
import NIOCore
import RecordFormats
import Synchronization

/// SeaweedMQ with the topic `kafka/orders`: a broker that acknowledges from memory, and the files of a filer.
final class SimulatedQueue: ImportFiles, ImportRegistry {
    static let topic = "/topics/kafka/orders"
    /// It sorts before all other log files.
    static let oldFile = "1999-01-01-00-00-00"
    private static let commits = "/topics/kafka/.meta/consumer_offsets"

    var now = Instant.origin
    var isFilerDown = false
    var isBrokerDown = false
    /// Whether new files are named as since SeaweedFS 4.57.
    var isFenced = false
    /// Applies to new files.
    var obstacle: ImportFile.Obstacle?
    var layout: ImportLayout? = ImportLayout(generation: 1_000_000_000, directories: ["\(SimulatedQueue.topic)/v1/0000-2520"])
    /// The log files of partition 0, by name.
    var logs: [String: [ImportFile.Chunk]] = [:]
    var chunks: [String: ByteBuffer] = [:]
    var parquetFiles: [ImportFile] = []
    var otherNames = ["checkpoint.offset", "consumers", ".fence", "0-martlet-range.offset"]
    var schemas = GatewaySchemas()
    private(set) var chunksRead: Set<String> = []
    private(set) var commitReads = 0
    private var earlier: [(directory: ImportDirectory, files: [ImportFile])] = []
    /// By file name.
    private var claimedOffsets: [String: ClosedRange<Int64>] = [:]
    private var obstacles: [String: ImportFile.Obstacle] = [:]
    private var wasFlushedByRecord = false
    /// The offset of the group `g` in partition 0.
    var committed: ImportCommit?
    /// Added to the time at which a chunk is written, which otherwise rises by one for each record and chunk.
    var clockError: Int64 = 0
    /// The offset that the broker assigns next.
    private(set) var nextOffset: Int64 = 0
    /// The values that have reached the filer, in order.
    private(set) var stored: [String] = []
    private(set) var warnings: [String] = []
    private var memory: [(offset: Int64, time: Int64, value: String)] = []
    private var flushed: [(offset: Int64, time: Int64, value: String)] = []
    private var serial: Int64 = 0
    /// The first record's timestamp, in milliseconds.
    private var startedAt: Int64 = 1_600_000_000_000
    private var tasks: [(at: Instant, run: () -> Void)] = []
    private var source: ImportSource?
    private var connections: [(wire: Wires.Wire, connection: any ImportSession)] = []

    // MARK: - The broker

    func publish(_ count: Int) {
        for _ in 0..<count {
            serial += 1
            append("record \(serial)")
        }
    }

    /// An empty value is what a publisher's close message leaves.
    func append(_ value: String) {
        memory.append((nextOffset, (startedAt + nextOffset) * 1_000_000, value))
        nextOffset += 1
    }

    /// - Parameters:
    ///   - file: by default a new one, which sorts last.
    ///   - copies: above 1, the broker has missed the filer's response and tried again.
    ///   - byNextRecord: the broker then counts that record in this file's attributes, and not in the next one's.
    func flush(to file: String? = nil, copies: Int = 1, byNextRecord: Bool = false, hasAttributes: Bool = true) {
        guard let first = memory.first?.offset, let last = memory.last?.offset else { return }
        var bytes = ByteBuffer()
        for (offset, time, value) in memory {
            let parts: [[UInt8]] = [
                [8], Self.number(time), [26], Self.number(Int64(value.utf8.count)),
                Array(value.utf8), [40], Self.number(offset),
            ]
            let entry = Array(parts.joined())
            bytes.writeInteger(UInt32(entry.count))
            bytes.writeBytes(entry)
        }
        let name = file ?? newName(firstOffset: first)
        obstacles[name] = obstacle
        let (lowest, highest) = (first + (wasFlushedByRecord ? 1 : 0), last + (byNextRecord ? 1 : 0))
        wasFlushedByRecord = byNextRecord
        if hasAttributes, lowest > 0 || isFenced, lowest <= highest {
            let former = claimedOffsets[name] ?? lowest...highest
            claimedOffsets[name] = min(former.lowerBound, lowest)...max(former.upperBound, highest)
        }
        for _ in 0..<copies {
            serial += 1
            chunks["1,\(serial)"] = bytes
            logs[name, default: []].append(ImportFile.Chunk(id: "1,\(serial)", size: bytes.readableBytes, writtenAt: serial + clockError))
        }
        stored += memory.map(\.value).filter { !$0.isEmpty }
        flushed += memory
        memory = []
    }

    private func newName(firstOffset: Int64) -> String {
        func digits(_ number: Int64, _ count: Int) -> String { String((String(repeating: "0", count: count) + "\(number)").suffix(count)) }
        let time = "2020-01-01-\(digits(serial / 1000, 2))-\(digits(serial / 10, 2))-\(digits(serial * 10, 2))"
        return isFenced ? "\(time).\(digits(firstOffset, 20))" : time
    }

    /// The leader dies, and its follower writes the records in memory and some flushed ones, with offsets of its own.
    func flushFollower(repeating count: Int) {
        let expected = stored + memory.map(\.value)
        memory = zip(Int64(0)..., flushed.suffix(count) + memory).map { ($0, $1.time, $1.value) }
        flush(hasAttributes: false)
        stored = expected
        killBroker(resumingAt: nextOffset)
    }

    /// The broker loses its memory, and continues from a checkpoint that may be older or newer than its files.
    func killBroker(resumingAt offset: Int64) {
        (memory, nextOffset, startedAt, wasFlushedByRecord) = ([], max(0, offset), startedAt + 1000, false)
    }

    /// Begins the generation of this second. The files so far stay in the former one, as those of partition `number`.
    func repartition(at second: Int64, into count: Int, keepingAs number: Int = 0) {
        guard let former = layout else { return }
        earlier.append((ImportDirectory(path: former.directories[0], generation: former.generation, number: number), logFiles))
        layout = ImportLayout(generation: second * 1_000_000_000, directories: (0..<count).map { "v\(second)/\($0)" })
        (logs, claimedOffsets) = ([:], [:])
        killBroker(resumingAt: 0)
    }

    /// As SeaweedMQ's retention does.
    func deleteOldestGeneration() { earlier.removeFirst() }

    private var logFiles: [ImportFile] {
        logs.map { name, chunks in
            var file = ImportFile(name: name, chunks: chunks)
            file.claimedOffsets = claimedOffsets[name]
            file.obstacle = obstacles[name]
            return file
        }
    }

    private static func number(_ value: Int64) -> [UInt8] { value < 128 ? [UInt8(value)] : [UInt8(value & 127) | 128] + number(value >> 7) }

    // MARK: - The node's side

    /// The node has restarted, and knows nothing about the files.
    func forgetNode() { (source, connections, tasks, chunksRead) = (nil, [], [], []) }

    /// - Returns: whether anything has happened.
    func serve(accepting opened: [Wires.Wire]) -> Bool {
        let source = source ?? ImportSource(self, registry: self)
        self.source = source
        connections += opened.map { ($0, source.connect(to: SourceAddress(host: $0.host, port: $0.port), closed: $0.closed)) }
        var isActive = false
        for (wire, connection) in connections {
            if wire.isClosed.withLock({ $0 }) { connection.close() }
            for frame in wire.frames.withLock({ exchange(&$0, with: []) }) {
                let respond = wire.responders.withLock { $0.removeFirst() }
                connection.send(frame, response: respond)
                isActive = true
            }
        }
        connections.removeAll { $0.wire.isClosed.withLock { $0 } }
        while let due = tasks.firstIndex(where: { $0.at <= now }) {
            tasks.remove(at: due).run()
            isActive = true
        }
        return isActive
    }

    // MARK: - ImportFiles

    func after(_ delay: Duration, _ action: @escaping () -> Void) { tasks.append((now + delay, action)) }

    func warn(_ text: String) { warnings.append(text) }

    func list(_ directory: String, after name: String, done: @escaping ImportDone<[ImportFile]>) {
        let all: [ImportFile] =
            switch directory {
            case "/topics/kafka": [ImportFile(name: ".meta"), ImportFile(name: "orders")]
            case Self.commits where committed != nil: [ImportFile(name: "g")]
            case "\(Self.commits)/g" where committed != nil: [ImportFile(name: "orders")]
            case _ where directory == layout?.directories.first:
                logFiles + parquetFiles + otherNames.map { ImportFile(name: $0) }
            default: earlier.first { $0.directory.path == directory }?.files ?? []
            }
        respond(all.filter { $0.name > name }.sorted { $0.name < $1.name }, done)
    }

    func layout(ofTopic directory: String, done: @escaping ImportDone<ImportLayout?>) {
        respond(directory == Self.topic ? layout : nil, done)
    }

    func earlierPartitions(ofTopic directory: String, before generation: Int64, done: @escaping ImportDone<[ImportDirectory]>) {
        respond(earlier.map(\.directory), done)
    }

    func brokerEnds(ofTopic name: String, in namespace: String, done: @escaping ImportDone<[Int64]>) {
        guard !isBrokerDown else { return after(.zero) { done(.failure(SourceFailure(.unreachable, "the broker is down"))) } }
        respond((layout?.directories ?? []).indices.map { $0 == 0 ? nextOffset : 0 }, done)
    }

    func schemas(ofTopic topic: String, done: @escaping ImportDone<GatewaySchemas>) { respond(schemas, done) }

    func read(_ range: Range<Int>, ofChunk id: String, done: @escaping ImportDone<ByteBuffer>) {
        chunksRead.insert(id)
        guard let bytes = chunks[id]?.getSlice(at: range.lowerBound, length: range.count) else {
            return after(.zero) { done(.failure(SourceFailure(.invalidResponse, "the volume is lost"))) }
        }
        respond(bytes, done)
    }

    func commit(at path: String, done: @escaping ImportDone<ImportCommit?>) {
        commitReads += 1
        respond(path == "\(Self.commits)/g/orders/0/offset" ? committed : nil, done)
    }

    private func respond<Value>(_ value: Value, _ done: @escaping ImportDone<Value>) {
        after(.zero) { [isFilerDown] in done(isFilerDown ? .failure(SourceFailure(.unreachable, "the filer is down")) : .success(value)) }
    }
}

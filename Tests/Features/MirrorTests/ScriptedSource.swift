import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import RecordLog
import Synchronization

/// Holds a node's requests until the test serves them.
final class QueuedConnector: SourceConnector {
    struct Request: Sendable {
        var connection: Link
        var frame: ByteBuffer
        var respond: @Sendable (ByteBuffer) -> Void
    }

    final class Link: SourceConnection {
        let closed: @Sendable (SourceFailure) -> Void
        private let owner: QueuedConnector

        init(_ owner: QueuedConnector, closed: @escaping @Sendable (SourceFailure) -> Void) { (self.owner, self.closed) = (owner, closed) }

        func send(_ frame: ByteBuffer, response: @escaping @Sendable (ByteBuffer) -> Void) {
            owner.requests.withLock { $0.append(Request(connection: self, frame: frame, respond: response)) }
        }

        func close() { owner.requests.withLock { $0.removeAll { $0.connection === self } } }
    }

    let requests = Mutex<[Request]>([])

    func connect(
        to address: SourceAddress, security: SourceSecurity, responseBytesMax: Int, closed: @escaping @Sendable (SourceFailure) -> Void
    ) -> any SourceConnection { Link(self, closed: closed) }
}

/// One broker with one topic, whose log a test writes as it likes. Every partition shows the same log.
final class ScriptedSource {
    let connector = QueuedConnector()
    var topicID = KafkaUUID(high: 7, low: 7)
    var partitions: Int32 = 1
    var epoch: Int32 = 40
    var start: Int64 = 0
    /// The end of the log, if compaction has removed its last batches.
    var compactedEnd: Int64 = 0
    /// Fetches below this offset return nothing, as from slow tiered storage.
    var localStart: Int64 = 0
    var log: [(next: Int64, bytes: ByteBuffer)] = []
    var epochs = EpochTable()
    var isDown = false
    /// Requests of these APIs wait.
    var held: Set<ApiKey> = []
    /// The results of the next batches, which are not appended.
    var produceErrors: [ErrorCode] = []
    var losesProduceResponse = false
    /// Whether long polls end without records.
    var endsPolls = false
    var sessions: [Int32: [Int32: (asked: FetchRequest.FetchPartition, shown: Range<Int64>?)]] = [:]
    private var sessionCount: Int32 = 0
    private(set) var fetches: [FetchRequest] = []
    private(set) var produces: [ProduceRequest] = []

    var end: Int64 { max(log.last?.next ?? start, compactedEnd) }

    func append(_ batch: ByteBuffer, at offset: Int64? = nil) throws {
        var batch = batch
        RecordBatchHeader.patch(&batch, baseOffset: offset ?? end, leaderEpoch: epoch)
        epochs.begin(epoch, at: offset ?? end)
        log.append((try RecordBatchHeader(parsing: batch).nextOffset, batch))
    }

    func elect(epoch: Int32) {
        self.epoch = epoch
        epochs.begin(epoch, at: end)
    }

    /// - Returns: whether any request has ended.
    func serve() throws -> Bool {
        let all = connector.requests.withLock { requests in
            defer { requests = [] }
            return requests
        }
        var waiting: [QueuedConnector.Request] = []
        for request in all {
            if isDown {
                request.connection.closed(SourceFailure(.unreachable, "the source is down"))
            } else if try waiting.contains(where: { $0.connection === request.connection }) || !serve(request) {
                waiting.append(request)
            }
        }
        connector.requests.withLock { [waiting] in $0 = waiting + $0 }
        return waiting.count < all.count
    }

    private func serve(_ request: QueuedConnector.Request) throws -> Bool {
        var body = request.frame
        guard let (_, key, version, id, length) = body.readMultipleIntegers(as: (Int32, Int16, Int16, Int32, Int16).self),
            body.readString(length: Int(length)) == "martlet-mirror-old"
        else { return false }
        guard let api = ApiKey(rawValue: key), !held.contains(api) else { return false }
        if api.requestHeaderVersion(version) == 2 { body.moveReaderIndex(forwardBy: 1) }
        let response: (any ResponseMessage)? =
            switch api {
            case .apiVersions: versions
            case .metadata: metadata
            case .listOffsets: offsets(try .decode(body.slice(), version: version))
            case .offsetForLeaderEpoch: epochEnds(try .decode(body.slice(), version: version))
            case .fetch: fetch(try .decode(body.slice(), version: version))
            case .produce: try produce(.decode(body.slice(), version: version))
            default: nil
            }
        var writer = WireWriter()
        guard var bytes = try response?.frame(correlationId: id, version: version, with: &writer).joined() else { return false }
        bytes.moveReaderIndex(forwardBy: 4)
        if api == .produce, losesProduceResponse {
            losesProduceResponse = false
            request.connection.closed(SourceFailure(.unreachable, "the connection was reset"))
        } else {
            request.respond(bytes.slice())
        }
        return true
    }

    private var versions: ApiVersionsResponse {
        let highest: [(ApiKey, Int16)] = [(.metadata, 11), (.listOffsets, 6), (.offsetForLeaderEpoch, 4), (.fetch, 13), (.produce, 9)]
        return .with { $0.apiKeys = highest.map { api, version in .with { ($0.apiKey, $0.maxVersion) = (api.rawValue, version) } } }
    }

    private var metadata: MetadataResponse {
        var topic = MetadataResponse.MetadataResponseTopic()
        (topic.name, topic.topicId) = ("t", topicID)
        topic.partitions = (0..<partitions).map { index in .with { ($0.partitionIndex, $0.leaderEpoch) = (index, epoch) } }
        return .with { ($0.brokers, $0.topics) = ([.with { ($0.host, $0.port) = ("source.example", 9092) }], [topic]) }
    }

    private func offsets(_ request: ListOffsetsRequest) -> ListOffsetsResponse {
        let found: [ListOffsetsResponse.ListOffsetsPartitionResponse] = request.topics[0].partitions.map { asked in
            let offset = asked.timestamp == -1 ? end : asked.timestamp >= 0 && log.isEmpty ? -1 : start
            return .with { ($0.partitionIndex, $0.offset) = (asked.partitionIndex, offset) }
        }
        return .with { $0.topics = [.with { ($0.name, $0.partitions) = ("t", found) }] }
    }

    private func epochEnds(_ request: OffsetForLeaderEpochRequest) -> OffsetForLeaderEpochResponse {
        let found: [OffsetForLeaderEpochResponse.EpochEndOffset] = request.topics[0].partitions.map { asked in
            let (epoch, end) = epochs.end(of: asked.leaderEpoch, logEnd: end) ?? (-1, -1)
            return .with { ($0.partition, $0.leaderEpoch, $0.endOffset) = (asked.partition, epoch, end) }
        }
        return .with { $0.topics = [.with { ($0.topic, $0.partitions) = ("t", found) }] }
    }

    private func fetch(_ request: FetchRequest) -> FetchResponse? {
        guard var session = request.sessionEpoch <= 0 ? [:] : sessions[request.sessionId] else {
            return .with { $0.errorCode = .fetchSessionIdNotFound }
        }
        for asked in request.topics.flatMap(\.partitions) { session[asked.partition] = (asked, session[asked.partition]?.shown) }
        for index in request.forgottenTopicsData.flatMap(\.partitions) { session[index] = nil }
        var changed: [FetchResponse.PartitionData] = []
        for (index, (asked, shown)) in session.sorted(by: { $0.key < $1.key }) {
            var (data, records) = (FetchResponse.PartitionData(), ByteBuffer())
            if !(start...end).contains(asked.fetchOffset) { data.errorCode = .offsetOutOfRange }
            if asked.currentLeaderEpoch != epoch { data.errorCode = .fencedLeaderEpoch }
            for (next, bytes) in log where data.errorCode.isNone && next > asked.fetchOffset && records.readableBytes < request.maxBytes {
                if asked.fetchOffset >= localStart { records.writeImmutableBuffer(bytes) }
            }
            (data.partitionIndex, data.logStartOffset, data.highWatermark, data.records) = (index, start, end, .bytes(records))
            if records.readableBytes > 0 || !data.errorCode.isNone || shown != start..<end { changed.append(data) }
            session[index]?.shown = start..<end
        }
        guard !changed.isEmpty || request.maxWaitMs == 0 || endsPolls else { return nil }
        sessionCount += 1
        let id = request.sessionEpoch <= 0 ? sessionCount : request.sessionId
        sessions[id] = session
        fetches.append(request)
        return .with { ($0.sessionId, $0.responses) = (id, [.with { ($0.topic, $0.topicId, $0.partitions) = ("t", topicID, changed) }]) }
    }

    private func produce(_ request: ProduceRequest) throws -> ProduceResponse {
        produces.append(request)
        let batch = try RecordBatch(parsing: request.topicData[0].partitionData[0].records?.buffer ?? ByteBuffer())
        let earlier = try log.map { try RecordBatchHeader(parsing: $0.bytes) }.filter {
            $0.isIdempotent && $0.producerID == batch.header.producerID
        }
        var result = ProduceResponse.PartitionProduceResponse()
        if !produceErrors.isEmpty {
            result.errorCode = produceErrors.removeFirst()
        } else if !batch.hasValidChecksum || batch.header.baseOffset != 0 {
            result.errorCode = .invalidRecord
        } else if let original = earlier.suffix(5).first(where: { $0.baseSequence == batch.header.baseSequence }) {
            result.baseOffset = original.baseOffset
        } else if let last = earlier.last, last.lastSequence + 1 != batch.header.baseSequence {
            result.errorCode = .outOfOrderSequenceNumber
        } else {
            result.baseOffset = end
            try append(batch.bytes)
        }
        return .with { $0.responses = [.with { ($0.name, $0.partitionResponses) = ("t", [result]) }] }
    }
}

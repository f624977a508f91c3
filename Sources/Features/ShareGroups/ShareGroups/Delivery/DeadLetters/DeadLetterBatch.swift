import KafkaProtocol
import KafkaRecords
import NIOCore
import ShareDelivery

/// Encodes the dead letters of one share group and partition, with the headers of KIP-1191.
struct DeadLetterBatch: Sendable {
    struct Letter: Sendable {
        var offset: Int64
        var status: RecordStatus
        /// nil if records are not copied, or the log no longer has this one.
        var original: Record?
    }

    var group: String
    var topic: String
    var topicID: KafkaUUID
    var partition: Int32
    var copies: Bool
    var policy: TopicRecordPolicy
    var letters: [Letter]

    /// The size that a batch of several letters stays below. It shares the connection to its target with votes and heartbeats.
    static let usualBytesMax = 256 << 10
    /// The same for a single letter, whatever the target allows.
    private static let bytesMax = 16 << 20

    /// Keeps the first letters that fit into one batch, and at least one.
    mutating func trimToFit() {
        var room = min(policy.batchBytesMax, Self.usualBytesMax) - RecordBatchHeader.byteCount
        let fitting = letters.prefix { letter in
            room -= 450 + group.utf8.count + topic.utf8.count + (letter.original?.payloadBytes ?? 0)
            return room >= 0
        }
        letters = Array(letters.prefix(max(1, fitting.count)))
    }

    /// The batch always has one record for each letter, so that the target recognizes a retry. If it is too large even when compressed,
    /// the letters have only their headers.
    func encoded(as write: DeadLetterWrite, at now: Int64) throws(RecordsError) -> ByteBuffer {
        var options = RecordBatchBuilder.Options()
        options.producerID = write.producerID
        options.producerEpoch = write.producerEpoch
        options.baseSequence = 0
        options.timestampType = policy.timestampType
        options.maxTimestamp = now
        if case .codec(let codec, let level) = policy.compression {
            options.codec = codec
            options.compressionLevel = level
        }
        let limit = min(policy.batchBytesMax, Self.bytesMax)
        var builder = try makeBuilder(options, at: now, omission: nil)
        if builder.uncompressedByteCount > limit, policy.compression == .producer { builder.options.codec = .gzip }
        let whole = try builder.finish()
        guard copies, whole.readableBytes > limit else { return whole }
        return try makeBuilder(options, at: now, omission: "The record exceeds the dead-letter topic's limit of \(limit) bytes.").finish()
    }

    /// - Parameter omission: why the letters get no payload.
    private func makeBuilder(_ options: RecordBatchBuilder.Options, at now: Int64, omission: String?) throws(RecordsError)
        -> RecordBatchBuilder
    {
        var builder = RecordBatchBuilder(options)
        for letter in letters {
            let copy = omission == nil ? letter.original : nil
            var headers = copy?.headers ?? []
            func add(_ name: String, _ value: String) { headers.append(RecordHeader("__dlq.errors.\(name)", value)) }
            add("topic", topic)
            add("partition", "\(partition)")
            add("offset", "\(letter.offset)")
            add("group", group)
            add("delivery.count", "\(letter.status.deliveryCount)")
            add(
                "message", letter.status.phase == .rejected ? "Offset rejected by client." : "Offset delivery count exceeded the threshold."
            )
            add("topic.id", "\(topicID)")
            if let original = letter.original { add("timestamp", "\(original.timestamp)") }
            if copies, copy == nil { add("copy.error", omission ?? "The source topic no longer has the record.") }
            try builder.append(key: copy?.key, value: copy?.value, timestamp: now, headers: headers)
        }
        return builder
    }
}

import KafkaProtocol

/// Kafka's request to a share coordinator (KIP-932), for one partition. It is an inter-broker API, which the client library omits.
struct ReadShareGroupStateRequest: RequestMessage {
    typealias Response = ReadShareGroupStateResponse
    static let wireKey: Int16 = 84
    /// It has the same header versions.
    static let apiKey = ApiKey.describeShareGroupOffsets
    static let versions: ClosedRange<Int16> = 0...0
    static let firstFlexibleVersion: Int16 = 0

    var group = ""
    var topicID = KafkaUUID.zero
    var partition: Int32 = 0
    /// An epoch above the partition's current one would fence its leader.
    var leaderEpoch: Int32 = -1

    init() {}

    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        group = try reader.string(true)
        (topicID, partition) = try reader.beginOnlyPartition()
        leaderEpoch = try reader.int32()
        try reader.endOnlyPartition()
    }

    func write(to writer: inout WireWriter, version: Int16) {
        writer.string(group, true)
        writer.beginOnlyPartition(partition, of: topicID)
        writer.int32(leaderEpoch)
        writer.endOnlyPartition()
    }
}

struct ReadShareGroupStateResponse: ResponseMessage {
    struct Batch {
        var firstOffset: Int64
        var lastOffset: Int64
        var state: Int8
        var deliveryCount: Int16

        /// Whether its records are acknowledged or archived.
        var isFinished: Bool { state == 2 || state == 4 }
    }

    static let apiKey = ReadShareGroupStateRequest.apiKey
    static let versions: ClosedRange<Int16> = 0...0
    static let firstFlexibleVersion: Int16 = 0

    var topicID = KafkaUUID.zero
    var partition: Int32 = 0
    var errorCode = ErrorCode.none
    var errorMessage: String?
    var stateEpoch: Int32 = 0
    var startOffset: Int64 = -1
    var batches: [Batch] = []

    init() {}

    init(from reader: inout WireReader, version: Int16) throws(ProtocolError) {
        (topicID, partition) = try reader.beginOnlyPartition()
        errorCode = try reader.errorCode()
        errorMessage = try reader.nullableString(true)
        stateEpoch = try reader.int32()
        startOffset = try reader.int64()
        let count = try reader.arrayCount(true, wireBytes: 20, memoryBytes: MemoryLayout<Batch>.stride)
        for _ in 0..<count {
            try batches.append(
                Batch(firstOffset: reader.int64(), lastOffset: reader.int64(), state: reader.int8(), deliveryCount: reader.int16()))
            try reader.skipTags()
        }
        try reader.endOnlyPartition()
    }

    func write(to writer: inout WireWriter, version: Int16) {
        writer.beginOnlyPartition(partition, of: topicID)
        writer.errorCode(errorCode)
        writer.nullableString(errorMessage, true)
        writer.int32(stateEpoch)
        writer.int64(startOffset)
        writer.arrayCount(batches.count, true)
        for batch in batches {
            writer.int64(batch.firstOffset)
            writer.int64(batch.lastOffset)
            writer.int8(batch.state)
            writer.int16(batch.deliveryCount)
            writer.noTags()
        }
        writer.endOnlyPartition()
    }
}

extension WireReader {
    fileprivate mutating func beginOnlyPartition() throws(ProtocolError) -> (KafkaUUID, Int32) {
        try expectOneElement()
        let topic = try uuid()
        try expectOneElement()
        return (topic, try int32())
    }

    /// Skips the tagged fields of the partition, the topic and the message.
    fileprivate mutating func endOnlyPartition() throws(ProtocolError) { for _ in 0..<3 { try skipTags() } }

    private mutating func expectOneElement() throws(ProtocolError) {
        let count = try arrayCount(true, wireBytes: 1, memoryBytes: 1)
        guard count == 1 else { throw .invalidLength(count) }
    }
}

extension WireWriter {
    fileprivate mutating func beginOnlyPartition(_ partition: Int32, of topic: KafkaUUID) {
        arrayCount(1, true)
        uuid(topic)
        arrayCount(1, true)
        int32(partition)
    }

    fileprivate mutating func endOnlyPartition() { for _ in 0..<3 { noTags() } }
}

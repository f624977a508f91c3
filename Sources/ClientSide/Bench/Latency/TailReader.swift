import KafkaClient
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Follows the ends of a topic's partitions, with one fetch session per leader (KIP-227), as Kafka's Java consumer does. Confined to its
/// event loop.
final class TailReader {
    private final class Session {
        let partitions: [Int32]
        /// The partitions whose offsets the server does not know.
        var changed: [Int32]
        var id: Int32 = 0
        var epoch: Int32 = 0
        var isBusy = false

        init(_ partitions: [Int32]) {
            self.partitions = partitions
            changed = partitions
        }
    }

    private let topic: String
    private let links: Links
    private var offsets: [Int32: Int64]
    private var sessions: [Int32?: Session] = [:]
    private let read: (_ partition: Int32, _ end: Int64) -> Void
    private(set) var firstError: String?

    init(topic: String, offsets: [Int32: Int64], links: Links, read: @escaping (_ partition: Int32, _ end: Int64) -> Void) {
        self.topic = topic
        self.offsets = offsets
        self.links = links
        self.read = read
        links.changed = { [weak self] in self?.follow() }
    }

    /// Starts a session for each leader whose partitions have changed.
    func follow() {
        let byLeader = Dictionary(grouping: offsets.keys.sorted(), by: links.leader)
        sessions = sessions.filter { byLeader[$0.key] == $0.value.partitions }
        for (leader, partitions) in byLeader {
            if sessions[leader] == nil { sessions[leader] = Session(partitions) }
            fetch(from: leader)
        }
    }

    func stop() {
        sessions = [:]
        offsets = [:]
        links.stop()
    }

    private func fetch(from leader: Int32?) {
        guard let session = sessions[leader], !session.isBusy, let pipe = links.pipe(for: session.partitions[0]) else { return }
        guard let version = pipe.versions?.highest(FetchRequest.self) else { return restart(leader, "the server does not support Fetch") }
        var request = FetchRequest()
        request.maxWaitMs = 500
        request.minBytes = 1
        request.maxBytes = 50 << 20
        request.sessionId = session.id
        request.sessionEpoch = session.epoch
        var wanted = FetchRequest.FetchTopic()
        wanted.topic = topic
        wanted.topicId = links.topicID
        wanted.partitions = session.changed.map { index in
            var partition = FetchRequest.FetchPartition()
            partition.partition = index
            partition.fetchOffset = offsets[index] ?? 0
            partition.partitionMaxBytes = 1 << 20
            return partition
        }
        request.topics = session.changed.isEmpty ? [] : [wanted]
        session.isBusy = true
        pipe.send(request, version: version) { result in
            guard self.sessions[leader] === session else { return }
            do {
                try self.take(try result.get(), in: session)
                self.fetch(from: leader)
            } catch {
                self.restart(leader, "\(error)")
            }
        }
    }

    private func take(_ response: FetchResponse, in session: Session) throws {
        guard response.errorCode.isNone else { throw KafkaClientError.refused(response.errorCode, about: "a fetch", detail: nil) }
        session.isBusy = false
        session.id = response.sessionId
        session.changed = []
        for partition in response.responses.flatMap(\.partitions) {
            let index = partition.partitionIndex
            guard partition.errorCode.isNone else {
                throw KafkaClientError.refused(partition.errorCode, about: "partition \(index)", detail: nil)
            }
            guard let bytes = partition.records?.buffer, let end = try Self.endOffset(of: bytes) else { continue }
            offsets[index] = end
            session.changed.append(index)
            read(index, end)
        }
        // A server need not grant a session.
        if session.id == 0 {
            session.epoch = 0
            session.changed = session.partitions
        } else {
            session.epoch += 1
        }
    }

    /// The offset after the last complete batch.
    private static func endOffset(of bytes: ByteBuffer) throws(RecordsError) -> Int64? {
        var position = bytes.readerIndex
        var end = Int64?.none
        while bytes.writerIndex - position >= RecordBatchHeader.byteCount {
            let header = try RecordBatchHeader(parsing: bytes, at: position)
            position += header.sizeInBytes
            if position <= bytes.writerIndex { end = header.nextOffset }
        }
        return end
    }

    private func restart(_ leader: Int32?, _ cause: String) {
        firstError = firstError ?? cause
        sessions[leader] = nil
        links.refresh()
    }
}

import KafkaClient
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// Finds out what became of the transactions in which some records of one partition were written. It needs only Read on the topic.
struct TransactionLookup {
    enum Status: String, Encodable { case committed, aborted, open, unknown }

    private static let fetchBytes: Int32 = 128 << 10
    /// The newest version of Fetch that identifies topics by name.
    private static let fetchVersion: Int16 = 12

    let place: TopicPartition
    let leader: Int32
    let client: KafkaClient
    /// How much may still be read. When it is spent, the remaining records stay `unknown`.
    var bytesLeft: Int

    /// Sets the status of the partition's transactional records.
    mutating func mark(_ records: inout [BrowsedRecord]) async throws {
        var waiting = records.indices.filter { records[$0].partition == place.partition && records[$0].transaction != nil }
            .sorted { records[$0].offset < records[$1].offset }
        // Below the last stable offset, a read_committed fetch lists the aborted transactions that overlap its batches.
        while let first = waiting.first, bytesLeft > 0 {
            let (data, batches) = try await fetch(from: records[first].offset, committedOnly: true)
            guard let firstEnd = batches.first?.header.nextOffset, let end = batches.last?.header.nextOffset else { break }
            waiting.removeAll { index in
                let record = records[index]
                guard record.offset < end else { return false }
                let mayBeAborted = (data.abortedTransactions ?? []).contains {
                    $0.producerId == record.transactionalProducer && $0.firstOffset <= record.offset
                }
                // The list does not say where a transaction ends, only that it ends after the first batch.
                if mayBeAborted, record.offset >= firstEnd { return false }
                records[index].transaction = mayBeAborted ? .aborted : .committed
                return true
            }
        }
        guard !waiting.isEmpty else { return }
        let open = try await openTransactions()
        for index in waiting {
            if let producer = records[index].transactionalProducer, let start = open[producer], start <= records[index].offset {
                records[index].transaction = .open
            }
        }
        // The others have ended after an open transaction began. Only their markers tell how.
        waiting.removeAll { records[$0].transaction == .open }
        var position: Int64 = 0
        while let first = waiting.first, bytesLeft > 0 {
            let (_, batches) = try await fetch(from: max(position, records[first].offset), committedOnly: false)
            guard let end = batches.last?.header.nextOffset else { break }
            position = end
            // Compaction may leave a control batch without its record.
            for batch in batches where batch.header.isControl && batch.header.recordCount > 0 {
                let status: Status
                switch try batch.controlMarker() {
                case .abort: status = .aborted
                case .commit: status = .committed
                default: continue
                }
                let ended = waiting.filter {
                    records[$0].transactionalProducer == batch.header.producerID && records[$0].offset < batch.header.baseOffset
                }
                for index in ended { records[index].transaction = status }
                waiting.removeAll(where: ended.contains)
            }
        }
    }

    private mutating func fetch(from offset: Int64, committedOnly: Bool) async throws -> (FetchResponse.PartitionData, [RecordBatch]) {
        try Task.checkCancellation()
        var request = FetchRequest()
        request.maxWaitMs = 0
        request.maxBytes = Self.fetchBytes
        request.isolationLevel = committedOnly ? 1 : 0
        request.topics = [
            .with { topic in
                topic.topic = place.topic
                topic.partitions = [
                    .with {
                        $0.partition = place.partition
                        $0.fetchOffset = offset
                        $0.partitionMaxBytes = Self.fetchBytes
                    }
                ]
            }
        ]
        let response = try await client.send(request, to: .node(leader), newest: Self.fetchVersion)
        try check(response.errorCode)
        // The response to a throttled client is empty.
        guard let data = response.responses.first?.partitions.first else { throw refusal(.throttlingQuotaExceeded) }
        try check(data.errorCode)
        let bytes = data.records?.buffer ?? ByteBuffer()
        bytesLeft -= bytes.readableBytes
        return (data, try RecordBatch.all(in: bytes).filter { $0.header.nextOffset > offset })
    }

    /// The first offset of each open transaction, by producer id.
    private func openTransactions() async throws -> [Int64: Int64] {
        var request = DescribeProducersRequest()
        request.topics = [
            .with {
                $0.name = place.topic
                $0.partitionIndexes = [place.partition]
            }
        ]
        var starts: [Int64: Int64] = [:]
        for partition in try await client.send(request, to: .node(leader)).topics.flatMap(\.partitions) {
            try check(partition.errorCode)
            for producer in partition.activeProducers where producer.currentTxnStartOffset >= 0 {
                starts[producer.producerId] = producer.currentTxnStartOffset
            }
        }
        return starts
    }

    private func check(_ code: ErrorCode) throws { if !code.isNone { throw refusal(code) } }

    private func refusal(_ code: ErrorCode) -> KafkaClientError { .refused(code, about: "partition \(place)", detail: nil) }
}

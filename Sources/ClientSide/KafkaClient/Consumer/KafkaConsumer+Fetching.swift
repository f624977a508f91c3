import KafkaMessages
import KafkaProtocol
import NIOCore

extension KafkaConsumer {
    /// Starts a fetch from each leader that has none in flight, once all fetched records have been consumed. This keeps at most one
    /// response per node in memory.
    func beginFetches() async throws(KafkaClientError) {
        if assignment.isEmpty { return }
        let leaders = try await client.leaders(of: Set(assignment.map(\.topic)).sorted())
        guard !isClosed, !hasRecords else { return }
        var wanted: [BrokerAddress: [TopicPartition: Int64]] = [:]
        for partition in assignment where readers[partition] != nil {
            if let leader = leaders[partition] {
                wanted[leader, default: [:]][partition] = readers[partition]?.fetchOffset
            } else {
                note(
                    .refused(.leaderNotAvailable, about: "partition \(partition)", detail: "it has no leader, or is deleted"), of: partition
                )
            }
        }
        for (leader, offsets) in wanted where fetches[leader] == nil {
            fetches[leader] = Task { await fetch(offsets, at: leader) }
        }
        if assignment.contains(where: { leaders[$0] == nil }) { await client.doubtView() }
    }

    private func fetch(_ offsets: [TopicPartition: Int64], at leader: BrokerAddress) async {
        defer {
            fetches[leader] = nil
            nap?.cancel()
        }
        let responses: Result<[TopicPartition: FetchResponse.PartitionData], KafkaClientError>
        do throws(KafkaClientError) {
            responses = .success(try await fetcher.fetch(offsets, at: leader, options))
        } catch {
            responses = .failure(error)
        }
        if isClosed { return }
        var hasFailed = false
        // After a seek or a rebalance, the response may be for an outdated position.
        for (partition, offset) in offsets.sorted(by: { $0.key < $1.key }) where readers[partition]?.fetchOffset == offset {
            do throws(KafkaClientError) {
                guard let response = try responses.get()[partition] else { continue }
                let detail = response.errorCode == .kafkaStorageError ? "the node cannot read its disk or its tiered storage" : nil
                try KafkaClient.check(response.errorCode, "offset \(offset) of \(partition)", detail)
                let aborted = options.readsCommitted ? response.abortedTransactions ?? [] : []
                try readers[partition]?.read(
                    response.records?.buffer ?? ByteBuffer(), aborted: aborted, batchBytesMax: options.batchBytesMax)
                let end = options.readsCommitted ? response.lastStableOffset : response.highWatermark
                readers[partition]?.noteSuccess(fetchingFrom: offset, readableEnd: end)
            } catch {
                hasFailed = true
                note(error, of: partition)
            }
        }
        guard hasFailed else { return }
        // The pause fails only when the consumer is closed.
        do throws(KafkaClientError) { try await client.pause(client.options.retryBackoff) } catch { return }
        await client.doubtView()
    }

    private var canReadOthers: Bool {
        let now = ContinuousClock.now
        return options.toleratesOutages && readers.values.contains { now - ($0.failingSince ?? now) < options.retryTimeout }
    }

    private func note(_ error: KafkaClientError, of partition: TopicPartition) {
        let duration = readers[partition]?.noteFailure(error.code, at: .now, retryTimeout: options.retryTimeout) ?? .zero
        if error.code == .offsetOutOfRange, options.start != nil {
            readers[partition] = nil
            outOfRange.insert(partition)
        } else if !error.isRetriable || (duration >= options.retryTimeout && !canReadOthers) {
            readers[partition]?.forgetFailures()
            failure = failure ?? error
        }
    }
}

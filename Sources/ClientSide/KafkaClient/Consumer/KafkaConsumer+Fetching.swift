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
        var wanted: [BrokerAddress: [TopicPartition: Int32]] = [:]
        for partition in assignment where readers[partition] != nil {
            if let leader = leaders[partition] {
                wanted[leader.address, default: [:]][partition] = leader.epoch
            } else {
                note(
                    .refused(.leaderNotAvailable, about: "partition \(partition)", detail: "it has no leader, or is deleted"), of: partition
                )
            }
        }
        for (leader, epochs) in wanted where fetches[leader] == nil {
            fetches[leader] = Task { await validateAndFetch(epochs, at: leader) }
        }
        if assignment.contains(where: { leaders[$0] == nil }) { await client.doubtView() }
    }

    /// - Parameter leaderEpochs: of the partitions to fetch.
    private func validateAndFetch(_ leaderEpochs: [TopicPartition: Int32], at leader: BrokerAddress) async {
        defer {
            fetches[leader] = nil
            nap?.cancel()
        }
        let areValid = await validatePositions(leaderEpochs, at: leader)
        let areFetched = await fetch(leaderEpochs, at: leader)
        if isClosed || areValid && areFetched { return }
        // The pause fails only when the consumer is closed.
        do throws(KafkaClientError) { try await client.pause(client.options.retryBackoff) } catch { return }
        await client.doubtView()
    }

    /// Checks that the log still has the records before each position that was reached under another leader, or was committed (KIP-320).
    /// After a restore or an unclean election, new records have the lost offsets.
    ///
    /// - Returns: false if a partition has failed.
    private func validatePositions(_ leaderEpochs: [TopicPartition: Int32], at leader: BrokerAddress) async -> Bool {
        var epochs: [TopicPartition: Int32] = [:]
        for (partition, leaderEpoch) in leaderEpochs { epochs[partition] = readers[partition]?.epochToValidate(in: leaderEpoch) }
        if epochs.isEmpty { return true }
        let responses: Result<[TopicPartition: OffsetForLeaderEpochResponse.EpochEndOffset]?, KafkaClientError>
        do throws(KafkaClientError) {
            responses = .success(try await fetcher.endOffsets(of: epochs, leaderEpochs: leaderEpochs, at: leader))
        } catch {
            responses = .failure(error)
        }
        var areValid = true
        for (partition, leaderEpoch) in leaderEpochs.sorted(by: { $0.key < $1.key }) {
            // After a seek or a rebalance, the response may be for an outdated position.
            guard !isClosed, let epoch = epochs[partition], readers[partition]?.epochToValidate(in: leaderEpoch) == epoch else { continue }
            do throws(KafkaClientError) {
                guard let ends = try responses.get() else {
                    readers[partition]?.validatedIn = leaderEpoch
                    continue
                }
                guard let end = ends[partition] else { throw .badAnswer(from: "\(leader)", to: .offsetForLeaderEpoch, .truncated) }
                let isTruncated = end.endOffset < readers[partition]?.fetchOffset ?? 0
                try readers[partition]?.validate(against: end, in: leaderEpoch, mayRewind: options.start != nil)
                if isTruncated { starts[partition] = starts[partition].map { min($0, end.endOffset) } }
            } catch {
                areValid = false
                note(error, of: partition)
            }
        }
        return areValid
    }

    /// Fetches the partitions whose positions are validated.
    ///
    /// - Returns: false if a partition has failed.
    private func fetch(_ leaderEpochs: [TopicPartition: Int32], at leader: BrokerAddress) async -> Bool {
        func validOffset(of partition: TopicPartition) -> Int64? {
            guard let reader = readers[partition], reader.epochToValidate(in: leaderEpochs[partition] ?? -1) == nil else { return nil }
            return reader.fetchOffset
        }
        var offsets: [TopicPartition: Int64] = [:]
        for partition in leaderEpochs.keys { offsets[partition] = validOffset(of: partition) }
        if offsets.isEmpty { return true }
        let responses: Result<[TopicPartition: FetchResponse.PartitionData], KafkaClientError>
        do throws(KafkaClientError) {
            responses = .success(try await fetcher.fetch(offsets, leaderEpochs: leaderEpochs, at: leader, options))
        } catch {
            responses = .failure(error)
        }
        if isClosed { return true }
        var hasFailed = false
        // After a seek or a rebalance, the response may be for an outdated position.
        for (partition, offset) in offsets.sorted(by: { $0.key < $1.key }) where validOffset(of: partition) == offset {
            do throws(KafkaClientError) {
                guard let response = try responses.get()[partition] else { continue }
                let detail = response.errorCode == .kafkaStorageError ? "the node cannot read its disk or its tiered storage" : nil
                try KafkaClient.check(response.errorCode, "offset \(offset) of \(partition)", detail)
                readers[partition]?.validatedIn = leaderEpochs[partition]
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
        return !hasFailed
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

import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords

// What a fetch leaves to the lane for reads: it waits for the disk, or takes long.

extension PendingFetch {
    /// Gives records the form that the client's version reads.
    ///
    /// zstd came with Fetch v10. Where a topic is kept in zstd, a client that asks with less is told so; where producers choose, it gets what they
    /// chose, as from Kafka: many read it although they ask with an old version.
    func convertForOldClients() {
        guard request.version < 10 else { return converted(isBehind: false) }
        for position in answers.indices where (answers[position].records?.count ?? 0) > 0 {
            if let topic = handler.cluster.metadata.topics[targets[position].key.topic],
                handler.cluster.policy(of: topic).settings.compression == "zstd"
            {
                answers[position].records = .empty
                answers[position].errorCode = .unsupportedCompressionType
            }
        }
        let format: MessageSet.Format? =
            switch request.version {
            case 0...1: .magic0
            case 2...3: .magic1
            default: nil
            }
        let old = answers.indices.filter { (answers[$0].records?.count ?? 0) > 0 }
        guard let format, !old.isEmpty else { return converted(isBehind: false) }
        // Records are read, unpacked and written anew: on a lane, since that takes long.
        let stored = old.map { (answers[$0].records ?? .empty, targets[$0].offset) }
        isReading = true
        let collector = Collector<Result<FetchConversion.Outcome, FetchConversionError>>(count: stored.count) { [self] results in
            isReading = false
            guard !isDone else { return }
            var isBehind = false
            for (position, result) in zip(old, results) { if take(result, at: position) { isBehind = true } }
            converted(isBehind: isBehind)
        }
        // One job for each partition, so that other clients get their turn in between.
        for (position, (records, offset)) in stored.enumerated() {
            convert(records, to: format, from: offset, isLarge: false) { collector.set(position, $0) }
        }
    }

    /// Only a batch that is too large for an ordinary job goes to the one thread for large batches.
    private func convert(
        _ records: RecordData, to format: MessageSet.Format, from offset: Int64, isLarge: Bool,
        done: @escaping (Result<FetchConversion.Outcome, FetchConversionError>) -> Void
    ) {
        let limit = isLarge ? FetchConversion.decompressedMax : WorkerValidation.jobWork
        handler.workers.run(for: request, isLarge: isLarge) {
            FetchConversion.convert(records, to: format, from: offset, limit: limit)
        } done: { [self] (result: Result<FetchConversion.Outcome, FetchConversionError>, _: Duration) in
            guard case .failure(let error) = result, error.exceedsLimit, !isLarge, !isDone else { return done(result) }
            convert(records, to: format, from: offset, isLarge: true, done: done)
        }
    }

    /// - Returns: true if there is more to read, where all that was read is nothing that the version can be told.
    private func take(_ converted: Result<FetchConversion.Outcome, FetchConversionError>, at position: Int) -> Bool {
        switch converted {
        case .success(let outcome):
            answers[position].records = outcome.records
            // Nothing but markers: the client would ask for them again and again. It is told, or waits for, what comes behind them.
            guard let end = outcome.leftOutEnd, end > offsets[position] else { return false }
            offsets[position] = end
            return end < answers[position].highWatermark
        case .failure(let error):
            answers[position].records = .empty
            answers[position].errorCode = error.code
            return false
        }
    }

    /// Records that leave from files are brought into memory first, if they are not there: the core would wait for the disk while it sends them.
    func respond() {
        let stored = answers.indices.filter { answers[$0].records?.isOnDisk ?? false }
        guard !stored.isEmpty else { return send() }
        let records = stored.map { answers[$0].records ?? .empty }
        isReading = true
        handler.runtime.runOnLane { environment in
            records.map { $0.isLoaded(environment) }
        } done: { [self] loaded in
            isReading = false
            guard !isDone else { return }
            for (position, isLoaded) in zip(stored, loaded) where !isLoaded {
                answers[position].records = .empty
                answers[position].errorCode = .kafkaStorageError
            }
            send()
        }
    }
}

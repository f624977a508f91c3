import KafkaProtocol

/// An error code that the older versions of an API predate. Their clients treat an unknown code as fatal.
private struct NewerError {
    let code: ErrorCode
    let api: ApiKey
    /// The first version that gets the code.
    let since: Int16
    let replacement: ErrorCode

    init(_ code: ErrorCode, in api: ApiKey, since: Int16, else replacement: ErrorCode) {
        self.code = code
        self.api = api
        self.since = since
        self.replacement = replacement
    }

    /// Other new codes need no entry, because only a new field of the request can cause them.
    static let all = [
        // KIP-112. ListOffsets got no new version for it, and v3 is the first from after Kafka 1.0.
        NewerError(.kafkaStorageError, in: .produce, since: 4, else: .notLeaderOrFollower),
        NewerError(.kafkaStorageError, in: .fetch, since: 6, else: .notLeaderOrFollower),
        NewerError(.kafkaStorageError, in: .listOffsets, since: 3, else: .notLeaderOrFollower),
        // KIP-207. Fetch and OffsetForLeaderEpoch can return it since KIP-392.
        NewerError(.offsetNotAvailable, in: .listOffsets, since: 5, else: .leaderNotAvailable),
        NewerError(.offsetNotAvailable, in: .fetch, since: 11, else: .notLeaderOrFollower),
        NewerError(.offsetNotAvailable, in: .offsetForLeaderEpoch, since: 3, else: .notLeaderOrFollower),
        // KIP-588.
        NewerError(.producerFenced, in: .initProducerId, since: 4, else: .invalidProducerEpoch),
        NewerError(.producerFenced, in: .addPartitionsToTxn, since: 2, else: .invalidProducerEpoch),
        NewerError(.producerFenced, in: .addOffsetsToTxn, since: 2, else: .invalidProducerEpoch),
        NewerError(.producerFenced, in: .endTxn, since: 2, else: .invalidProducerEpoch),
        // KAFKA-7296.
        NewerError(.coordinatorLoadInProgress, in: .txnOffsetCommit, since: 2, else: .coordinatorNotAvailable),
    ]
}

extension ErrorCode {
    /// This code, or its replacement if the version of the API predates it.
    func known(to api: ApiKey, version: Int16) -> ErrorCode {
        guard !isNone else { return self }
        return NewerError.all.first { $0.code == self && $0.api == api && version < $0.since }?.replacement ?? self
    }

    func known(to request: Request) -> ErrorCode { known(to: request.apiKey, version: request.version) }
}

import KafkaProtocol

/// The state of a producer's transaction.
enum TransactionState {
    struct Participants {
        var partitions: Set<TopicPartition> = []
        var hasOffsets = false

        /// The coordinator does not know of an empty transaction, and would reject an EndTxn for it.
        var isEmpty: Bool { partitions.isEmpty && !hasOffsets }
    }

    case none
    case open(Participants)
    /// Part of the transaction may be missing, so it can only be aborted.
    case failed(KafkaClientError)
    /// The commit got no response and may have succeeded, so the transaction can only be committed again.
    case inDoubt
    /// A call that begins or ends the transaction is in progress.
    case changing

    /// The error for a call that is not allowed in this state.
    var objection: KafkaClientError {
        switch self {
        case .none: .invalid("no transaction is open: a producer with a transactional id writes only in transactions")
        case .open: .invalid("a transaction is already open: a producer can have only one at a time")
        case .failed(let cause): .invalid("the transaction must be aborted, because a part of it failed: \(cause)")
        case .inDoubt: .invalid("the last commit got no response: commit again, or continue with a new producer")
        case .changing: .invalid("another task is beginning or ending a transaction of this producer")
        }
    }

    func participants() throws(KafkaClientError) -> Participants {
        guard case .open(let participants) = self else { throw objection }
        return participants
    }

    /// - Returns: the partitions that were not in the transaction yet.
    mutating func add(_ partitions: some Sequence<TopicPartition>) throws(KafkaClientError) -> Set<TopicPartition> {
        var participants = try participants()
        let new = Set(partitions).subtracting(participants.partitions)
        participants.partitions.formUnion(new)
        self = .open(participants)
        return new
    }

    mutating func fail(_ cause: KafkaClientError) {
        if case .open = self { self = .failed(cause) }
    }
}

extension KafkaProducer {
    /// Runs `body` in a transaction, which is committed if it returns and aborted if it throws.
    ///
    /// The producer knows only the consumers whose offsets `body` has sent. If `body` can throw before that, call
    /// ``KafkaConsumer/rewind()`` after an error, or use ``transaction(consuming:isolation:_:)``.
    ///
    /// - Throws: the error from `body` or the commit. If the abort fails too, such as with `PRODUCER_FENCED`, throws that error instead,
    ///   because the producer cannot continue.
    @discardableResult
    public func transaction<Value>(
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async throws -> Value {
        try await beginTransaction()
        do {
            let value = try await body()
            try await commitTransaction()
            return value
        } catch {
            if case .inDoubt = await transactionState { throw error }
            // Abort in a new task: this one may have been cancelled, and read_committed consumers wait for the abort.
            try await Task { try await self.abortTransaction() }.value
            // The cluster uses the same codes for fencing and for a timeout. The abort succeeded, so the producer was not fenced.
            if let code = (error as? KafkaClientError)?.code, code == .producerFenced || code == .invalidProducerEpoch {
                throw KafkaClientError.refused(.transactionAbortable, about: "the transaction", detail: "it exceeded transactionTimeout")
            }
            throw error
        }
    }

    /// Runs `body` in a transaction that also commits the positions of `consumer`. If the transaction does not commit, the consumer's next
    /// poll returns to the committed offsets, so that it skips no record.
    ///
    /// - Throws: as ``transaction(isolation:_:)`` does.
    @discardableResult
    public func transaction<Value>(
        consuming consumer: KafkaConsumer, isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await transaction(isolation: isolation) {
                let value = try await body()
                try await sendOffsets(consumer.consumedOffsets())
                return value
            }
        } catch {
            await consumer.rewindAtNextPoll()
            throw error
        }
    }

    /// Fences the previous producer with this transactional id, and aborts its open transaction. The first transaction does this
    /// implicitly. Call it before a consumer polls, or the consumer may wait for offsets that are pending in that open transaction.
    public func initTransactions() async throws(KafkaClientError) {
        _ = try transactionalID()
        guard case .none = transactionState else { throw transactionState.objection }
        transactionState = .changing
        defer { transactionState = .none }
        _ = try await currentSession()
    }

    /// Begins a transaction. It includes the records that any task sends from now on: read_committed consumers see all of them or none.
    public func beginTransaction() async throws(KafkaClientError) {
        try await initTransactions()
        consumers = []
        transactionState = .open(.init())
    }

    /// Commits a consumer's offsets if, and only if, the transaction is committed. Otherwise the consumer's next poll returns to the
    /// committed offsets.
    ///
    /// - Throws: an error with ``KafkaClientError/isRebalance`` if the partitions may have been assigned to another member (KIP-447).
    public func sendOffsets(_ consumed: ConsumedOffsets) async throws(KafkaClientError) {
        let name = try transactionalID()
        if !consumers.contains(where: { $0 === consumed.consumer }) { consumers.append(consumed.consumer) }
        var participants = try transactionState.participants()
        if consumed.offsets.isEmpty { return }
        participants.hasOffsets = true
        transactionState = .open(participants)
        callsUnderWay += 1
        defer { callsUnderWay -= 1 }
        do throws(KafkaClientError) {
            try await client.add(consumed, to: name, try await currentSession())
        } catch {
            transactionState.fail(error)
            throw error
        }
    }

    /// - Throws: if the cluster returned a non-retriable error, abort. After any other error the result is unknown: call this again.
    public func commitTransaction() async throws(KafkaClientError) {
        let name = try idOfIdleTransaction()
        switch transactionState {
        case .open(let participants) where participants.isEmpty: break
        case .open, .inDoubt:
            transactionState = .changing
            do throws(KafkaClientError) {
                try await client.endTransaction(name, try await currentSession(), commits: true)
            } catch {
                transactionState = error.code == nil || error.isRetriable ? .inDoubt : .failed(error)
                await rewindConsumers()
                throw error
            }
        case .none, .failed, .changing: throw transactionState.objection
        }
        consumers = []
        transactionState = .none
    }

    /// Aborts the transaction, even one that has failed or timed out. The producer can then begin the next.
    ///
    /// - Throws: `PRODUCER_FENCED` if another producer has taken over the transactional id. This producer is then unusable.
    public func abortTransaction() async throws(KafkaClientError) {
        let name = try idOfIdleTransaction()
        switch transactionState {
        case .open(let participants) where participants.isEmpty:
            transactionState = .changing
            await rewindConsumers()
        case .open, .failed:
            transactionState = .changing
            await rewindConsumers()
            do throws(KafkaClientError) {
                try await abort(name, try await currentSession())
            } catch {
                transactionState = .failed(error)
                throw error
            }
        case .none, .inDoubt, .changing: throw transactionState.objection
        }
        consumers = []
        transactionState = .none
    }

    /// This is right even if the transaction may have committed, because a consumer waits for pending offsets.
    func rewindConsumers() async {
        for consumer in consumers { await consumer.rewindAtNextPoll() }
    }

    private func abort(_ name: String, _ former: ProducerSession) async throws(KafkaClientError) {
        do throws(KafkaClientError) {
            try await client.endTransaction(name, former, commits: false)
        } catch {
            // The coordinator does not know the transaction, or has ended it. The next request reveals whether this producer was fenced.
            let ended: [ErrorCode?] = [.invalidTxnState, .invalidProducerEpoch, .producerFenced, .invalidProducerIdMapping]
            guard ended.contains(error.code) else { throw error }
        }
        // Bump the epoch, so that a batch that is still in flight cannot become part of the next transaction.
        session = try await client.beginSession(options, after: former)
    }

    private func transactionalID() throws(KafkaClientError) -> String {
        try checkNotClosed()
        guard let name = options.transactionalID, !name.isEmpty else { throw .invalid("transactions need ProducerOptions.transactionalID") }
        return name
    }

    private func idOfIdleTransaction() throws(KafkaClientError) -> String {
        guard callsUnderWay == 0 else { throw .invalid("await every send before ending the transaction: \(callsUnderWay) are in flight") }
        return try transactionalID()
    }
}

import KafkaProtocol

/// How far a producer's transaction is.
enum TransactionState {
    struct Participants {
        var partitions: Set<TopicPartition> = []
        var hasOffsets = false

        /// The coordinator has not heard of such a transaction, and would refuse to end it.
        var isEmpty: Bool { partitions.isEmpty && !hasOffsets }
    }

    case none
    case open(Participants)
    /// Something of it may be missing: it can only be aborted.
    case failed(KafkaClientError)
    /// Its commit got no answer, and may have been carried out: it can only be committed.
    case inDoubt
    /// A call that begins or ends it is under way.
    case changing

    /// What a call is told that does not fit this state.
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

    /// - Returns: those that did not take part yet.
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
    /// - Throws: what `body` or the commit threw; or what the abort threw, such as `PRODUCER_FENCED`, since then the producer cannot go on.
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
            // In a task of its own: this one may have been cancelled, and readers wait for the abort.
            try await Task { try await self.abortTransaction() }.value
            // The cluster has one code for both. Had there been a successor, the abort would have been refused.
            if let code = (error as? KafkaClientError)?.code, code == .producerFenced || code == .invalidProducerEpoch {
                throw KafkaClientError.refused(.transactionAbortable, about: "the transaction", detail: "it exceeded transactionTimeout")
            }
            throw error
        }
    }

    /// Fences whoever had the transactional id before, and aborts what it left open. The first transaction does so by itself; call it before a
    /// consumer polls, which would wait for offsets in that open transaction.
    public func initTransactions() async throws(KafkaClientError) {
        _ = try transactionalID()
        guard case .none = transactionState else { throw transactionState.objection }
        transactionState = .changing
        defer { transactionState = .none }
        _ = try await currentSession()
    }

    /// What is sent from now on, by any task, is seen by readers of committed records all or not at all.
    public func beginTransaction() async throws(KafkaClientError) {
        try await initTransactions()
        transactionState = .open(.init())
    }

    /// Commits a consumer's offsets if, and only if, the transaction is committed.
    ///
    /// - Throws: an error with ``KafkaClientError/isRebalance`` if the partitions may have gone to another member (KIP-447).
    public func sendOffsets(_ consumed: ConsumedOffsets) async throws(KafkaClientError) {
        let name = try transactionalID()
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

    /// - Throws: after a final refusal, abort. After any other error the outcome is not known: call it again.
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
                throw error
            }
        case .none, .failed, .changing: throw transactionState.objection
        }
        transactionState = .none
    }

    /// Makes the transaction void, also one that has failed or timed out. The producer can then begin the next.
    ///
    /// - Throws: `PRODUCER_FENCED` if another producer has taken the id: this one is of no more use.
    public func abortTransaction() async throws(KafkaClientError) {
        let name = try idOfIdleTransaction()
        switch transactionState {
        case .open(let participants) where participants.isEmpty: break
        case .open, .failed:
            transactionState = .changing
            do throws(KafkaClientError) {
                try await abort(name, try await currentSession())
            } catch {
                transactionState = .failed(error)
                throw error
            }
        case .none, .inDoubt, .changing: throw transactionState.objection
        }
        transactionState = .none
    }

    private func abort(_ name: String, _ former: ProducerSession) async throws(KafkaClientError) {
        do throws(KafkaClientError) {
            try await client.endTransaction(name, former, commits: false)
        } catch {
            // The coordinator never heard of it, or has ended it. Whether that was for a successor, the next request tells.
            let ended: [ErrorCode?] = [.invalidTxnState, .invalidProducerEpoch, .producerFenced, .invalidProducerIdMapping]
            guard ended.contains(error.code) else { throw error }
        }
        // A new epoch, so that no batch that is still on its way comes into the next transaction.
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

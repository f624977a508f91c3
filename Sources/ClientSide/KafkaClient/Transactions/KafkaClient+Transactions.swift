import KafkaMessages
import KafkaProtocol

extension KafkaClient {
    /// The transactional ids of the cluster, sorted by name.
    ///
    /// - Parameters:
    ///   - states: list only ids in one of these states; empty for all.
    ///   - producers: list only ids with one of these producer ids; empty for all.
    ///   - nodes: list only ids that one of these nodes coordinates; nil for all.
    public func listTransactions(
        states: [String] = [], producers: [Int64] = [], on nodes: [Int32]? = nil
    ) async throws(KafkaClientError) -> [TransactionSummary] {
        let request = ListTransactionsRequest.with {
            $0.stateFilters = states
            $0.producerIdFilters = producers
        }
        return try await retrying { () async throws(KafkaClientError) in
            var found: [TransactionSummary] = []
            let asked = if let nodes { nodes } else { try await self.coordinatingNodes(.transaction).map(\.id) }
            for (node, result) in await MergedListing(self).send(request, to: asked) {
                let response = try result.get()
                try Self.check(response.errorCode, "the transactions of node \(node)", nil)
                if let unknown = response.unknownStateFilters.first { throw .invalid("'\(unknown)' is not a transaction state") }
                found += response.transactionStates.map {
                    TransactionSummary(
                        id: $0.transactionalId, producerID: $0.producerId, state: $0.transactionState, coordinator: node)
                }
            }
            return try await MergedListing(self).merge(found, of: .transaction, name: \.id, node: \.coordinator)
        }
    }

    /// The open transactions, which block read_committed consumers or soon will.
    public func openTransactions(
        of producers: [Int64] = [], on nodes: [Int32]? = nil
    ) async throws(KafkaClientError) -> [TransactionDescription] {
        let open = try await listTransactions(states: TransactionSummary.openStates, producers: producers, on: nodes)
        return try await describeTransactions(open.map(\.id)).compactMap { $0 }.filter(\.summary.isOpen)
    }

    /// Describes transactional ids, in the order of `ids`. An element is nil if the id is unknown or has expired.
    public func describeTransactions(_ ids: [String]) async throws(KafkaClientError) -> [TransactionDescription?] {
        try await retrying { () async throws(KafkaClientError) in
            let coordinators = try await self.findCoordinators(of: ids, .transaction)
            var found: [Name: TransactionDescription] = [:]
            for (coordinator, ids) in Dictionary(grouping: ids, by: { coordinators[Name($0)]?.id ?? -1 }).sorted(by: { $0.key < $1.key }) {
                for chunk in ids.chunks(of: 100) {
                    let request = DescribeTransactionsRequest.with { $0.transactionalIds = chunk }
                    for state in try await self.send(request, to: .transactionCoordinator(chunk[0])).transactionStates {
                        guard state.errorCode != .transactionalIdNotFound else { continue }
                        try Self.check(state.errorCode, CoordinatorKind.transaction.about(state.transactionalId), nil)
                        found[Name(state.transactionalId)] = TransactionDescription(state, coordinator: coordinator)
                    }
                }
            }
            return ids.map { found[Name($0)] }
        }
    }

    /// Aborts the open transaction of a transactional id, and fences its producer, which then has to initialize again.
    public func abortTransaction(of id: String, timeoutMs: Int32) async throws(KafkaClientError) {
        let request = InitProducerIdRequest.with {
            $0.transactionalId = id
            $0.transactionTimeoutMs = timeoutMs
            $0.producerId = -1
            $0.producerEpoch = -1
        }
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .transactionCoordinator(id))
            try Self.check(response.errorCode, CoordinatorKind.transaction.about(id), nil)
        }
    }

    /// The oldest open transaction of each partition that has one.
    public func oldestTransactions(in partitions: [TopicPartition]) async throws(KafkaClientError) -> [TopicPartition: OldestTransaction] {
        try await retrying { () async throws(KafkaClientError) in
            var oldest: [TopicPartition: OldestTransaction] = [:]
            for (leader, partitions) in try await self.byLeader(partitions) {
                let request = DescribeProducersRequest.with {
                    $0.topics = partitions.byTopic().map { topic, indexes in
                        .with {
                            $0.name = topic
                            $0.partitionIndexes = indexes
                        }
                    }
                }
                for topic in try await self.send(request, to: .node(leader)).topics {
                    for partition in topic.partitions {
                        let place = TopicPartition(topic.name, partition.partitionIndex)
                        try Self.check(partition.errorCode, "partition \(place)", partition.errorMessage)
                        oldest[place] = partition.activeProducers.filter { $0.currentTxnStartOffset >= 0 }
                            .min { $0.currentTxnStartOffset < $1.currentTxnStartOffset }
                            .map {
                                OldestTransaction(
                                    offset: $0.currentTxnStartOffset, producerID: $0.producerId,
                                    producerEpoch: Int16(truncatingIfNeeded: $0.producerEpoch), coordinatorEpoch: $0.coordinatorEpoch)
                            }
                    }
                }
            }
            return oldest
        }
    }

    /// Aborts a hanging transaction, one that no coordinator knows any more, by writing an abort marker directly to one partition.
    public func abort(_ transaction: OldestTransaction, in place: TopicPartition) async throws(KafkaClientError) {
        try await retrying { () async throws(KafkaClientError) in
            let (topic, index) = try await self.leader(of: place.topic, place.partition)
            let request = WriteTxnMarkersRequest.with {
                $0.markers = [
                    .with {
                        $0.producerId = transaction.producerID
                        $0.producerEpoch = transaction.producerEpoch
                        $0.coordinatorEpoch = max(0, transaction.coordinatorEpoch)
                        $0.topics = [
                            .with {
                                $0.name = topic.name
                                $0.partitionIndexes = [place.partition]
                            }
                        ]
                    }
                ]
            }
            for partition in try await self.send(request, to: .node(index)).markers.flatMap({ $0.topics.flatMap(\.partitions) }) {
                try Self.check(partition.errorCode, "partition \(place)", nil)
            }
        }
    }
}

extension TransactionDescription {
    fileprivate init(_ state: DescribeTransactionsResponse.TransactionState, coordinator: Int32) {
        summary = TransactionSummary(
            id: state.transactionalId, producerID: state.producerId, state: state.transactionState, coordinator: coordinator)
        producerEpoch = state.producerEpoch
        timeoutMs = state.transactionTimeoutMs
        startedAtMs = state.transactionStartTimeMs < 0 ? nil : state.transactionStartTimeMs
        partitions = state.topics.flatMap { topic in topic.partitions.map { TopicPartition(topic.topic, $0) } }.sorted()
    }
}

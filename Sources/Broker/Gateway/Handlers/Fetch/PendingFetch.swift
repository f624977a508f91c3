import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Storage

/// Takes a Fetch request from its first read to its response. Confined to the connection's core.
///
/// The fetch reads all its partitions. If that yields too little, it waits until a partition changes, and then reads all of them again.
/// Records that must first be downloaded from the archive are awaited in the same way as records that have yet to be produced.
/// The ``IdlePartitions`` of its session join the fetch only when they change.
final class PendingFetch: LongPoll {
    private enum State {
        /// The cores that own the partitions are reading them.
        case reading(coresLeft: Int)
        /// Other nodes read the partitions that this node cannot serve.
        case forwarding
        /// One partition did not fit into the response, and is read again with the bytes that are left.
        case refilling
        /// Worker threads convert the records for Fetch v0 to v3.
        case converting
        /// There are too few records. The fetch waits for new ones or for a download from the archive.
        case waiting(PartitionWait)
        /// A worker thread loads the response's file regions into the page cache. A wait that timed out is cancelled afterwards.
        case loading(expiredWait: PartitionWait?)
        case done
    }

    /// The bytes of one response that are copied for lack of descriptors. The client gets the others with its next fetch.
    private static let copiedBytesMax = 8 << 20

    private let message: FetchRequest
    private let request: Request
    private let handler: FetchHandler
    private let reader: ReaderPlace
    private let responseBuilder: FetchResponseBuilder
    /// Nil unless the listener is a single-address listener.
    private let leaderReads: LeaderReads?
    private var session: FetchSession.Selection?
    private var partitions: FetchedPartitions
    private var state = State.reading(coresLeft: 0)
    private var deadline: Instant
    /// Set by the first wait for records.
    private var deadlineTimer: Timers.ID?
    /// Whether the fetch has waited for records or for another node, so that ``FetchWaits`` knows it.
    private var isLongPoll = false

    init(
        _ message: FetchRequest, _ targets: [FetchTarget], session: FetchSession.Selection?, isFull: Bool, _ request: Request,
        _ handler: FetchHandler
    ) {
        self.message = message
        self.request = request
        self.handler = handler
        self.session = session
        reader = ReaderPlace(message, request)
        leaderReads = request.connection.forwarding.map { LeaderReads(message, request, in: $0) }
        responseBuilder = FetchResponseBuilder(sessionID: session?.id, isFull: isFull, sessions: handler.fetchSessions)
        partitions = FetchedPartitions(targets, isolationLevel: message.isolationLevel)
        deadline = handler.runtime.now + .milliseconds(Int64(max(0, message.maxWaitMs)))
    }

    /// Looks up the partitions and reads them. Metadata and ACLs may change during a wait, so this runs again after each one.
    func locateAndRead() {
        partitions.locate(
            in: handler.cluster.metadata, usesTopicIDs: request.version >= 13, session: session,
            access: handler.accessControl.access(of: request), isFromReplica: message.replicaId >= 0 || message.replicaState.replicaId >= 0
        ) { partition, metadata in
            reader.mayFollow ? reader.nodes(near: partition, metadata, handler.localNode) : nil
        }
        leaderReads?.locate(partitions)
        readPartitions()
    }

    /// Responds with the records read so far: now if the fetch is waiting, or else when its current read ends.
    func endLongPoll() {
        deadline = min(deadline, handler.runtime.now)
        if case .forwarding = state, request.connection.abandonment.isSet { skipLeaders() } else { respondIfWaiting() }
    }

    /// Ends the fetch without a response, because its connection has closed.
    func abandon() {
        if !isDone { finish() }
    }

    private var isDone: Bool { if case .done = state { true } else { false } }

    /// The limit for the records of the whole response: the client's, within the node's.
    private var bytesMax: Int {
        min(Int(request.version >= 3 ? max(0, message.maxBytes) : .max), handler.quotas.fetchBytesMax(for: request))
    }

    // MARK: - Reading

    /// Sends one message to each core that owns partitions. Every partition may return the whole limit, and is trimmed afterwards.
    private func readPartitions() {
        partitions.resetData()
        var readsByCore: [Int: [PartitionRead]] = [:]
        for index in partitions.targets.indices {
            guard let group = partitions.readableGroup(at: index), !isRemote(index) else { continue }
            readsByCore[handler.localNode.owner(of: group), default: []].append(makeFirstRead(at: index, from: group))
        }
        state = .reading(coresLeft: readsByCore.count)
        guard !readsByCore.isEmpty else { return readFromLeaders() }
        for (owner, reads) in readsByCore.sorted(by: { $0.key < $1.key }) { send(reads, to: owner) }
    }

    private func isRemote(_ index: Int) -> Bool { leaderReads?.isRemote(index) ?? false }

    private func readFromLeaders() {
        guard let leaderReads else { return finishReading(mayRefill: true) }
        guard !request.connection.abandonment.isSet else { return skipLeaders() }
        state = .forwarding
        let mayWait = message.minBytes > 0 && handler.runtime.now < deadline
        leaderReads.read(after: partitions, bytesMax: bytesMax, mayWait: mayWait) { [self] results in
            for (index, data) in results { partitions.store(data, at: index) }
            leaderReads.fenceOldEpochs(in: &partitions)
            finishReading(mayRefill: leaderReads.isAllLocal)
        }
        if case .forwarding = state { becomeLongPoll() }
    }

    /// The client is probably gone. If it is not, it must not take an empty result that no leader has confirmed for the end of the log.
    private func skipLeaders() {
        leaderReads?.cancel()
        leaderReads?.fenceOldEpochs(in: &partitions)
        for index in partitions.targets.indices where partitions.readableGroup(at: index) != nil && !partitions.hasRecords(at: index) {
            partitions.fail(at: index, with: .notLeaderOrFollower)
        }
        finishReading(mayRefill: false)
    }

    private func becomeLongPoll() {
        guard !isLongPoll else { return }
        isLongPoll = true
        handler.fetchWaits.addLongPoll(self, on: request.connection.id)
    }

    private func refill(at index: Int, bytesMax: Int) {
        guard let group = partitions.readableGroup(at: index) else { violated("a partition that returned records must have a Raft group") }
        state = .refilling
        send([makeRead(at: index, from: group, bytesMax: bytesMax, atLeastOneBatch: false)], to: handler.localNode.owner(of: group))
    }

    private func makeFirstRead(at index: Int, from group: RaftGroupID) -> PartitionRead {
        let target = partitions.targets[index]
        var read = makeRead(at: index, from: group, bytesMax: min(Int(target.bytesMax), bytesMax), atLeastOneBatch: true)
        read.request.lastFetchedEpoch = target.lastFetchedEpoch >= 0 && !reader.isSingleAddress ? target.lastFetchedEpoch : nil
        read.request.nearer = partitions.nearerReplicas[group] ?? []
        return read
    }

    private func makeRead(at index: Int, from group: RaftGroupID, bytesMax: Int, atLeastOneBatch: Bool) -> PartitionRead {
        let epoch = partitions.targets[index].currentLeaderEpoch
        var read = ReadRequest(
            offset: partitions.offsets[index], bytesMax: bytesMax, atLeastOneBatch: atLeastOneBatch,
            currentLeaderEpoch: reader.isSingleAddress ? leaderReads?.futureEpoch(at: index, partitions) : epoch >= 0 ? epoch : nil)
        read.mayFollow = reader.mayFollow
        read.committedOnly = partitions.isCommittedOnly
        read.sparesMemory = request.connection.coreConnections.responsesAreFull
        // With max_wait_ms = 0 an empty response reads as the end of the log, so wait for the download.
        read.waitsForDownload = message.maxWaitMs <= 0
        read.abandonment = request.connection.abandonment
        return PartitionRead(index: index, group: group, request: read)
    }

    private func send(_ reads: [PartitionRead], to owner: Int) {
        handler.partitions.on(owner, { owner, done in PartitionRead.perform(reads, with: owner.engine, done: done) }) { [self] results in
            for (read, result) in zip(reads, results) { partitions.store(result, of: read, liveCluster: handler.liveCluster) }
            switch state {
            case .reading(coresLeft: 1): readFromLeaders()
            case .reading(let coresLeft): state = .reading(coresLeft: coresLeft - 1)
            case .refilling: finishReading(mayRefill: false)
            case .done: break
            case .forwarding, .converting, .waiting, .loading: violated("a fetch must get the results of all its reads before it goes on")
            }
        }
    }

    /// - Parameter mayRefill: false after a refill, so that filling a response takes at most two round trips between cores.
    private func finishReading(mayRefill: Bool) {
        guard request.connection.isOpen else { return finish() }
        if let refill = partitions.trim(to: bytesMax, mayRefill: mayRefill) {
            return self.refill(at: refill.index, bytesMax: refill.bytesMax)
        }
        convertForOldClients()
    }

    // MARK: - Converting

    /// Converts the records to the format of the request's version.
    ///
    /// As in Kafka 4, zstd batches are returned before v10 too: many clients read them although they send an old version. Only the
    /// conversion to message sets rejects them.
    private func convertForOldClients() {
        guard let format = FetchConversion.format(ofVersion: request.version) else { return respondOrWait() }
        let indices = partitions.targets.indices.filter { partitions.hasRecords(at: $0) }
        guard !indices.isEmpty else { return respondOrWait() }
        state = .converting
        let results = Collector<Result<FetchConversion.Outcome, FetchConversionError>>(count: indices.count) { [self] results in
            guard case .converting = state else { return }
            var mustReadAgain = false
            for (index, result) in zip(indices, results) { if partitions.storeConverted(result, at: index) { mustReadAgain = true } }
            if mustReadAgain { readPartitions() } else { respondOrWait() }
        }
        // Each partition is a job of its own, so that other clients get their turn in between.
        for (job, index) in indices.enumerated() {
            convert(partitions.records(at: index), to: format, from: partitions.targets[index].offset, isLarge: false) {
                results.set(job, $0)
            }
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

    // MARK: - Waiting

    private func respondOrWait() {
        let mustRespond =
            message.maxWaitMs <= 0
            || partitions.isSufficient(
                bytesMin: min(Int(message.minBytes), bytesMax), awaited: leaderReads?.leaderless ?? [],
                hasIdlePartitions: session?.isPartial ?? false)
            || handler.runtime.now >= deadline || !request.connection.isAwaited
            || request.connection.fetches.hasOtherRequest(after: request.slot) || request.connection.fetches.isMetadataRefreshDue
        if mustRespond { loadAndRespond(expiredWait: nil) } else { waitForRecordsOrDownloads() }
    }

    private func waitForRecordsOrDownloads() {
        if deadlineTimer == nil {
            deadlineTimer = handler.runtime.setTimer(at: deadline) { [weak self] in self?.deadlinePassed() }
            becomeLongPoll()
        }
        var positionsByCore: [Int: [PartitionWait.Position]] = [:]
        for index in partitions.targets.indices {
            guard let position = partitions.waitPosition(at: index), !isRemote(index) else { continue }
            positionsByCore[handler.localNode.owner(of: position.group), default: []].append(position)
        }
        let wait = PartitionWait(for: self, partitions: handler.partitions, fetchWaits: handler.fetchWaits)
        state = .waiting(wait)
        leaderReads?.wait(for: partitions, until: deadline, bytesMax: bytesMax) { [weak self] in self?.partitionDidChange() }
        wait.start(at: positionsByCore, mayFollow: reader.mayFollow, committedOnly: partitions.isCommittedOnly)
        if let session, session.isPartial { wait.includeIdlePartitions(of: session, in: handler.fetchSessions) }
    }

    private func deadlinePassed() {
        if leaderReads?.usesFollower ?? false { partitionDidChange() } else { respondIfWaiting() }
    }

    /// In the earlier states, ``respondOrWait()`` will notice that the deadline has passed.
    private func respondIfWaiting() {
        if case .waiting(let wait) = state { loadAndRespond(expiredWait: wait) }
    }

    // MARK: - Idle partitions

    /// Replaces the partitions by those that are active now. They must be read next.
    /// - Returns: false, with nothing changed, if the session is gone or has a later request.
    private func reselect(after previous: FetchSession.Selection, includesIdle: Bool) -> Bool {
        let conditions = FetchConditions(message, request, metadataVersion: handler.cluster.metadataVersion)
        guard let next = handler.fetchSessions.reselect(after: previous, under: conditions, includesIdle: includesIdle) else {
            return false
        }
        session = next
        partitions = FetchedPartitions(next.partitions.map(\.target), isolationLevel: message.isolationLevel)
        return true
    }

    /// Asks the owners of partitions without news to watch them. On a single-address listener, ``LeaderReads`` needs to see all.
    private func proposeIdle(_ indices: [Int]) {
        guard !indices.isEmpty, !reader.isSingleAddress, let session, let conditions = session.conditions else { return }
        var candidatesByCore: [Int: [IdleCandidate]] = [:]
        for index in indices where partitions.isAtEnd(at: index) {
            guard let group = partitions.readableGroup(at: index) else { continue }
            // A follower would reject the watch.
            if reader.mayFollow, handler.liveCluster.leader(of: group)?.node != handler.localNode.id { continue }
            let watch = PartitionWatch(
                id: .init(session: session.id, epoch: session.nextEpoch), request: makeFirstRead(at: index, from: group).request,
                highWatermark: partitions.data[index].highWatermark, logStart: partitions.data[index].logStartOffset)
            let candidate = IdleCandidate(target: partitions.targets[index], group: group, watch: watch)
            candidatesByCore[handler.localNode.owner(of: group), default: []].append(candidate)
        }
        for (owner, candidates) in candidatesByCore.sorted(by: { $0.key < $1.key }) {
            handler.partitions.post(to: owner) { [id = session.id, sessions = handler.fetchSessions] owner in
                IdleCandidate.makeIdle(candidates, in: id, of: sessions, under: conditions, with: owner.engine)
            }
        }
    }

    // MARK: - Responding

    /// Records that are sent from files must be in the page cache, or the core would block on the disk while it sends them.
    private func loadAndRespond(expiredWait: PartitionWait?) {
        // Only a partition in the response can make the client refresh its metadata.
        if request.connection.fetches.isMetadataRefreshDue, let session, session.isPartial, reselect(after: session, includesIdle: true) {
            expiredWait?.cancel()
            return locateAndRead()
        }
        let copies = request.connection.isForwarded
        let indices = partitions.targets.indices.filter {
            copies ? partitions.records(at: $0).isInFile : partitions.records(at: $0).isOutsidePageCache
        }
        guard !indices.isEmpty else { return respond() }
        partitions.trimCopies(to: request.connection.coreConnections.responsesAreFull ? 0 : Self.copiedBytesMax)
        let records = indices.map { partitions.records(at: $0) }
        state = .loading(expiredWait: expiredWait)
        handler.runtime.runOnLane { environment in
            records.map { $0.loaded(copies: copies, environment) }
        } done: { [self] loaded in
            guard case .loading = state else { return }
            for (index, records) in zip(indices, loaded) {
                if let records {
                    partitions.replaceRecords(at: index, with: records)
                } else {
                    partitions.fail(at: index, with: .kafkaStorageError)
                }
            }
            respond()
        }
    }

    private func respond() {
        finish()
        defer { leaderReads?.didRespond() }
        leaderReads?.hideElections(in: &partitions)
        if reader.isSingleAddress || request.version < 16 { partitions.removeLeaderHints() }
        guard handler.quotas.takeFetched(partitions.data, for: request) else {
            return request.respond(responseBuilder.makeThrottledResponse())
        }
        let (response, omitted) = responseBuilder.makeResponse(from: partitions, to: request, metadata: handler.cluster.metadata)
        proposeIdle(omitted)
        request.respond(response)
    }

    private func finish() {
        let previous = state
        state = .done
        leaderReads?.cancel()
        if isLongPoll { handler.fetchWaits.removeLongPoll(self, on: request.connection.id) }
        if let deadlineTimer {
            handler.runtime.cancelTimer(deadlineTimer)
            if let session, session.isPartial { handler.fetchSessions.cancelWait(of: session) }
        }
        switch previous {
        case .waiting(let wait), .loading(expiredWait: let wait?): wait.cancel()
        case .reading, .forwarding, .refilling, .converting, .loading(expiredWait: nil), .done: break
        }
    }
}

extension PendingFetch: PartitionWaiter {
    func partitionDidChange() {
        guard case .waiting(let wait) = state else { return }
        if let session, session.isPartial, !reselect(after: session, includesIdle: false) {
            // The client's next request gets the change, and its response must not wait behind this one.
            deadline = handler.runtime.now
        }
        wait.cancel()
        leaderReads?.cancel()
        locateAndRead()
    }
}

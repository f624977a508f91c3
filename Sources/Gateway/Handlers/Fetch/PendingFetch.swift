import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// A fetch that is being read or waits for data. Reads all its partitions; if that is not enough and nothing speaks for answering at once, waits for data
/// in any of them, or until its time is up, and reads again. Confined to the connection's core.
final class PendingFetch {
    typealias PartitionData = FetchResponse.PartitionData

    let request: Request
    let handler: FetchHandler
    private let message: FetchRequest
    let targets: [FetchTarget]
    let session: FetchSession?
    /// Whether the answer names every partition, not only those with news.
    let isFull: Bool
    private let deadline: Instant
    private let reader: ReaderPlace

    /// For each target: where it is, or why it cannot be read.
    private(set) var places: [Result<RaftGroupID, ErrorCode>] = []
    /// Nodes that the client would rather read from.
    private var nearer: [RaftGroupID: [NodeID]] = [:]
    /// For each target: the offset read from. Beyond the one asked where what lies between is nothing that the client's version can be told.
    var offsets: [Int64]
    var answers: [PartitionData] = []
    /// Targets whose records are on their way from the archive. The others do not wait for them.
    private var onTheirWay: Set<Int> = []
    private var timer: Timers.ID?
    /// For each core: what waits there.
    private var waits: [(owner: Int, registrations: [Registration])] = []
    /// Partitions are being read, or the lane for reads has their records.
    var isReading = false
    /// A partition that did not fit was read again with what was left: once for each round, so that an answer is filled and takes two hops at most.
    private var isRefilled = false
    /// News came while the partitions were being read.
    private var isStale = false
    /// It is to be answered as soon as it has been read.
    private var isHurried = false
    private(set) var isDone = false
    private var waitTicket: UInt64?

    init(
        _ message: FetchRequest, _ targets: [FetchTarget], session: FetchSession?, isFull: Bool, _ request: Request, _ handler: FetchHandler
    ) {
        self.message = message
        self.targets = targets
        self.session = session
        self.isFull = isFull
        self.request = request
        self.handler = handler
        reader = ReaderPlace(message, request)
        offsets = targets.map(\.offset)
        deadline = handler.runtime.now + .milliseconds(Int64(max(0, message.maxWaitMs)))
    }

    func start() {
        locate()
        read()
    }

    // MARK: - Reading

    private func locate() {
        let metadata = handler.cluster.metadata
        let usesTopicIDs = request.version >= 13
        var known: Set<FetchTarget.Key> = []
        for partition in session?.partitions ?? [] where partition.wasKnown { known.insert(partition.target.key) }
        let access = handler.accessControl.access(of: request)
        places = targets.map { target in
            let topic = usesTopicIDs ? metadata.topic(id: target.key.topicID) : metadata.topics[target.key.topic]
            if let name = usesTopicIDs ? topic?.name : target.key.topic, !access.allows(.read, on: .topic, name) {
                return .failure(.topicAuthorizationFailed)
            }
            guard let topic else {
                return .failure(usesTopicIDs && !known.contains(target.key) ? .unknownTopicId : .unknownTopicOrPartition)
            }
            let index = Int(target.key.partition)
            guard topic.partitions.indices.contains(index) else { return .failure(.unknownTopicOrPartition) }
            let partition = topic.partitions[index]
            nearer[partition.group] = reader.mayFollow ? reader.nodes(near: partition, metadata, handler.shared) : nil
            return .success(partition.group)
        }
    }

    private struct Read: Sendable {
        var position: Int
        var group: RaftGroupID
        var request: ReadRequest
    }

    /// Reads every partition, those of each core together; each gets the whole budget, and ``trim()`` keeps what fits.
    private func read() {
        isReading = true
        isStale = false
        isRefilled = false
        onTheirWay = []
        answers = targets.indices.map { position in
            .with {
                $0.partitionIndex = targets[position].key.partition
                $0.highWatermark = -1
                $0.records = .empty
                if case .failure(let code) = places[position] { $0.errorCode = code }
            }
        }
        var byCore: [Int: [Read]] = [:]
        for (position, target) in targets.enumerated() {
            guard case .success(let group) = places[position] else { continue }
            guard target.bytesMax >= 0 else {
                answers[position].errorCode = .invalidFetchSize
                continue
            }
            var question = question(position, bytesMax: min(Int(target.bytesMax), bytesMax), atLeastOneBatch: true)
            question.lastFetchedEpoch = target.lastFetchedEpoch >= 0 ? target.lastFetchedEpoch : nil
            question.nearer = nearer[group] ?? []
            let read = Read(position: position, group: group, request: question)
            byCore[handler.shared.owner(of: group), default: []].append(read)
        }
        var open = byCore.count
        guard open > 0 else { return finishReading() }
        for (owner, reads) in byCore.sorted(by: { $0.key < $1.key }) {
            handler.partitions.on(owner, { owner, done in Self.readAll(reads, with: owner.engine, done) }) { [self] outcomes in
                for (read, outcome) in zip(reads, outcomes) { take(outcome, read) }
                open -= 1
                if open == 0 { finishReading() }
            }
        }
    }

    private func question(_ position: Int, bytesMax: Int, atLeastOneBatch: Bool) -> ReadRequest {
        let epoch = targets[position].currentLeaderEpoch
        var question = ReadRequest(
            offset: offsets[position], bytesMax: bytesMax, atLeastOneBatch: atLeastOneBatch, currentLeaderEpoch: epoch >= 0 ? epoch : nil)
        question.mayFollow = reader.mayFollow
        question.committedOnly = isCommittedOnly
        question.sparesMemory = request.connection.coreConnections.answersAreFull
        // Who does not wait at all takes an empty answer for the last word.
        question.waitsForArchive = message.maxWaitMs <= 0
        return question
    }

    private var isCommittedOnly: Bool { message.isolationLevel == 1 }

    /// Reads one partition again, with what the others left of the answer.
    private func refill(_ position: Int, bytesMax: Int) {
        guard case .success(let group) = places[position] else { violated("a partition that returned records must have a Raft group") }
        isReading = true
        isRefilled = true
        answers[position].records = .empty
        let read = Read(position: position, group: group, request: question(position, bytesMax: bytesMax, atLeastOneBatch: false))
        handler.partitions.on(handler.shared.owner(of: group), { owner, done in Self.readAll([read], with: owner.engine, done) }) {
            [self] outcomes in
            for outcome in outcomes { take(outcome, read) }
            finishReading()
        }
    }

    private static func readAll(
        _ reads: [Read], with engine: any StorageEngine, _ done: @escaping ([Result<ReadOutcome, StorageError>]) -> Void
    ) {
        let results = Collector(count: reads.count, done)
        for (position, read) in reads.enumerated() {
            engine.read(read.request, from: read.group) { results.set(position, $0) }
        }
    }

    private func take(_ outcome: Result<ReadOutcome, StorageError>, _ read: Read) {
        let position = read.position
        // What the log itself answers carries no list of aborted transactions unless it was asked for.
        answers[position].abortedTransactions = message.isolationLevel == 0 ? nil : []
        switch outcome {
        case .failure(let error):
            answers[position].errorCode = ErrorCode(error, to: request.apiKey)
            switch error {
            case .notLeader, .fencedLeaderEpoch: nameLeader(of: read.group, at: position)
            default: break
            }
        case .success(let read):
            answers[position].highWatermark = read.highWatermark
            answers[position].lastStableOffset = read.lastStableOffset
            answers[position].logStartOffset = read.logStart
            answers[position].records = read.records
            if read.isOnItsWay { onTheirWay.insert(position) }
            if !read.aborted.isEmpty {
                answers[position].abortedTransactions = read.aborted.map { aborted in
                    .with {
                        $0.producerId = aborted.producerID
                        $0.firstOffset = aborted.firstOffset
                    }
                }
            }
            if let node = read.preferredReplica { answers[position].preferredReadReplica = node.rawValue }
            if let diverging = read.divergingEpoch {
                answers[position].divergingEpoch = .with {
                    $0.epoch = diverging.epoch
                    $0.endOffset = diverging.endOffset
                }
            }
        }
    }

    private func nameLeader(of group: RaftGroupID, at position: Int) {
        guard let leader = handler.shared.leaders.leader(of: group) else { return }
        answers[position].currentLeader = .with {
            $0.leaderId = leader.node.rawValue
            $0.leaderEpoch = leader.term.leaderEpoch
        }
    }

    /// Bytes of the whole answer: the client's limit, within ours.
    private var bytesMax: Int {
        min(Int(request.version >= 3 ? max(0, message.maxBytes) : .max), handler.quotas.fetchBytesMax(for: request))
    }

    // MARK: - Enough?

    private func finishReading() {
        isReading = false
        guard !isDone else { return }
        guard request.connection.isOpen else { return finish() }
        if let cut = trim() { return refill(cut.position, bytesMax: cut.left) }
        convertForOldClients()
    }

    /// All that was read has the form that the client reads.
    func converted(isBehind: Bool) {
        if isBehind { return read() }
        if isEnough || handler.runtime.now >= deadline || isWaitedFor || isHurried || request.connection.isToAskAnew { return respond() }
        if isStale { return read() }
        wait()
    }

    /// Less is left than any batch has.
    private static let refillMin = RecordBatchHeader.byteCount

    /// Keeps the answer within its limits: the first partition with data always goes, the others while they fit.
    /// - Returns: a partition that may go in part, and the bytes left for it.
    private func trim() -> (position: Int, left: Int)? {
        var left = bytesMax
        var isFirst = true
        for position in answers.indices {
            let count = answers[position].records?.count ?? 0
            guard count > 0 else { continue }
            if isFirst || count <= min(left, Int(targets[position].bytesMax)) {
                left -= min(left, count)
            } else {
                // Within the partition's own limit but for its first batch, which is not owed here.
                if !isRefilled, left >= Self.refillMin, count <= Int(targets[position].bytesMax) { return (position, left) }
                answers[position].records = .empty
            }
            isFirst = false
        }
        return nil
    }

    /// Kafka's rule: enough bytes, an error of a partition that exists, a diverging epoch, a nearer replica, or nothing that could be waited for.
    private var isEnough: Bool {
        if message.maxWaitMs <= 0 { return true }
        var bytes = 0
        var readable = false
        for (position, answer) in answers.enumerated() {
            guard case .success = places[position] else { continue }
            readable = true
            if !answer.errorCode.isNone || answer.divergingEpoch.epoch >= 0 || answer.preferredReadReplica >= 0 { return true }
            bytes += answer.records?.count ?? 0
        }
        return !readable || bytes >= min(Int(message.minBytes), bytesMax)
    }

    /// Another request came behind it, perhaps while it was being read.
    private var isWaitedFor: Bool { request.connection.newestBesideFetches.map { $0 > request.slot } ?? false }

    // MARK: - Waiting

    private struct Registration: Sendable {
        var group: RaftGroupID
        var id: UInt64
    }

    private func wait() {
        if timer == nil {
            timer = handler.runtime.setTimer(at: deadline) { [weak self] in self?.timeUp() }
            handler.fetchWaits.noteWaiting(self, on: request.connection)
        }
        let home = handler.runtime.inbox
        let ticket = handler.fetchWaits.fetchTicket(for: self)
        waitTicket = ticket
        var byCore: [Int: [(group: RaftGroupID, offset: Int64)]] = [:]
        for (position, place) in places.enumerated() {
            guard case .success(let group) = place else { continue }
            let end = isCommittedOnly ? answers[position].lastStableOffset : answers[position].highWatermark
            let offset = onTheirWay.contains(position) ? offsets[position] : max(offsets[position], end)
            byCore[handler.shared.owner(of: group), default: []].append((group, offset))
        }
        for (owner, items) in byCore.sorted(by: { $0.key < $1.key }) {
            handler.partitions.on(owner) {
                [mayFollow = reader.mayFollow, isCommittedOnly] (owner, done: @escaping ([Registration]?) -> Void) in
                done(
                    Self.register(items, mayFollow: mayFollow, committedOnly: isCommittedOnly, with: owner.engine) {
                        home.post { $0.fetchWaits.fetchNews(ticket) }
                    })
            } done: { [weak self] registrations in
                self?.registered(registrations, at: owner, ticket)
            }
            // This core's own partitions may have had news at once.
            guard waitTicket == ticket else { return }
        }
    }

    /// - Returns: nil, with nothing left registered, if one of the partitions has news already.
    private static func register(
        _ items: [(group: RaftGroupID, offset: Int64)], mayFollow: Bool, committedOnly: Bool, with engine: any StorageEngine,
        notify: @escaping @Sendable () -> Void
    ) -> [Registration]? {
        var registrations: [Registration] = []
        for (group, offset) in items {
            guard let id = engine.wait(forDataAt: offset, in: group, mayFollow: mayFollow, committedOnly: committedOnly, notify: notify)
            else {
                for made in registrations { engine.cancelWait(made.id, in: made.group) }
                return nil
            }
            registrations.append(Registration(group: group, id: id))
        }
        return registrations
    }

    private func registered(_ registrations: [Registration]?, at owner: Int, _ ticket: UInt64) {
        let isCurrent = !isDone && waitTicket == ticket
        guard let registrations else { return isCurrent ? news() : () }
        guard isCurrent else { return cancel(registrations, at: owner) }
        waits.append((owner, registrations))
    }

    private func cancel(_ registrations: [Registration], at owner: Int) {
        handler.partitions.on(owner) { (owner, done: @escaping (Bool) -> Void) in
            for registration in registrations { owner.engine.cancelWait(registration.id, in: registration.group) }
            done(true)
        } done: { _ in
        }
    }

    private func endWait() {
        if let waitTicket { handler.fetchWaits.dropFetchTicket(waitTicket) }
        waitTicket = nil
        let waits = waits
        self.waits = []
        for wait in waits { cancel(wait.registrations, at: wait.owner) }
    }

    /// Something happened in a partition.
    func news() {
        guard !isDone else { return }
        guard !isReading else {
            isStale = true
            return
        }
        endWait()
        locate()
        read()
    }

    private func timeUp() {
        guard !isDone else { return }
        // A read under way answers when it ends: the deadline has passed.
        if !isReading { respond() }
    }

    /// It is not waited any longer: what there is goes out now.
    func answerNow() {
        isHurried = true
        timeUp()
    }

    /// The connection is gone.
    func abandon() {
        guard !isDone else { return }
        finish()
    }

    // MARK: - The answer

    private func finish() {
        isDone = true
        if let timer {
            handler.runtime.cancelTimer(timer)
            handler.fetchWaits.noteDone(self, on: request.connection)
        }
        endWait()
    }

    func send() {
        finish()
        request.respond(handler.quotas.takeFetched(answers, for: request) ? makeResponse() : makeEmptyResponse())
    }
}

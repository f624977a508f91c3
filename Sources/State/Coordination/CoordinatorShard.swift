public import DequeModule
public import Environment
public import NIOCore
public import Raft
public import Replication

// How a coordinator shard turns a request into replicated state and a response. A shard is one Raft group, and its leader is the
// coordinator of the consumer groups or transactional ids that hash to it.
//
// A client must never be told something that a failover could undo. But a coordinator that waited for each commit before it looked at the
// next request would be slow. So the leader has two images of its state: the *committed* image, which every replica builds from the log,
// and the *pending* image, which also has the records that are only proposed. A request takes four steps, and this file follows them:
//
// 1. `perform` checks that this node leads, and that the log has room.
// 2. The logic decides on the pending image. It writes and sends nothing: it collects records, responses and effects in a `Decision`.
// 3. `carryOut` proposes the records as one entry, and holds the responses.
// 4. Raft commits the entry once a majority of the replicas have it on disk. `replay` applies it to the committed image, and releases the
//    responses.
//
// Followers replay the same entries, so a new leader starts from its committed image and has nothing to load (`roleChanged`).
//
// Invariants:
// - Only a leader that is not stopping decides.
// - The pending image equals the committed image plus the proposed records. A decision that cannot be proposed is rolled back.
// - A decision's responses wait for every entry that was proposed so far, even if the decision itself logged nothing.
// - Every request gets exactly one response. If leadership is lost first, the response says that the outcome is unknown.

/// The result of one operation of a coordinator: records to log, responses to send, and effects for the host to perform.
public struct Decision<Record, Effect> {
    /// The leader's clock, for deadlines.
    public let now: Instant
    /// The wall-clock time, for timestamps in records.
    public let wallTime: WallTime
    /// The time by which a timer expires state: see `Clock.expiryTime`.
    public var expiryTime: WallTime
    /// The periods in which the cluster's clock was behind. Expiry corrects stored timestamps with them, so that nothing expires early.
    public var corrections = ClockCorrections()
    /// The cluster's feature level. Records that require a higher level must not be logged yet.
    public let featureLevel: FeatureLevel
    /// To be replicated, in order, as one entry.
    @inlinable public var records: [Record] { logged }
    @usableFromInline var logged: [Record] = []
    /// To be sent in order once all records proposed so far, these included, are committed.
    @inlinable public var answers: [DeferredResponse] { given }
    @usableFromInline var given: [DeferredResponse] = []
    /// To be performed once all records proposed so far, these included, are committed.
    @inlinable public var effects: [Effect] { emitted.map(\.effect) }
    /// `position` is the number of answers that precede the effect.
    @usableFromInline var emitted: [(position: Int, effect: Effect)] = []
    /// To be performed without waiting for a commit.
    @inlinable public var immediateEffects: [Effect] { emittedImmediately }
    @usableFromInline var emittedImmediately: [Effect] = []
    /// Whether the answers leave only after a quorum has confirmed that this node leads. A deposed leader may not know it yet, and would
    /// answer from stale state. A decision with records needs no confirmation: their commit is one.
    @inlinable public var confirmsLeadership: Bool { needsCurrentState && logged.isEmpty }
    @usableFromInline var needsCurrentState = false

    @inlinable
    public init(now: Instant, wallTime: WallTime, featureLevel: FeatureLevel = FeatureLevel.known.lowerBound) {
        self.now = now
        self.wallTime = wallTime
        expiryTime = wallTime
        self.featureLevel = featureLevel
    }

    /// Adds a record to the entry that the shard proposes when the operation returns.
    @inlinable public mutating func log(_ record: Record) { logged.append(record) }

    /// Queues a response. The shard sends it once this decision and all earlier ones are committed. If the decision logs nothing, a
    /// majority must also confirm that this node still leads.
    @inlinable
    public mutating func respond<Value>(_ reply: @escaping Reply<Value>, _ value: Value) {
        needsCurrentState = true
        answerUnconfirmed(reply, value)
    }

    /// Answers without confirming leadership. Only for a frequent response that does no harm when it comes from a deposed leader.
    @inlinable
    public mutating func answerUnconfirmed<Value>(_ reply: @escaping Reply<Value>, _ value: Value) {
        given.append(DeferredResponse { error in reply(error.map { .failure($0) } ?? .success(value)) })
    }

    /// Adds an effect that is released like a response: after the commit, and in order with the responses. If this node loses leadership
    /// first, the effect is dropped. The logic must therefore be able to derive it again from the image.
    @inlinable
    public mutating func emit(_ effect: Effect) {
        needsCurrentState = true
        emitted.append((given.count, effect))
    }

    /// Adds an effect that is harmless even if the decision is never committed, such as a query. It is performed before the records are
    /// proposed, so its result must reach the shard later, and not from within the performer's call.
    @inlinable public mutating func emitImmediately(_ effect: Effect) { emittedImmediately.append(effect) }

    /// The answers and the effects in the order in which they were added, for the queue that waits for the commit.
    @inlinable
    func interleaveEffects(_ perform: @escaping (Effect) -> Void) -> [DeferredResponse] {
        var all = given
        for (position, effect) in emitted.reversed() {
            all.insert(DeferredResponse { error in if error == nil { perform(effect) } }, at: position)
        }
        return all
    }
}

/// A response that waits until the state that it is based on is committed. Called exactly once.
public struct DeferredResponse {
    @usableFromInline let give: (CoordinatorError?) -> Void

    @inlinable
    init(_ give: @escaping (CoordinatorError?) -> Void) { self.give = give }

    /// - Parameter error: why the decision did not, or may not have, taken effect; nil if it is committed.
    @inlinable public func callAsFunction(_ error: CoordinatorError? = nil) { give(error) }
}

/// Hosts a ``CoordinatorLogic``: one coordinator shard as the state machine of its Raft group. Confined to the core that owns the group.
///
/// The type is inlinable because its logic is in another module. Without specialization, each request would look up the logic's types at
/// run time. The code that hosts a shard wraps it in a non-generic state machine.
public final class CoordinatorShard<Logic: CoordinatorLogic>: StateMachine {
    public typealias Record = Logic.Image.Record
    public typealias ShardDecision = Decision<Record, Logic.Effect>

    public let group: RaftGroupID
    public let logic: Logic
    /// Set once, right after the replica is added to its core. The replica owns this shard.
    public unowned var replica: Replica!
    /// The committed image. The logic's `image` is the pending one.
    @inlinable public var image: Logic.Image { committed }
    @usableFromInline var committed: Logic.Image
    @usableFromInline let environment: any NodeEnvironment
    @usableFromInline let cluster: any ClusterContext
    @usableFromInline let performer: any EffectPerformer<Logic>
    @usableFromInline let checkpoints: ShardCheckpoints
    @usableFromInline var leadership: Leadership?
    /// The index of the last entry applied to ``image``.
    @usableFromInline var replayed = LogIndex.zero
    /// The size of the last entry, so that the next entry's buffer rarely has to grow.
    @usableFromInline var writerCapacity = 256
    @usableFromInline var isStopping = false
    /// Flagged when the shard's next deadline changes. Set by the caller of ``timePassed(at:)``.
    public var deadlines = DeadlineChanges()
    /// Responses of large decisions that are ready to be sent.
    @usableFromInline var pacedResponses = PacedResponses() { didSet { deadlines.haveChanged = true } }
    /// Caches the logic's deadline, which is read every turn but changes only with a decision or a role change.
    @usableFromInline var deadline: Instant? { didSet { if deadline != oldValue { deadlines.haveChanged = true } } }

    @usableFromInline
    struct Leadership {
        @usableFromInline let term: Term
        @usableFromInline var lastProposed: LogIndex
        /// Entries that are proposed and not yet committed, oldest first.
        @usableFromInline var proposed = Deque<(index: LogIndex, records: [Record])>()
        /// Responses and the entry that each waits for, in log order.
        @usableFromInline var waiting = Deque<(index: LogIndex, answer: DeferredResponse, isPaced: Bool)>()

        @inlinable
        init(term: Term, lastProposed: LogIndex) {
            self.term = term
            self.lastProposed = lastProposed
        }
    }

    /// - Parameter image: the image from the newest checkpoint. Entries committed since then are replayed.
    @inlinable
    public init(
        group: RaftGroupID, logic: Logic, image: Logic.Image = Logic.Image(), cluster: any ClusterContext,
        performer: any EffectPerformer<Logic>, environment: any NodeEnvironment
    ) {
        self.group = group
        self.logic = logic
        committed = image
        self.cluster = cluster
        self.performer = performer
        self.environment = environment
        checkpoints = ShardCheckpoints(directory: Self.directory(of: group), magic: Self.magic)
    }

    @inlinable public var isLeading: Bool { leadership != nil }

    /// Called on shutdown. Fails all parked requests and rejects new ones. Decisions that are already proposed respond once they commit.
    @inlinable
    public func stop() {
        isStopping = true
        logic.resign(.stopping)
        deadline = nil
    }

    /// Whether the shard has stopped, and all that it decided is in ``image``.
    @inlinable public var hasStopped: Bool { isStopping && proposedCount == 0 }

    /// The number of proposed decisions that are not yet committed.
    @inlinable public var proposedCount: Int { leadership?.proposed.count ?? 0 }

    // MARK: - Deciding

    /// Runs an operation on the logic.
    /// - Parameters:
    ///   - bytes: an estimate of what the operation will log, to check the log's limits beforehand.
    ///   - onFullDisk: the operation may use most of the disk's reserve. For operations that are small or free space.
    ///   - reply: receives a rejection before the operation runs. After that, the operation itself must respond.
    @inlinable
    public func perform<Value>(
        bytes: Int = 0, onFullDisk: Bool, reply: Reply<Value>, _ operation: (Logic, inout ShardDecision) -> Void
    ) {
        if let refusal = refusal(of: bytes, onFullDisk: onFullDisk) { return reply(.failure(refusal)) }
        decide(operation)
    }

    /// Lets the logic decide on an operation that has no response. It is dropped if this node does not lead, or if the log is full.
    @inlinable
    public func submit(_ operation: (Logic, inout ShardDecision) -> Void) {
        if refusal(of: 0, onFullDisk: true) == nil { decide(operation) }
    }

    @inlinable @inline(never)
    func refusal(of bytes: Int, onFullDisk: Bool) -> CoordinatorError? {
        guard !isStopping else { return .stopping }
        guard leadership != nil else { return .notCoordinator(leader: replica.leader?.node) }
        do throws(ProposalRefused) {
            try replica.canPropose(bytes: bytes, onFullDisk: onFullDisk)
            return nil
        } catch {
            return CoordinatorError(error)
        }
    }

    @inlinable @inline(never)
    func decide(_ operation: (Logic, inout ShardDecision) -> Void) {
        invariant(leadership != nil && !isStopping, "only a leader that is not stopping may decide")
        let clock = environment.clock
        let before = deadline
        var decision = ShardDecision(now: clock.now, wallTime: clock.wallTime, featureLevel: featureLevel)
        operation(logic, &decision)
        carryOut(decision)
        deadline = logic.nextDeadline
        // The deadline moved earlier, and nothing else may wake the core in time.
        if let next = deadline, before.map({ next < $0 }) ?? true { replica.wakeCore() }
    }

    // MARK: - Proposing, and holding the responses

    /// Proposes the decision's records, and holds its responses and effects until all that they depend on is committed.
    @inlinable @inline(never)
    func carryOut(_ decision: ShardDecision) {
        for effect in decision.immediateEffects { performer.perform(effect, of: self) }
        if !decision.records.isEmpty {
            do throws(ProposalRefused) {
                try propose(decision)
            } catch {
                return rollBack(decision, CoordinatorError(error))
            }
        }
        let responses = decision.emitted.isEmpty ? decision.answers : responsesAndEffects(of: decision)
        guard !responses.isEmpty else { return }
        guard decision.confirmsLeadership else { return hold(responses, until: lastProposed) }
        replica.confirmLeadership { [weak self, lastProposed, term = leadership?.term] confirmed in
            guard confirmed, let self, let leadership, leadership.term == term else {
                return responses.forEach { $0(.outcomeUnknown) }
            }
            hold(responses, until: lastProposed)
        }
    }

    @inlinable
    func responsesAndEffects(of decision: ShardDecision) -> [DeferredResponse] {
        decision.interleaveEffects { [weak self] effect in
            if let self { performer.perform(effect, of: self) }
        }
    }

    /// The feature level of a decision made now.
    @inlinable var featureLevel: FeatureLevel { replica.featureLevel }

    /// The newest entry that a decision made now depends on.
    @inlinable var lastProposed: LogIndex { leadership?.lastProposed ?? .zero }

    @inlinable
    func propose(_ decision: ShardDecision) throws(ProposalRefused) {
        var writer = EntryWriter(capacity: writerCapacity, featureLevel: decision.featureLevel)
        CoordinatorEntry.write(decision.records, into: &writer)
        writerCapacity = min(max(256, writer.buffer.readableBytes), 4096)
        // `refusal` checked the limits before the decision. The pending image has changed since, so the entry is proposed even if it
        // exceeds them: `isAdmitted` skips Raft's limit on uncommitted bytes.
        let index = try replica.propose(writer.buffer, onFullDisk: true, isAdmitted: true)
        leadership?.proposed.append((index, decision.records))
        leadership?.lastProposed = index
    }

    /// Sends the responses once the entry at `index` is applied, which may be now.
    @inlinable
    func hold(_ responses: [DeferredResponse], until index: LogIndex) {
        guard index > replayed else { return send(responses) }
        guard var place = leadership?.waiting.endIndex else { return responses.forEach { $0(.outcomeUnknown) } }
        // Keep the queue sorted. Only responses that waited for a leadership confirmation can arrive out of order.
        while place > 0, let before = leadership?.waiting[place - 1], before.index > index { place -= 1 }
        let isPaced = responses.count > PacedResponses.togetherMax
        leadership?.waiting.insert(contentsOf: responses.map { (index, $0, isPaced) }, at: place)
    }

    @inlinable
    func send(_ responses: [DeferredResponse]) {
        if responses.count <= PacedResponses.togetherMax { responses.forEach { $0() } } else { sendPaced(responses) }
    }

    /// Leaves the responses to ``timePassed(at:)``, which sends them in slices.
    @inlinable
    func sendPaced(_ responses: [DeferredResponse]) {
        guard !responses.isEmpty else { return }
        pacedResponses.add(responses)
        replica.wakeCore()
    }

    /// Rolls back a decision that could not be proposed. Rebuilds the pending image and drops all leader-only state.
    @inlinable
    func rollBack(_ decision: ShardDecision, _ error: CoordinatorError) {
        var pending = image
        for entry in leadership?.proposed ?? [] { for record in entry.records { pending.replay(record) } }
        logic.resign(error)
        logic.lead(pending, at: decision.now, in: cluster)
        for answer in decision.answers { answer(error) }
        environment.log(.warning, "coordinator shard \(group): a state change was rolled back: \(error)")
    }

    // MARK: - Time

    /// The latest time at which ``timePassed(at:)`` must be called; nil if there is no deadline. Read every turn.
    @inlinable public var nextDeadline: Instant? { leadership == nil || isStopping ? nil : deadline }

    /// How long a due deadline is postponed while the log rejects proposals.
    @inlinable static var refusedRetry: Duration { .milliseconds(100) }

    /// Whether ``timePassed(at:)`` would make a decision.
    @inlinable
    public func hasDueWork(at now: Instant) -> Bool {
        guard let due = nextDeadline, due <= now else { return false }
        return refusal(of: 0, onFullDisk: true) == nil
    }

    /// - Returns: when to call this again; nil if there is no deadline.
    @inlinable
    public func timePassed(at now: Instant) -> Instant? {
        if pacedResponses.due != nil { for answer in pacedResponses.take(at: now) { answer() } }
        let next = decideDueWork(at: now)
        guard let slice = pacedResponses.due else { return next }
        return next.map { min(slice, $0) } ?? slice
    }

    @inlinable
    func decideDueWork(at now: Instant) -> Instant? {
        guard let due = nextDeadline, due <= now else { return nextDeadline }
        guard refusal(of: 0, onFullDisk: true) == nil else { return now + Self.refusedRetry }
        var decision = ShardDecision(now: now, wallTime: environment.clock.wallTime, featureLevel: featureLevel)
        decision.expiryTime = environment.clock.expiryTime
        decision.corrections = environment.clock.corrections
        logic.timePassed(topics: cluster, &decision)
        carryOut(decision)
        deadline = logic.nextDeadline
        // Remaining work continues in the next turn, so that other work on the core is not starved.
        return nextDeadline.map { max($0, now) }
    }

    // MARK: - Applying committed entries

    @inlinable
    public func replay(_ entries: [LogEntry], at now: Instant) -> Int {
        let applied = entries.prefix { apply($0) }
        if let last = applied.last {
            replayed = last.index
            releaseResponses(through: last)
        }
        return applied.count
    }

    /// - Returns: false if the entry cannot be decoded. The image is unchanged then.
    @inlinable
    func apply(_ entry: LogEntry) -> Bool {
        var records = takeProposedRecords(of: entry) ?? []
        if records.isEmpty, entry.kind == .normal {
            do throws(EntryCodingError) {
                let level = try CoordinatorEntry.read(entry.payload, as: Record.self) { records.append($0) }
                if level > committed.featureLevel { committed.featureLevel = level }
            } catch {
                replica.halt(at: entry.index, because: "\(error)")
                return false
            }
        }
        for record in records { committed.replay(record) }
        if entry.kind == .normal { checkpoints.noteApplied(entry.payload) }
        return true
    }

    /// Removes and returns the records of an entry that this node proposed in the current term; nil for any other entry. The leader
    /// thus does not decode its own entries.
    @inlinable
    func takeProposedRecords(of entry: LogEntry) -> [Record]? {
        guard let first = leadership?.proposed.first, first.index == entry.index, leadership?.term == entry.term else { return nil }
        return leadership?.proposed.popFirst()?.records
    }

    @inlinable
    func releaseResponses(through last: LogEntry) {
        // An entry of another term says nothing about the waiting responses. They fail when the role changes.
        guard leadership?.term == last.term else { return }
        // Pace the responses of large decisions. Those of small decisions are sent at once, so they do not queue behind a large group.
        var paced: [DeferredResponse] = []
        while let first = leadership?.waiting.first, first.index <= last.index {
            leadership?.waiting.removeFirst()
            if first.isPaced { paced.append(first.answer) } else { first.answer() }
        }
        sendPaced(paced)
    }

    // MARK: - Leadership

    /// Fails all that waits from an earlier leadership. A new leader is announced only after it has applied every committed entry, so
    /// the committed image is complete, and becomes the pending image.
    @inlinable
    public func roleChanged(_ role: GroupRole, at now: Instant) {
        let lost = leadership
        leadership = nil
        for (_, answer, _) in lost?.waiting ?? [] { answer(.outcomeUnknown) }
        if lost != nil { environment.freeInBackground(logic.largeTables) { logic.resign(.outcomeUnknown) } }
        deadline = nil
        guard case .leader(let term) = role, !isStopping else { return }
        leadership = Leadership(term: term, lastProposed: replayed)
        logic.lead(image, at: now, in: cluster)
        deadline = logic.nextDeadline
        if deadline != nil { replica.wakeCore() }
    }

    @inlinable
    public func noticeOfUncleanElection() -> ByteBuffer? {
        let level = replica.featureLevel
        let record = Logic.Image.recordOfUncleanElection(at: environment.clock.wallTime)
        return record.map { CoordinatorEntry.payload(of: $0, featureLevel: level) }
    }

    // MARK: - Checkpoints

    @inlinable
    public func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? {
        checkpoints.begin(mark, on: environment.disk, encodeImage: captureImage())
    }

    @inlinable
    public func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome) { checkpoints.finish(outcome) }

    @inlinable public func noteDamagedCheckpoint() { checkpoints.requireImage() }

    /// - Returns: what encodes the committed image as it is now, on any thread.
    @inlinable
    func captureImage() -> @Sendable () -> ByteBuffer {
        { [image, level = replica.featureLevel] in
            var writer = EntryWriter(featureLevel: level)
            image.encode(into: &writer)
            return writer.buffer
        }
    }

    // MARK: - Snapshots

    @inlinable public func snapshot(at mark: SnapshotMark) -> ByteBuffer { captureImage()() }

    @inlinable public func captureSnapshot() -> (@Sendable () -> ByteBuffer)? { captureImage() }

    @inlinable
    public func receiveSnapshot(
        _ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?
    ) -> (any SnapshotIntake)? {
        do throws(EntryCodingError) {
            var reader = EntryReader(head)
            let next = try Logic.Image(from: &reader)
            let checkpoint = ImageCheckpoint(mark: mark, image: head)
            let disk = environment.disk
            let directory = Self.directory(of: group)
            let magic = Self.magic
            // Even a failed installation may replace the files.
            checkpoints.requireImage()
            return ImageIntake(
                mark,
                write: { () throws(DiskError) in try ShardCheckpoints.write(checkpoint, to: disk, directory: directory, magic: magic) },
                adopt: { [unowned self] in
                    checkpoints.requireImage()
                    environment.freeInBackground(committed) { committed = next }
                    replayed = mark.index
                })
        } catch {
            environment.log(.error, "coordinator shard \(group): cannot load a snapshot from another node: \(error)")
            return nil
        }
    }

    /// Reads the shard's newest checkpoint; nil if there is none.
    @inlinable
    public static func readCheckpoint(
        of group: RaftGroupID, from disk: any Disk
    ) throws(ImageCheckpointError) -> (mark: SnapshotMark, image: Logic.Image)? {
        let directory = directory(of: group)
        guard let checkpoint = try ImageCheckpoint.read(from: disk, directory: directory, magic: magic) else { return nil }
        let changes = try ShardCheckpoints.readChanges(after: checkpoint.mark, from: disk, directory: directory)
        do throws(EntryCodingError) {
            var reader = EntryReader(checkpoint.image)
            var image = try Logic.Image(from: &reader)
            for entry in changes.entries {
                let level = try CoordinatorEntry.read(entry, as: Record.self) { image.replay($0) }
                image.featureLevel = max(image.featureLevel, level)
            }
            return (changes.mark, image)
        } catch {
            throw .unreadable(ImageCheckpoint.path(directory), error)
        }
    }

    @inlinable static var magic: UInt64 { 0x4D41_5254_4C45_5443 }  // "MARTLETC"

    /// The directory of a shard's checkpoint.
    @inlinable
    public static func directory(of group: RaftGroupID) -> String { "\(CoordinatorEntry.directory)/\(group)" }

    /// The shard has moved to other nodes. Its checkpoint stays, and a snapshot replaces it if the shard moves back.
    @inlinable
    public func remove(at now: Instant) { roleChanged(.follower(leader: nil), at: now) }
}

import ClusterMetadata
import Coordination
import DequeModule
import Environment
import Gateway
import KafkaProtocol
import Raft
import RecordLog
import Replication
import ShareDelivery
import Storage

/// Hosts the `Dispatcher` of one share group in one partition: reads its records, proposes its changes, and serves the waiting fetches.
/// It lives until the leadership ends or the state is replaced. Confined to the partition's core.
///
/// Every event only schedules ``run()``, which does all work that has become possible.
final class SharePartitionLeader {
    let group: Name
    let id: RaftGroupID
    let epoch: Int64
    let partition: PartitionShares
    let reader: ShareLogReader
    private(set) var settings: ShareDeliverySettings
    private(set) var dispatcher: Dispatcher
    /// Also true while the leader waits for its ``stop()``, after the leadership has ended.
    var isStopped: Bool { hasStopped || tenure.hasEnded }
    /// When a member last fetched; nil if none has.
    private(set) var fetchedAt: Instant?

    private unowned let host: ShareLeaders
    private let tenure: ShareTenure
    private var hasStopped = false
    private lazy var deadLetters = DeadLetterWriter(self, targets: host.deadLetterTargets)
    private lazy var stalls = ShareStallReporter(self, host: host)
    private(set) lazy var backlogWatchers = BacklogWatchers(self)
    private(set) lazy var isolator = MemberIsolator(self, host: host)
    private lazy var startChooser = ShareStartChooser(self)
    private(set) lazy var idleSessions = IdleSessions(self, host: host)
    private var windows = WindowCache()
    private let cutter: BatchCutter
    private var waiters = ShareWaiters()
    private var settingsVersion: UInt64
    private var isScheduled = false
    private var isReading = false
    /// While a read from tiered storage is slow or has failed, the records there are skipped, so that local ones do not wait.
    private var postponed: (below: Int64, until: Instant)?
    /// With order per key: keys are read until this many records are ready, even while the worker that wanted them is busy.
    private var readAhead = 0
    private var isTrimming = false
    private var timer: (id: Timers.ID, at: Instant)?
    private var dataWait: UInt64?
    private(set) lazy var charge = ShareBudget.Charge(for: group, to: host.budget)
    private(set) lazy var deletions = DeletedRecordReporter(self, runtime: host.runtime, problems: host.deadLetterTargets.problems)
    private let confirmations = LeadershipConfirmations()

    private static let changesPerEntry = 10000
    /// How long local records wait for a first delivery from tiered storage, so that a healthy archive keeps a backlog in order.
    private static let archivePatience: Duration = .seconds(2)
    private static let archiveErrorPause: Duration = .seconds(5)
    private static let retryPause: Duration = .milliseconds(50)
    /// A group may have this much state, and queue this many records by key, even beyond its share of the budget.
    private static let little = (bytes: 64 << 10, keyedRecords: 2048)

    init(_ group: Name, _ state: DeliveryState, in partition: PartitionShares, id: RaftGroupID, tenure: ShareTenure, host: ShareLeaders) {
        self.tenure = tenure
        self.group = group
        self.id = id
        epoch = state.epoch
        self.partition = partition
        self.host = host
        reader = ShareLogReader(partition: id, engine: host.engine, runtime: host.runtime)
        cutter = BatchCutter(runtime: host.runtime)
        settingsVersion = host.cluster.metadata.version
        settings = ShareDeliverySettings(of: group, in: host.cluster, limits: host.limits)
        let environment = host.runtime.environment
        dispatcher = Dispatcher(
            state, rules: settings.rules, keyedMax: host.limits.orderedRecordsMax,
            random: environment.random(for: "retry jitter"), at: DeliveryTime(environment.clock.now, environment.clock.wallTime))
    }

    var state: DeliveryState {
        guard let state = partition.table[group] else { violated("a share group's leader must stop when its state is deleted") }
        return state
    }

    /// For log lines and problems.
    var name: String { "share group \(group.text.prefix(bytesMax: 256).debugDescription) in \(partition.topic)-\(partition.index)" }

    private var time: DeliveryTime { DeliveryTime(host.runtime.now, host.runtime.environment.clock.wallTime) }

    func stop() {
        hasStopped = true
        if let timer { host.runtime.cancelTimer(timer.id) }
        if let dataWait { host.engine.cancelWait(dataWait, in: id) }
        charge.end()
        isolator.stop()
        deadLetters.noteSuccess()
        deletions.endProblem()
        stalls.endProblem()
        backlogWatchers.notifyAll()
        idleSessions.wakeAll()
        failWaiters(.notLeader)
        confirmations.failAll()
    }

    // MARK: - Events

    func schedule() {
        guard !isScheduled else { return }
        isScheduled = true
        host.runtime.inbox.post { [group, id] in $0.shareLeaders[group, id]?.run() }
    }

    func add(_ claim: ShareClaim, position: Int, isConfirmed: Bool) {
        fetchedAt = host.runtime.now
        waiters.add(ShareWaiters.Entry(claim: claim, position: position, since: isConfirmed ? .zero : partition.lastEntry))
        schedule()
    }

    /// - Parameter done: gets nil once the acknowledgements are committed.
    func acknowledge(_ acknowledgements: [RecordAcknowledgement], by holder: LockHolder, done: @escaping (ShareFailure?) -> Void) {
        guard acknowledgements.allSatisfy({ $0.offsets.upperBound <= partition.offsets.upperBound }) else {
            return done(ShareFailure(.invalidRequest, "An acknowledged offset is past the end of the partition"))
        }
        refreshSettings()
        do throws(AcknowledgementError) {
            execute(try dispatcher.plan(acknowledgements, by: holder, state, at: time), done: done)
        } catch {
            let message =
                switch error {
                case .notAcquired(let offset):
                    "The member does not hold offset \(offset): its lock has expired, or the partition's leader has changed"
                case .renewalDisabled: "The group does not allow renewals: see \(ShareDeliveryConfigs.renewEnable.name)"
                }
            done(ShareFailure(.invalidRecordState, message))
        }
    }

    /// - Parameter done: gets nil if the plan has taken effect, and this node has proved that it leads.
    func execute(_ plan: Dispatcher.Plan, done: @escaping (ShareFailure?) -> Void) {
        let respond = { (isDone: Bool) in done(isDone ? nil : .notLeader) }
        if !plan.changes.isEmpty, let error = propose(.change(plan.changes), done: respond) {
            return done(ShareFailure(ErrorCode(error, to: .shareAcknowledge)))
        }
        dispatcher.confirm(plan, state, at: time)
        if plan.changes.isEmpty { confirmations.request(from: partition, since: partition.lastEntry, respond) }
        if !waiters.isEmpty || !isolator.isIdle { schedule() }
    }

    /// For a fetch that has not added its claim yet.
    func prepareToDeliver() {
        refreshSettings()
        if !state.hasStarted { startChooser.choose() }
    }

    func release(session: UInt64) {
        refreshSettings()
        dispatcher.release(session: session, at: time)
        isolator.release(session: session)
        if !dispatcher.unproposed.isEmpty { schedule() }
    }

    func endReservation(of offset: Int64) {
        dispatcher.endReservation(of: offset, state, at: time)
        schedule()
    }

    /// Call it when a member's pause ends. It serves the fetches at once, because the next pause may begin in this turn.
    func resume() { if !isStopped, waiters.queue.contains(where: \.isOpen) { run() } }

    /// A client sends a node no acknowledgements while its fetch waits there.
    func interruptFetches(of member: Name) {
        for waiter in waiters.open(of: member) { host.report(.interrupted, to: waiter.claim, at: waiter.position) }
    }

    func retrySoon() { wake(at: host.runtime.now + Self.retryPause) }

    /// - Parameter done: gets whether the action has taken effect, and this leader is still running.
    /// - Returns: why the log has rejected the action. `done` is not called then.
    func propose(_ action: DeliveryCommand.Action, done: @escaping (Bool) -> Void = { _ in }) -> StorageError? {
        do throws(StorageError) {
            try partition.propose(DeliveryCommand(group: group, epoch: epoch, action: action)) { [weak self] isCommitted in
                guard isCommitted, let self, !isStopped else { return done(false) }
                deletions.committed(action)
                dispatcher.committed(action, state, at: time)
                schedule()
                done(true)
            }
            return nil
        } catch {
            return error
        }
    }

    // MARK: - Work

    private func run() {
        isScheduled = false
        if let until = postponed?.until, until <= host.runtime.now { postponed = nil }
        refreshSettings()
        isolator.advance()
        dispatcher.advance(logStart: max(partition.offsets.lowerBound, state.floor), at: time)
        while waiters.queue.first?.isOpen == false { waiters.queue.removeFirst() }
        if !waiters.isEmpty || readAhead > 0 { if state.hasStarted { serveWaiters() } else { startChooser.choose() } }
        if !mayFindMore, !isScheduled {
            // An isolation usually takes one round trip, so even a fetch that does not wait gets its record.
            let told = waiters.takeNewcomers { [isolator] in isolator.phase(of: $0.member) != nil }
            for waiter in told { idleSessions.offer(waiter.claim, position: waiter.position) }
            for waiter in told { host.report(.waiting, to: waiter.claim, at: waiter.position) }
        }
        proposeOwnChanges()
        backlogWatchers.check()
        idleSessions.check()
        if state.archivingCount > 0 { deadLetters.advance() }

        let now = host.runtime.now
        let keepsBlocked = settings.rules.ordersByKey
        let start = state.startOffset
        windows.evict(at: now) {
            keepsBlocked ? $0.upperBound <= start : dispatcher.firstReady(from: $0.lowerBound) ?? .max >= $0.upperBound
        }
        if !charge.allowsGrowth { windows.shrink(to: 0) }
        if windows.inOrder.isEmpty { cutter.forget() }
        charge.set(2048 + group.text.utf8.count + state.byteCount + dispatcher.byteCount + windows.byteCount + cutter.byteCount)
        if let next = Instant.earliest(dispatcher.nextDeadline, windows.nextEviction) { wake(at: next) }
        if let next = Instant.earliest(deadLetters.nextAttempt, postponed?.until) { wake(at: next) }
        if let next = isolator.nextCall { wake(at: next) }
    }

    private var mayFindMore: Bool { isReading || startChooser.isChoosing || dispatcher.isMovingBacklogs }

    private func wake(at deadline: Instant) {
        guard deadline < timer?.at ?? .distantFuture else { return }
        if let timer { host.runtime.cancelTimer(timer.id) }
        let id = host.runtime.setTimer(at: deadline) { [weak self] in
            self?.timer = nil
            self?.schedule()
        }
        timer = (id, deadline)
    }

    private func refreshSettings() {
        let version = host.cluster.metadata.version
        guard version != settingsVersion else { return }
        let new = ShareDeliverySettings(of: group, in: host.cluster, limits: host.limits)
        if new.committedOnly != settings.committedOnly { windows.shrink(to: 0) }
        if new != settings { schedule() }
        settings = new
        settingsVersion = version
        dispatcher.configure(new.rules, state, at: time)
    }

    private func proposeOwnChanges() {
        while !dispatcher.unproposed.isEmpty {
            let changes = Array(dispatcher.unproposed.prefix(Self.changesPerEntry))
            guard propose(.change(changes)) == nil else { return retrySoon() }
            dispatcher.unproposed.removeFirst(changes.count)
        }
        while let moves = dispatcher.unproposedMoves {
            guard propose(.moveBacklogs(moves)) == nil else { return retrySoon() }
            dispatcher.proposedMoves()
        }
        guard !isTrimming, state.hasStarted,
            let trim = state.neededTrim(
                logStart: partition.offsets.lowerBound, failedRangesMax: host.limits.failedRangesMax)
        else { return }
        deletions.proposed(trim)
        isTrimming = propose(trim) { [weak self] _ in self?.isTrimming = false } == nil
    }

    // MARK: - Serving fetches

    private func serveWaiters() {
        let readable = partition.readableEnd(committedOnly: settings.committedOnly)
        let end = hasRoom() ? readable : min(readable, state.end)
        if !isolator.isIdle { waiters.moveToFront { [isolator] in isolator.offer(to: $0.member) } }
        if let next = nextRead(below: end) { read(from: next.offset, withKeys: next.withKeys) }
        var passedOver: [ShareWaiters.Entry] = []
        while let waiter = waiters.queue.first {
            let taken = waiter.isOpen && !isolator.isPaused(waiter.member) ? acquire(for: waiter, below: end) : nil
            if taken == nil, waiter.claim.allowance?.hasAcquired == false {
                // If a fetch that may acquire and has no records yet gets nothing, neither do those after it.
                if mayAcquire(waiter) { break }
                passedOver.append(waiter)
            }
            waiters.queue.removeFirst()
            if let taken { grant(taken, to: waiter) }
        }
        waiters.queue.insert(contentsOf: passedOver, at: 0)
        if nextRead(below: end) != nil { return schedule() }
        if !mayFindMore { readAhead = 0 }
        guard !waiters.isEmpty else { return }
        if let dataWait { host.engine.cancelWait(dataWait, in: id) }
        let inbox = host.runtime.inbox
        dataWait = host.engine.wait(forDataAt: readable, in: id, mayFollow: false, committedOnly: settings.committedOnly) { [group, id] in
            inbox.post { $0.shareLeaders[group, id]?.run() }
        }
    }

    private func mayAcquire(_ waiter: ShareWaiters.Entry) -> Bool {
        dispatcher.freeLocks(for: waiter.claim.holder) > 0 && !isolator.isPaused(waiter.member)
    }

    private func acquire(for waiter: ShareWaiters.Entry, below end: Int64) -> Acquisition? {
        let taken = waiter.claim.acquire(isIsolated: isolator.phase(of: waiter.member) == .offered) { allowance in
            dispatcher.acquire(from: windows.inOrder, below: end, for: waiter.claim.holder, within: &allowance, state, at: time)
        }
        isolator.note(taken, by: waiter.claim.holder, mayFindMore: mayFindMore)
        return taken.ranges.isEmpty ? nil : taken
    }

    /// A deposed leader must not deliver records that its successor has seen acknowledged.
    private func grant(_ taken: Acquisition, to waiter: ShareWaiters.Entry) {
        windows.noteUse(of: taken, at: host.runtime.now)
        if waiters.newcomers.first?.claim === waiter.claim { waiters.newcomers.removeFirst() }
        confirmations.request(from: partition, since: waiter.since) { [unowned host, cutter] isLeading in
            guard isLeading else { return host.report(.granted(nil), to: waiter.claim, at: waiter.position) }
            cutter.cut(taken) { host.report(.granted($0), to: waiter.claim, at: waiter.position) }
        }
    }

    func failWaiters(_ failure: ShareFailure) {
        let failed = waiters
        waiters = ShareWaiters()
        readAhead = 0
        for waiter in failed.queue { host.report(.failed(failure), to: waiter.claim, at: waiter.position) }
        for waiter in failed.newcomers { host.report(.waiting, to: waiter.claim, at: waiter.position) }
    }

    /// Whether the state may grow. Reports the limit if not.
    func hasRoom() -> Bool {
        let isAtLimit = state.rangeCount >= host.limits.unfinishedRangesMax
        guard isAtLimit || state.byteCount > Self.little.bytes && !charge.allowsGrowth else { return true }
        stalls.note(isAtLimit ? "limits.shares.unfinished-ranges-max" : ShareBudget.setting)
        return false
    }

    private func nextRead(below end: Int64) -> (offset: Int64, withKeys: Bool)? {
        let first = waiters.queue.first { mayAcquire($0) }
        if settings.rules.ordersByKey || state.hasStoredBacklogs, let allowance = first?.claim.allowance { readAhead = allowance.records }
        guard !isReading else { return nil }
        let readyEnd = first == nil ? 0 : min(end, dispatcher.deliverableEnd)
        if let offset = dispatcher.firstReady(from: postponed?.below ?? 0), offset < readyEnd, !windows.has(offset) {
            return (offset, false)
        }
        guard readAhead > 0 else { return nil }
        let isAtLimit = dispatcher.keyedCount >= host.limits.orderedRecordsMax
        var mayGrow = !isAtLimit && (dispatcher.keyedCount <= Self.little.keyedRecords || charge.allowsGrowth)
        if !settings.rules.ordersByKey { mayGrow = state.rangeCount == 0 || hasRoom() }
        let start = max(postponed?.below ?? 0, partition.offsets.lowerBound)
        let read = KeyRead.next(for: dispatcher, in: min(start, end)..<end, wanted: readAhead, mayGrow: mayGrow)
        if case .at(let offset) = read { return (offset, true) }
        if read == .stalled { stalls.note(isAtLimit ? "limits.shares.ordered-records-max" : ShareBudget.setting) }
        return nil
    }

    private func read(from offset: Int64, withKeys: Bool) {
        isReading = true
        let isLoneRetry = !withKeys && dispatcher.firstReady(from: offset + 16) ?? .max > offset + 4096
        let committedOnly = settings.committedOnly
        let isSmall = isLoneRetry || host.budget.isTight
        // New keys must be read in order, so their reads are never skipped.
        let mayPostpone = offset != dispatcher.firstUnkeyed && offset < partition.localStart
        var hasReturned = false
        var isInBackground = false
        var patience: Timers.ID?
        if mayPostpone {
            patience = host.runtime.setTimer(at: host.runtime.now + (offset < state.end ? .zero : Self.archivePatience)) { [weak self] in
                guard let self, !isStopped else { return }
                isInBackground = true
                isReading = false
                postponed = (partition.localStart, .distantFuture)
                schedule()
            }
        }
        defer { hasReturned = true }
        reader.readWindow(from: offset, isSmall: isSmall, committedOnly: committedOnly, withKeys: withKeys) { [weak self] result in
            guard let self, !isStopped else { return }
            if let patience { host.runtime.cancelTimer(patience) }
            if isInBackground { postponed = nil } else { isReading = false }
            switch result {
            case .success(let (window, keys)) where committedOnly == settings.committedOnly:
                windows.insert(window, at: host.runtime.now)
                if withKeys { dispatcher.learnKeys(keys, in: window.offsets, state, at: time) }
            case .success, .failure(.offsetOutOfRange): break
            case .failure(let error):
                if mayPostpone { postponed = (partition.localStart, host.runtime.now + Self.archiveErrorPause) }
                failWaiters(ShareFailure(ErrorCode(error, to: .shareFetch)))
            }
            if hasReturned { schedule() }
        }
    }

    // MARK: - Reports

    /// An idle group has no other event when its log's start moves.
    func noticeDeletedRecords() { if hasDeletedRecords { schedule() } }

    var hasDeletedRecords: Bool { state.hasStarted && max(state.startOffset, state.floor) < partition.offsets.lowerBound }

    /// The result lacks the oldest timestamp, which `oldest` looks up.
    func describe(from offset: Int64, rangesMax: Int, maySearch: Bool) -> (result: ShareStateResult, oldest: RecordTimeLookup) {
        noticeDeletedRecords()
        var result = dispatcher.describe(state, log: partition.offsets, from: offset, rangesMax: rangesMax, at: time)
        result.leaderEpoch = partition.leaderEpoch
        result.deadLetterError = deadLetters.trouble
        return (result, result.lag > 0 ? partition.time(at: result.startOffset, maySearch: maySearch) : .known(nil))
    }
}

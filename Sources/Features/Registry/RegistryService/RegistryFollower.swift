import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import PeerCalls
import SchemaRegistry
import Synchronization

/// Keeps the node's copy of the registry, by reading the topic from its leader. The node needs no replica. Confined to the home core.
final class RegistryFollower {
    enum Outcome {
        /// The copy has everything that was committed before the call, as this leader has confirmed.
        case current(group: RaftGroupID, epoch: Int32)
        /// The controller has confirmed that the topic does not exist.
        case noTopic
        case unavailable
    }

    /// A worker thread changes the image in place. Changing a copy would copy most of its trees for each piece of a large topic.
    private final class Draft: Sendable {
        let image = Mutex(RegistryImage())
    }

    /// What has been read of one history of the topic.
    private struct Progress {
        var group: RaftGroupID?
        let draft = Draft()
        var offset: Int64 = 0
        var source: SeenEpoch?

        /// Not while a worker thread has the draft.
        var image: RegistryImage { draft.image.withLock { $0 } }
    }

    /// The replay of a piece that is not the last. Meanwhile the next piece is read and decoded.
    private enum Replay {
        case idle
        case running(next: (() -> Void)?)
    }

    private struct Waiter {
        var number: Int
        var timer: Timers.ID
        var done: (Outcome) -> Void
    }

    static let retryPause: Duration = .milliseconds(25)
    /// A request or its response may be lost with a connection.
    private static let fetchTimeout: Duration = .seconds(1)
    /// A node that has not read for this long may have missed tombstones, which compaction removes after a day.
    private static let absenceMillisecondsMax: Int64 = 3_600_000

    private let context: CoreContext
    private let log: RegistryLog
    private let gate: RegistryGate
    private var progress = Progress()
    private var replay = Replay.idle
    private var waiters: [Waiter] = []
    private var lastWaiter = 0
    private var isReading = false
    private var wantsRead = false
    /// Reads that have failed in a row.
    private var failures = 0
    /// Those of them that have timed out in a row.
    private var timeouts = 0
    /// Since when reads have failed, and why.
    private(set) var trouble: (since: Instant, cause: String)?

    init(_ context: CoreContext, gate: RegistryGate) {
        self.context = context
        self.gate = gate
        log = RegistryLog(context)
    }

    private var runtime: CoreRuntime { context.gateway.runtime }

    /// The epoch of the leader from which the node has last read.
    var epoch: Int32? { progress.source?.epoch }

    /// All callers that wait at the same time share one round trip.
    func catchUp(until deadline: Instant, done: @escaping (Outcome) -> Void) {
        lastWaiter += 1
        let timer = runtime.setTimer(at: deadline) { [weak self, number = lastWaiter] in
            guard let self, let place = waiters.firstIndex(where: { $0.number == number }) else { return }
            waiters.remove(at: place).done(.unavailable)
        }
        waiters.append(Waiter(number: lastWaiter, timer: timer, done: done))
        readNext()
    }

    /// Reads new records without a quorum's confirmation, which would wake an idle Raft group.
    func refresh() {
        wantsRead = true
        readNext()
    }

    private func readNext() {
        guard !isReading, wantsRead || !waiters.isEmpty else { return }
        isReading = true
        wantsRead = false
        let partition = log.partition
        if progress.group != partition?.group {
            progress = Progress(group: partition?.group)
            gate.publish(progress.image)
        }
        guard let partition else { return confirmAbsence() }
        // After a restart without a majority, a read-only replica still has the schemas that consumers need.
        let leader = log.leader
        let standIn = epoch ?? -1 < 0 ? partition.replicas[failures % partition.replicas.count] : nil
        guard let node = leader ?? standIn, !context.liveCluster.isLost(node) else { return fail("its topic has no leader") }
        let call = RegistryFetchCall(group: partition.group, offset: progress.offset, confirms: leader != nil && !waiters.isEmpty)
        let served = call.confirms ? lastWaiter : 0
        // A slow link or a read from tiered storage gets more time with each attempt.
        let timeout = Self.fetchTimeout * (leader == nil ? 1 : min(1 + timeouts, 30))
        runtime.ask(for: timeout, { respond in context.peerClient.send(call, to: node) { respond($0 ?? nil) } }) {
            [weak self] (response: RegistryLogPiece??) in
            guard let self else { return }
            timeouts = response == nil ? timeouts + 1 : 0
            guard let piece = response ?? nil else {
                return fail(leader == nil ? "its topic has no leader" : "node \(node) does not serve its topic")
            }
            receive(piece, of: call.group, for: served)
        }
    }

    private func confirmAbsence() {
        trouble = nil
        guard !waiters.isEmpty else { return finish(.noTopic, for: 0) }
        context.gateway.controllerClient.perform { image in
            MetadataDecision([], image.topics[RegistryTopic.name] == nil)
        } done: { [weak self, served = lastWaiter] result in
            guard case .success(let isAbsent) = result else {
                self?.fail("the cluster has no controller")
                return
            }
            if isAbsent { self?.finish(.noTopic, for: served) } else { self?.fail("its topic is being created") }
        }
    }

    private func receive(_ piece: RegistryLogPiece, of group: RaftGroupID, for served: Int) {
        let now = context.environment.clock.wallTime
        if let source = progress.source {
            // Only a confirmed leader proves that the epoch or the end has gone back. Any other node may merely be outdated.
            let goesBack = piece.epoch < source.epoch || piece.end < progress.offset
            if goesBack, served == 0 { return fail("its topic has no leader") }
            let isOtherHistory = goesBack || source.epoch < 0 && piece.epoch >= 0 || source.mayHaveLostRecords(before: piece.epoch)
            if isOtherHistory || now.milliseconds - source.time.milliseconds > Self.absenceMillisecondsMax {
                // The published copy serves look-ups until the new one is complete.
                progress = Progress(group: group)
                isReading = false
                return refresh()
            }
        }
        progress.source = SeenEpoch(piece.epoch, at: now)
        guard piece.next >= piece.end else { return load(piece, of: group, for: served) }
        afterReplay { [weak self] in self?.loadLast(piece, of: group, for: served) }
    }

    /// At most one step waits, because the next read begins only after it.
    private func afterReplay(_ step: @escaping () -> Void) {
        if case .running = replay { replay = .running(next: step) } else { step() }
    }

    private func load(_ piece: RegistryLogPiece, of group: RaftGroupID, for served: Int) {
        runtime.runOnLane { _ in
            Result { try RegistryRecords(encoded: piece.records.map { ($0.key, $0.value) }) }
        } done: { [weak self] result in
            switch result {
            case .failure(let error): self?.fail(toDecode: error)
            case .success(let records):
                self?.afterReplay { [weak self] in
                    self?.beginReplay(of: records)
                    self?.advance(by: piece, of: group, for: served)
                }
            }
        }
    }

    private func beginReplay(of records: RegistryRecords) {
        replay = .running(next: nil)
        runtime.runOnLane { [draft = progress.draft] _ in
            draft.image.withLock { $0.replay(decoded: records) }
        } done: { [weak self] _ in
            guard let self, case .running(let next) = replay else { return }
            replay = .idle
            next?()
        }
    }

    private func loadLast(_ piece: RegistryLogPiece, of group: RaftGroupID, for served: Int) {
        guard !piece.records.isEmpty else { return advance(by: piece, of: group, for: served) }
        runtime.runOnLane { [draft = progress.draft] _ in
            Result { try draft.image.withLock { try $0.replay(encoded: piece.records.map { ($0.key, $0.value) }) } }
        } done: { [weak self] result in
            guard let self else { return }
            switch result {
            case .failure(let error): fail(toDecode: error)
            case .success: advance(by: piece, of: group, for: served)
            }
        }
    }

    private func advance(by piece: RegistryLogPiece, of group: RaftGroupID, for served: Int) {
        progress.offset = piece.next
        guard piece.next >= piece.end else {
            isReading = false
            return refresh()
        }
        gate.publish(progress.image)
        guard piece.epoch >= 0 else { return fail("its topic has no majority") }
        trouble = nil
        failures = 0
        finish(.current(group: group, epoch: piece.epoch), for: served)
    }

    /// - Parameter served: the last waiter that came before the confirmation began.
    private func finish(_ outcome: Outcome, for served: Int) {
        let finished = Array(waiters.prefix { $0.number <= served })
        waiters.removeFirst(finished.count)
        for waiter in finished {
            runtime.cancelTimer(waiter.timer)
            waiter.done(outcome)
        }
        isReading = false
        readNext()
    }

    private func fail(toDecode error: any Error) {
        fail("a record of its topic after offset \(progress.offset) cannot be decoded: \(error)")
    }

    private func fail(_ cause: String) {
        failures += 1
        trouble = (trouble?.since ?? runtime.now, cause)
        // After a start, do not wait for the next poll.
        if progress.source == nil, progress.group != nil, failures < 200 { wantsRead = true }
        _ = runtime.setTimer(at: runtime.now + Self.retryPause) { [weak self] in
            self?.isReading = false
            self?.readNext()
        }
    }
}

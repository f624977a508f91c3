import Coordination
import DequeModule
package import Environment
package import NIOCore
package import Raft
package import Replication

/// The metadata group's state machine. Confined to the core that owns the Raft group.
///
/// While this node leads the group, it is the controller. It decides each operation on the pending image, which includes all proposed
/// commands, and responds when they are committed.
package final class MetadataMachine: StateMachine {
    package static let directory = "metadata"

    /// Set once, right after the replica is added to its core. The replica owns this machine.
    package unowned var replica: Replica!
    package private(set) var image: MetadataImage
    private let cell: MetadataCell
    let environment: any NodeEnvironment
    /// Sends a numbered request to the controller on another node.
    let sendRequest: (NodeID, UInt64, ControllerRequest) -> Void
    /// Operations that wait for the controller on another node.
    var delegation = Delegation()
    var unsettled = UnsettledProposals()
    /// Until then, the controller's own operations wait for the proposal of another node.
    var yieldsUntil = Instant.origin
    private let changed: (MetadataDelta, MetadataImage) -> Void
    private let roleChange: (GroupRole) -> Void
    private var leadership: Leadership?
    /// When to checkpoint a change of users, tokens, ACLs, addresses or the feature level; nil if none is waiting. A node that restarts
    /// without a majority knows only its checkpoint. It uses that to open its replicas, to admit the operator who recovers the cluster, and
    /// to see whether it has moved.
    package private(set) var checkpointDue: Instant?
    private var lastAccessChange = LogIndex.zero

    /// Changes within this time share one checkpoint.
    private static let checkpointDelay: Duration = .milliseconds(500)

    private struct Leadership {
        /// The image with all proposed commands applied.
        var pending: MetadataImage
        var lastProposed: LogIndex
        var waiting = Deque<(index: LogIndex, done: (Result<Void, MetadataError>) -> Void)>()
    }

    /// - Parameters:
    ///   - cell: receives every new image.
    ///   - changed: called with the changes of each batch of entries, after the image is published.
    ///   - roleChange: called when this node becomes or ceases to be the controller.
    ///   - sendRequest: sends a request to another node's ``handle(_:respond:)``. The response goes to ``receive(_:to:)``.
    package init(
        image: MetadataImage, cell: MetadataCell, environment: any NodeEnvironment,
        changed: @escaping (MetadataDelta, MetadataImage) -> Void, roleChange: @escaping (GroupRole) -> Void,
        sendRequest: @escaping (NodeID, UInt64, ControllerRequest) -> Void = { _, _, _ in }
    ) {
        self.image = image
        self.cell = cell
        self.environment = environment
        self.changed = changed
        self.roleChange = roleChange
        self.sendRequest = sendRequest
        cell.publish(image)
    }

    package var isLeading: Bool { leadership != nil }

    // MARK: - Operations

    /// Decides an operation and replicates its commands. Calls `done` once they, and all commands that the decision saw, are committed. If
    /// another node is the controller, the commands are forwarded to it, and `decide` may be called more than once.
    package func perform<Value>(
        _ decide: @escaping (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        guard let image = leadership?.pending else { return delegate(decide, done: done) }
        let decision = decide(image)
        do throws(ProposalRefused) {
            // On a nearly full disk, the remaining reserve is kept for commands that free space.
            if decision.commands.contains(where: \.growsTheCluster) { try replica.canPropose(bytes: 0, onFullDisk: true) }
            // A full log rejects the whole decision or none of it.
            for (position, command) in decision.commands.enumerated() { try propose(command, isAdmitted: position > 0) }
        } catch {
            return done(.failure(.refused(error)))
        }
        let seen = leadership?.lastProposed ?? .zero
        guard decision.commands.isEmpty else { return respond(decision.value, after: seen, done) }
        // Another node may lead by now. The commit of an earlier proposal does not rule that out: its acknowledgements may predate this
        // request.
        let term = replica.term
        replica.confirmLeadership { [unowned self] confirmed in
            guard confirmed, isLeading, replica.term == term else { return done(.failure(.notController(leader: replica.leader?.node))) }
            respond(decision.value, after: seen, done)
        }
    }

    /// Responds once the entry at `index` is applied.
    private func respond<Value>(_ value: Value, after index: LogIndex, _ done: @escaping (Result<Value, MetadataError>) -> Void) {
        guard index > replica.applied else { return done(.success(value)) }
        // Later operations may have been queued while leadership was being confirmed.
        let place = leadership?.waiting.lastIndex { $0.index <= index }.map { $0 + 1 } ?? 0
        leadership?.waiting.insert((index, { result in done(result.map { value }) }), at: place)
    }

    private func propose(_ command: MetadataCommand, isAdmitted: Bool) throws(ProposalRefused) {
        // Deleting a topic must work on a full disk; the other commands are small and few.
        let entry = command.encoded(at: (leadership?.pending ?? image).featureLevel)
        let index = try replica.propose(entry, onFullDisk: true, isAdmitted: isAdmitted)
        leadership?.pending.replay(command)
        leadership?.lastProposed = index
    }

    // MARK: - StateMachine

    package func replay(_ entries: [LogEntry], at now: Instant) -> Int {
        var delta = MetadataDelta()
        let version = image.version
        for entry in entries where entry.kind == .normal {
            do throws(EntryCodingError) {
                let command = try MetadataCommand(decoding: entry.payload)
                delta.note(command, before: image)
                delegation.sees(entry.payload, at: image.version)
                image.replay(command)
                noteAccessChange(command, index: entry.index, at: now)
            } catch {
                environment.crash("metadata entry \(entry.index): \(error)")
                return 0
            }
        }
        for entry in entries { unsettled.noteCommitted(entry.position) }
        if image.version != version { cell.publish(image) }
        if !delta.isEmpty { changed(delta, image) }
        if let last = entries.last { respond(through: last.index) }
        logEarlierRecovery()
        return entries.count
    }

    package func noticeOfUncleanElection() -> ByteBuffer? {
        image.featureLevel >= FeatureLevel.recoveryNotices ? MetadataCommand.noteUncleanElection.encoded(at: image.featureLevel) : nil
    }

    package func bridgeGaps(in entries: [LogEntry], after applied: LogIndex) -> [LogEntry] { image.bridgeGaps(in: entries, after: applied) }

    /// If the proposal fails, the next entry or the next controller repeats it.
    private func logEarlierRecovery() {
        guard let pending = leadership?.pending, UnloggedRecovery.needsNotice(in: pending, term: replica.term) else { return }
        perform({ _ in MetadataDecision([.noteUncleanElection], ()) }, done: { _ in })
    }

    /// Completes the waiting operations by index alone. That is safe: if another leader overwrites this node's entries,
    /// ``roleChanged(_:at:)`` fails the waiting operations in the turn that journals the new entries, before they are applied.
    private func respond(through index: LogIndex) {
        while let first = leadership?.waiting.first, first.index <= index {
            leadership?.waiting.removeFirst()
            first.done(.success(()))
        }
    }

    package func roleChanged(_ role: GroupRole, at now: Instant) {
        let lost = leadership
        leadership = nil
        if case .leader = role { leadership = Leadership(pending: image, lastProposed: replica.applied) }
        for waiting in lost?.waiting ?? [] { waiting.done(.failure(.outcomeUnknown)) }
        logEarlierRecovery()
        roleChange(role)
    }

    package func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? {
        let checkpoint = MetadataCheckpoint(mark: mark, image: image)
        let disk = environment.disk
        return Checkpoint(work: {
            CheckpointOutcome { () throws(DiskError) in try checkpoint.write(to: disk, directory: Self.directory) }
        })
    }

    package func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome) {
        if outcome.isDurable, mark.index >= lastAccessChange { checkpointDue = nil }
    }

    /// Whether the host should begin a checkpoint now. It becomes due again until one has succeeded.
    package func takeDueCheckpoint(at now: Instant) -> Bool {
        guard let due = checkpointDue, due <= now else { return false }
        checkpointDue = now + Self.checkpointDelay
        return true
    }

    private func noteAccessChange(_ command: MetadataCommand, index: LogIndex, at now: Instant) {
        switch command {
        case .setCredential, .setToken, .addRules, .removeRules, .registerNode, .registerSecurity, .raiseFeatureLevel:
            lastAccessChange = index
            if checkpointDue == nil { checkpointDue = now + Self.checkpointDelay }
        default: break
        }
    }

    package func snapshot(at mark: SnapshotMark) -> ByteBuffer { image.encoded }

    package func receiveSnapshot(
        _ mark: SnapshotMark, _ head: ByteBuffer, after previous: (any SnapshotIntake)?
    ) -> (any SnapshotIntake)? {
        do throws(EntryCodingError) {
            let checkpoint = MetadataCheckpoint(mark: mark, image: try MetadataImage(decoding: head))
            let disk = environment.disk
            return ImageIntake(
                mark, write: { () throws(DiskError) in try checkpoint.write(to: disk, directory: Self.directory) },
                adopt: { [unowned self] in adopt(checkpoint.image) })
        } catch {
            environment.log(.error, "cannot load a snapshot of the metadata: \(error)")
            return nil
        }
    }

    /// Replaces the image with a snapshot from another member.
    private func adopt(_ next: MetadataImage) {
        let delta = MetadataDelta(from: image, to: next)
        delegation.jumped()
        unsettled.abandon { _ in true }
        image = next
        // Installing the snapshot has written a checkpoint.
        checkpointDue = nil
        cell.publish(image)
        if !delta.isEmpty { changed(delta, image) }
    }

    package func remove(at now: Instant) { violated("the metadata Raft group must never be removed") }
}

/// The result of deciding an operation: the commands to replicate, if any, and the value for the response.
package struct MetadataDecision<Value> {
    package var commands: [MetadataCommand]
    package var value: Value

    package init(_ commands: [MetadataCommand], _ value: Value) {
        self.commands = commands
        self.value = value
    }
}

extension MetadataDecision: Sendable where Value: Sendable {}

package enum MetadataError: Error, Sendable {
    /// Another node is the controller, or none is known.
    case notController(leader: NodeID?)
    case refused(ProposalRefused)
    /// Leadership was lost before the outcome was known.
    case outcomeUnknown
}

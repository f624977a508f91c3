import Coordination
import DequeModule
public import Environment
public import NIOCore
public import Raft
public import Replication

/// The metadata group's state machine. Confined to the core that owns the group.
///
/// While this node leads it is the controller: operations are decided on the image as it will be once everything proposed is committed, and answered
/// when it is.
public final class MetadataMachine: StateMachine {
    public static let directory = "metadata"

    /// Set once, right after the replica was added to its core; the replica owns this.
    public unowned var replica: Replica!
    public private(set) var image: MetadataImage
    private let cell: MetadataCell
    let environment: any NodeEnvironment
    /// Sends a numbered request to the controller on another node.
    let sendRequest: (NodeID, UInt64, ControllerRequest) -> Void
    /// Operations that another node has to take up.
    var delegation = Delegation()
    private let changed: (MetadataDelta, MetadataImage) -> Void
    private let roleChange: (GroupRole) -> Void
    private let mutant: Mutant?
    private var leadership: Leadership?
    /// When to checkpoint a change of users, tokens or ACLs; nil if none is waiting. A node that restarts without a majority knows only its
    /// checkpoint, and admits the operator who recovers the cluster by it.
    public private(set) var checkpointDue: Instant?
    private var lastAccessChange = LogIndex.zero

    /// Changes within this time share one checkpoint.
    private static let checkpointDelay: Duration = .milliseconds(500)

    private struct Leadership {
        /// The image once all that was proposed is committed.
        var pending: MetadataImage
        var lastProposed: LogIndex
        var waiting = Deque<(index: LogIndex, done: (Result<Void, MetadataError>) -> Void)>()
    }

    /// - Parameters:
    ///   - cell: every new image is published there.
    ///   - changed: told what each run of entries changed, after it was published.
    ///   - roleChange: told when this node became or ceased to be the controller.
    ///   - sendRequest: sends a request to another node's ``handle(_:respond:)``. The response goes to ``receive(_:to:)``.
    package init(
        image: MetadataImage, cell: MetadataCell, environment: any NodeEnvironment, mutant: Mutant? = nil,
        changed: @escaping (MetadataDelta, MetadataImage) -> Void, roleChange: @escaping (GroupRole) -> Void,
        sendRequest: @escaping (NodeID, UInt64, ControllerRequest) -> Void = { _, _, _ in }
    ) {
        self.image = image
        self.cell = cell
        self.environment = environment
        self.mutant = mutant
        self.changed = changed
        self.roleChange = roleChange
        self.sendRequest = sendRequest
        cell.publish(image)
    }

    public var isLeading: Bool { leadership != nil }

    // MARK: - Operations

    /// Decides on an operation, replicates its commands, and answers once they and everything that the decision saw are committed. Where another node
    /// leads, it takes the commands up; `decide` may then be called more than once.
    public func perform<Value>(
        _ decide: @escaping (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        guard let image = leadership?.pending else { return delegate(decide, done: done) }
        let decision = decide(image)
        do throws(ProposalRefused) {
            // What is left of the disk's reserve then is for what makes space.
            if decision.commands.contains(where: \.growsTheCluster) { try replica.canPropose(bytes: 0, onFullDisk: true) }
            for command in decision.commands { try propose(command) }
        } catch {
            return done(.failure(.refused(error)))
        }
        let seen = leadership?.lastProposed ?? .zero
        guard decision.commands.isEmpty, mutant != .controllerUnconfirmed else { return answer(decision.value, after: seen, done) }
        // Another node may lead by now. The commit of an earlier proposal does not rule that out: its acknowledgements may predate this request.
        let term = replica.term
        replica.confirmLeadership { [unowned self] confirmed in
            guard confirmed, isLeading, replica.term == term else { return done(.failure(.notController(leader: replica.leader?.node))) }
            answer(decision.value, after: seen, done)
        }
    }

    /// Answers once the entry at `index` is applied.
    private func answer<Value>(_ value: Value, after index: LogIndex, _ done: @escaping (Result<Value, MetadataError>) -> Void) {
        guard index > replica.applied else { return done(.success(value)) }
        // Later operations may have been queued while leadership was being confirmed.
        let place = leadership?.waiting.lastIndex { $0.index <= index }.map { $0 + 1 } ?? 0
        leadership?.waiting.insert((index, { result in done(result.map { value }) }), at: place)
    }

    private func propose(_ command: MetadataCommand) throws(ProposalRefused) {
        // Deleting a topic must work on a full disk; the other commands are small and few.
        let index = try replica.propose(command.encoded(at: (leadership?.pending ?? image).featureLevel), onFullDisk: true)
        leadership?.pending.replay(command)
        leadership?.lastProposed = index
    }

    // MARK: - StateMachine

    public func replay(_ entries: [LogEntry], at now: Instant) -> Int {
        var delta = MetadataDelta()
        let version = image.version
        for entry in entries where entry.kind == .normal {
            do throws(EntryCodingError) {
                let command = try MetadataCommand(decoding: entry.payload)
                delta.note(command, before: image)
                delegation.sees(entry.payload, at: image.version)
                image.replay(command, mutant: mutant)
                noteAccessChange(command, index: entry.index, at: now)
            } catch {
                environment.crash("metadata entry \(entry.index): \(error)")
                return 0
            }
        }
        if image.version != version { cell.publish(image) }
        if !delta.isEmpty { changed(delta, image) }
        if let last = entries.last { answer(through: last.index) }
        return entries.count
    }

    /// The index alone tells whose entries they are: what another leader puts in the place of ours is applied only after it was journaled here, and the
    /// turn that hands it to the journal tells us that we do not lead (``roleChanged(_:at:)``).
    private func answer(through index: LogIndex) {
        while let first = leadership?.waiting.first, first.index <= index {
            leadership?.waiting.removeFirst()
            first.done(.success(()))
        }
    }

    public func roleChanged(_ role: GroupRole, at now: Instant) {
        let lost = leadership
        leadership = nil
        if case .leader = role { leadership = Leadership(pending: image, lastProposed: replica.applied) }
        for waiting in lost?.waiting ?? [] { waiting.done(.failure(.outcomeUnknown)) }
        roleChange(role)
    }

    public func beginCheckpoint(_ mark: SnapshotMark) -> Checkpoint? {
        let checkpoint = MetadataCheckpoint(mark: mark, image: image)
        let disk = environment.disk
        return Checkpoint(work: {
            CheckpointOutcome { () throws(DiskError) in try checkpoint.write(to: disk, directory: Self.directory) }
        })
    }

    public func finishCheckpoint(_ mark: SnapshotMark, _ outcome: CheckpointOutcome) {
        if outcome.isDurable, mark.index >= lastAccessChange { checkpointDue = nil }
    }

    /// Whether the host should begin a checkpoint now. It becomes due again until one has succeeded.
    public func takeDueCheckpoint(at now: Instant) -> Bool {
        guard let due = checkpointDue, due <= now else { return false }
        checkpointDue = now + Self.checkpointDelay
        return true
    }

    private func noteAccessChange(_ command: MetadataCommand, index: LogIndex, at now: Instant) {
        switch command {
        case .setCredential, .setToken, .addRules, .removeRules, .registerSecurity:
            lastAccessChange = index
            if checkpointDue == nil { checkpointDue = now + Self.checkpointDelay }
        default: break
        }
    }

    public func snapshot(at mark: SnapshotMark) -> ByteBuffer { image.encoded }

    public func receiveSnapshot(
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

    /// The image of another member takes the place of ours.
    private func adopt(_ next: MetadataImage) {
        let delta = MetadataDelta(from: image, to: next)
        delegation.jumped()
        image = next
        // Installing it has written a checkpoint.
        checkpointDue = nil
        cell.publish(image)
        if !delta.isEmpty { changed(delta, image) }
    }

    public func remove(at now: Instant) { violated("the metadata Raft group must never be removed") }
}

/// What an operation came to: commands to be replicated (none: nothing to change), and the value to answer with.
public struct MetadataDecision<Value> {
    public var commands: [MetadataCommand]
    public var value: Value

    public init(_ commands: [MetadataCommand], _ value: Value) {
        self.commands = commands
        self.value = value
    }
}

extension MetadataDecision: Sendable where Value: Sendable {}

public enum MetadataError: Error, Sendable {
    /// Another node is the controller, or none is known.
    case notController(leader: NodeID?)
    case refused(ProposalRefused)
    /// Leadership was lost before the outcome was known.
    case outcomeUnknown
}

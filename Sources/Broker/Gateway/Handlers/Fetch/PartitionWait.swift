import Environment
import Storage

/// A request that waits for records.
protocol PartitionWaiter: AnyObject {
    /// A partition has new records, has finished a download from the archive, or has changed its leader or its start offset.
    /// Further calls may follow until the wait is cancelled.
    func partitionDidChange()
}

/// One wait for records in any of several partitions, which may belong to different cores. Confined to the waiter's core.
///
/// A waiter that has read again and still lacks records starts a new wait.
final class PartitionWait {
    /// The offset in a partition at which the waiter expects its next record.
    struct Position: Sendable {
        var group: RaftGroupID
        var offset: Int64
    }

    /// An entry in a partition's list of waiters.
    private struct Registration: Sendable {
        var group: RaftGroupID
        var id: UInt64
    }

    private enum State {
        case idle
        case active(FetchWaits.Ticket)
        case cancelled
    }

    private weak var waiter: (any PartitionWaiter)?
    private let partitions: PartitionClient
    private let fetchWaits: FetchWaits
    private var state = State.idle
    /// The registrations that the partitions' cores have confirmed so far.
    private var confirmed: [(owner: Int, registrations: [Registration])] = []

    init(for waiter: any PartitionWaiter, partitions: PartitionClient, fetchWaits: FetchWaits) {
        self.waiter = waiter
        self.partitions = partitions
        self.fetchWaits = fetchWaits
    }

    /// Registers with each partition. Call once. The waiter may be called before this returns.
    /// - Parameters:
    ///   - positions: by the core that owns the partition.
    ///   - mayFollow: see `ReadRequest.mayFollow`.
    ///   - committedOnly: see `ReadRequest.committedOnly`.
    func start(at positions: [Int: [Position]], mayFollow: Bool, committedOnly: Bool) {
        let home = partitions.runtime.inbox
        let ticket = fetchWaits.issueTicket(for: self)
        state = .active(ticket)
        for (owner, positions) in positions.sorted(by: { $0.key < $1.key }) {
            partitions.on(owner) { (client, done: @escaping ([Registration]?) -> Void) in
                done(
                    Self.register(positions, mayFollow: mayFollow, committedOnly: committedOnly, with: client.engine) {
                        home.post { $0.fetchWaits.wakeWait(with: ticket, from: owner) }
                    })
            } done: { [self] registrations in
                confirm(registrations, from: owner)
            }
            // A partition of this core may have woken the waiter already.
            guard case .active = state else { return }
        }
    }

    /// Extends a wait that has started to the partitions that a selection omits. The waiter must call ``FetchSessions/cancelWait(of:)``
    /// when it ends.
    func includeIdlePartitions(of selection: FetchSession.Selection, in sessions: FetchSessions) {
        guard case .active(let ticket) = state else { return }
        let home = partitions.runtime.inbox
        sessions.waitForIdlePartitions(of: selection) { home.post { $0.fetchWaits.wakeWait(with: ticket) } }
    }

    /// Handles the notification of a partition on the core `owner`.
    func wakeWaiter(from owner: Int) {
        // A partition removes the registration that it notifies. If that was the core's only one, nothing is left to cancel there.
        confirmed.removeAll { $0.owner == owner && $0.registrations.count == 1 }
        wakeWaiter()
    }

    func wakeWaiter() {
        if case .active = state { waiter?.partitionDidChange() }
    }

    /// Removes the registrations. The waiter is not called again.
    func cancel() {
        if case .active(let ticket) = state { fetchWaits.dropTicket(ticket) }
        state = .cancelled
        for (owner, registrations) in confirmed { unregister(registrations, at: owner) }
        confirmed = []
    }

    /// Runs on the core that owns the partitions.
    /// - Returns: nil, with nothing left registered, if one of the partitions has changed already.
    private static func register(
        _ positions: [Position], mayFollow: Bool, committedOnly: Bool, with engine: any StorageEngine,
        notify: @escaping @Sendable () -> Void
    ) -> [Registration]? {
        var registrations: [Registration] = []
        for position in positions {
            let id = engine.wait(
                forDataAt: position.offset, in: position.group, mayFollow: mayFollow, committedOnly: committedOnly, notify: notify)
            guard let id else {
                for registration in registrations { engine.cancelWait(registration.id, in: registration.group) }
                return nil
            }
            registrations.append(Registration(group: position.group, id: id))
        }
        return registrations
    }

    private func confirm(_ registrations: [Registration]?, from owner: Int) {
        guard let registrations else { return wakeWaiter() }
        guard case .active = state else { return unregister(registrations, at: owner) }
        confirmed.append((owner, registrations))
    }

    private func unregister(_ registrations: [Registration], at owner: Int) {
        partitions.post(to: owner) { owner in
            for registration in registrations { owner.engine.cancelWait(registration.id, in: registration.group) }
        }
    }
}

import Environment
import Gateway
import ShareDelivery
import Storage

/// The share sessions that have stopped asking one partition (``IdleSharePartitions``). Confined to the partition's core.
final class IdleSessions {
    /// A new record wakes them all, so further sessions keep asking.
    private static let countMax = 8
    /// After this time a session, which may have ended, gives way to another.
    private static let stayMin: Duration = .seconds(10)

    private unowned let leader: SharePartitionLeader
    private unowned let host: ShareLeaders
    private var sessions: [(address: IdleSharePartitions.Address, position: Int, since: Instant)] = []
    private var dataWait: UInt64?

    init(_ leader: SharePartitionLeader, host: ShareLeaders) {
        self.leader = leader
        self.host = host
    }

    /// With no unfinished record there is no lock or retry that time could make deliverable.
    private var isFinished: Bool { leader.state.hasStarted && leader.state.startOffset >= leader.partition.offsets.upperBound }

    /// Lets the session of a fetch that has got nothing stop asking, if all records are finished.
    func offer(_ claim: ShareClaim, position: Int) {
        guard let address = claim.session, isFinished, !sessions.contains(where: { $0.address == address }) else { return }
        if dataWait == nil {
            let inbox = host.runtime.inbox
            let end = leader.partition.offsets.upperBound
            dataWait = host.engine.wait(forDataAt: end, in: leader.id, mayFollow: false, committedOnly: false) {
                [group = leader.group, id = leader.id] in
                inbox.post { $0.shareLeaders[group, id]?.idleSessions.wakeAll() }
            }
        }
        guard dataWait != nil else { return }
        // A connection keeps only its newest address.
        sessions.removeAll { $0.address.connection == address.connection && $0.address.number < address.number }
        let now = host.runtime.now
        if sessions.count == Self.countMax {
            guard now >= sessions[0].since + Self.stayMin else { return }
            let oldest = sessions.removeFirst()
            host.report(isIdle: false, to: oldest.address, at: oldest.position)
        }
        sessions.append((address, position, now))
        host.report(isIdle: true, to: address, at: position)
    }

    /// Call it when the delivery state has changed. A redrive makes finished records unfinished.
    func check() { if !sessions.isEmpty, !isFinished { wakeAll() } }

    /// Also call it when the leader stops.
    func wakeAll() {
        if let dataWait = dataWait.take() { host.engine.cancelWait(dataWait, in: leader.id) }
        for (address, position, _) in exchange(&sessions, with: []) { host.report(isIdle: false, to: address, at: position) }
    }
}

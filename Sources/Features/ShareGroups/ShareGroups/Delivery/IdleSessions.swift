import Environment
import Gateway
import ShareDelivery
import Storage

/// The share sessions that have stopped asking one partition (``IdleSharePartitions``). Confined to the partition's core.
final class IdleSessions {
    /// A new record wakes them all. Beyond this number the oldest, which may have ended, has to ask again.
    private static let countMax = 8

    private unowned let leader: SharePartitionLeader
    private unowned let host: ShareLeaders
    private var sessions: [(address: IdleSharePartitions.Address, position: Int)] = []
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
        if sessions.count == Self.countMax {
            let oldest = sessions.removeFirst()
            host.report(isIdle: false, to: oldest.address, at: oldest.position)
        }
        sessions.append((address, position))
        host.report(isIdle: true, to: address, at: position)
    }

    /// Call it when the delivery state has changed. A redrive makes finished records unfinished.
    func check() { if !sessions.isEmpty, !isFinished { wakeAll() } }

    /// Also call it when the leader stops.
    func wakeAll() {
        if let dataWait = dataWait.take() { host.engine.cancelWait(dataWait, in: leader.id) }
        for (address, position) in exchange(&sessions, with: []) { host.report(isIdle: false, to: address, at: position) }
    }
}

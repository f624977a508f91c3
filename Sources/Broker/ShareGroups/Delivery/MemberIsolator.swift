import Environment
import Gateway
import KafkaProtocol
import PeerCalls
import ShareDelivery

/// Hosts the `Isolation`s of one share group in one partition, and pauses their members on all nodes. Confined to the partition's core.
final class MemberIsolator {
    private unowned let leader: SharePartitionLeader
    private unowned let host: ShareLeaders
    private var isolations: [Name: Isolation] = [:]
    private var lastNumber: Int64 = 0

    /// A node that does not respond in this time is passed over, so that its failure does not stop last deliveries.
    private static let responseMax: Duration = .seconds(1)

    init(_ leader: SharePartitionLeader, host: ShareLeaders) {
        self.leader = leader
        self.host = host
    }

    var isIdle: Bool { isolations.isEmpty }
    var nextCall: Instant? { isolations.values.compactMap(\.nextCall).min() }
    var reservedOffsets: [Int64] { isolations.values.compactMap(\.reservedOffset).sorted() }

    func phase(of member: Name) -> Isolation.Phase? { isolations[member]?.phase }

    func isPaused(_ member: Name) -> Bool {
        if let phase = phase(of: member) { return phase != .offered }
        return host.pauses.contains(MemberPauses.Member(member, of: leader.group))
    }

    /// Call it for a member that has a fetch.
    /// - Returns: whether the fetch must be served first.
    func offer(to member: Name) -> Bool {
        if let offset = isolations[member]?.offer() { leader.endReservation(of: offset) }
        return phase(of: member) == .offered
    }

    /// Call it after each attempt to acquire records for a member.
    /// - Parameter mayFindMore: whether records are still being read.
    func note(_ taken: Acquisition, by holder: LockHolder, mayFindMore: Bool) {
        let rules = leader.settings.rules
        if let offset = taken.reserved {
            invariant(isolations[holder.member] == nil, "a partition must reserve at most one record for a member")
            lastNumber += 1
            let isolation = Isolation(of: holder, for: offset, number: lastNumber, lockDuration: rules.lockDuration, at: host.runtime.now)
            isolations[holder.member] = isolation
            callNodes(for: isolation)
        } else if let first = taken.ranges.first, first.deliveryCount >= rules.deliveryCountLimit {
            isolations[holder.member]?.noteDelivery()
        } else if let isolation = isolations[holder.member], !taken.ranges.isEmpty || !mayFindMore {
            end(isolation)
        }
    }

    /// Ends the isolations that are over, and renews the pauses of the others.
    func advance() {
        let now = host.runtime.now
        for isolation in inOrder {
            if isolation.isOver(in: leader.dispatcher, at: now) {
                end(isolation)
            } else if let next = isolation.nextCall, next <= now {
                callNodes(for: isolation)
            }
        }
    }

    func release(session: UInt64) { for isolation in inOrder where isolation.holder.session == session { end(isolation) } }

    func stop() { for isolation in inOrder { end(isolation) } }

    private var inOrder: [Isolation] { isIdle ? [] : isolations.values.sorted { $0.number < $1.number } }

    private func end(_ isolation: Isolation) {
        isolations[isolation.holder.member] = nil
        if let offset = isolation.reservedOffset, !leader.isStopped { leader.endReservation(of: offset) }
        // If the call is lost, the pause expires.
        send(isolation, isOver: true) { _ in }
    }

    private func callNodes(for isolation: Isolation) {
        let member = isolation.holder.member
        isolations[member]?.nextCall = nil
        send(isolation, isOver: false) { [weak self] isBusy in
            guard let self, isolations[member]?.number == isolation.number else { return }
            isolations[member]?.noteResponses(isBusy: isBusy, at: host.runtime.now)
            leader.schedule()
        }
    }

    private func send(_ isolation: Isolation, isOver: Bool, done: @escaping (_ isBusy: Bool) -> Void) {
        let call = PauseMemberCall(
            group: leader.group.text, member: isolation.holder.member.text, partition: leader.id, number: isolation.number, isOver: isOver)
        let nodes = Set(host.liveCluster.living + [host.localNode.id]).sorted()
        let responses = Collector<Bool>(count: nodes.count) { done($0.contains(true)) }
        for (position, node) in nodes.enumerated() {
            host.runtime.ask(for: Self.responseMax) { [peerClient = host.peerClient] in
                peerClient.send(call, to: node, done: $0)
            } done: { (response: Bool??) in
                responses.set(position, response == true)
            }
        }
    }
}

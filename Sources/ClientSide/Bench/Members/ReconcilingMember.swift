import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A group member that uses the consumer protocol (KIP-848) on its own connection. Like Java's client and librdkafka, it sends a heartbeat
/// one interval after it sent the last, and acknowledges an assignment at once. Confined to its event loop.
final class ReconcilingMember: BenchMember {
    private static let pause: TimeAmount = .milliseconds(20)

    /// Strong, because responses still arrive after a failed benchmark has dropped its groups.
    private let group: MemberGroup
    private let pipe: RequestPipe
    private let loop: any EventLoop
    private let version: Int16
    /// The offset of its heartbeats within the interval, from 0 to 1. It applies to the first wait after joining.
    private let phase: Double
    /// nil unless it is in the group or joining. Each join has a new id, which identifies responses to an earlier membership.
    private var id: String?
    private var epoch: Int32 = 0
    /// nil until the coordinator has admitted it.
    private var owned: [Int32]?
    private var hasWaited = false
    private var timer: Scheduled<Void>?

    /// - Throws: if the server does not offer the protocol.
    init(of group: MemberGroup, phase: Double, pipe: RequestPipe, loop: any EventLoop) throws(KafkaClientError) {
        self.group = group
        self.phase = phase
        self.pipe = pipe
        self.loop = loop
        version = try pipe.version(for: ConsumerGroupHeartbeatRequest.self)
    }

    /// - Parameter changed: leave first. A change of subscription alone would move no partition.
    func join(changed: Bool) {
        if changed { return leave { self.join(changed: false) } }
        // The phase tells members apart, and the time tells this member's joins apart.
        id = "bench-\(phase)-\(NIODeadline.now().uptimeNanoseconds)"
        epoch = 0
        hasWaited = false
        send(acknowledging: [])
    }

    /// The server decides when the members of this protocol send heartbeats.
    func heartbeat() {}

    func leave(_ done: @escaping () -> Void) {
        guard let id = id.take() else { return done() }
        timer.take()?.cancel()
        hold(nil)
        let request = ConsumerGroupHeartbeatRequest.with {
            $0.groupId = group.name
            $0.memberId = id
            $0.memberEpoch = -1
        }
        pipe.send(request, version: version, timeout: group.settings.patience) { result in
            switch result {
            case .failure(let error): self.group.failed(error)
            case .success(let response): if !response.errorCode.isNone { self.fail(response) }
            }
            done()
        }
    }

    func close() {
        timer.take()?.cancel()
        id = nil
        pipe.close()
    }

    private func send(acknowledging partitions: [Int32]?) {
        guard let id else { return }
        var request = ConsumerGroupHeartbeatRequest.with {
            $0.groupId = group.name
            $0.memberId = id
            $0.memberEpoch = epoch
        }
        if epoch == 0 {
            request.rebalanceTimeoutMs = group.settings.rebalanceTimeoutMilliseconds
            request.subscribedTopicNames = [group.settings.topic]
        }
        if let partitions, let topic = group.settings.assignedTopic {
            request.topicPartitions =
                partitions.isEmpty
                ? []
                : [
                    .with {
                        $0.topicId = topic.id
                        $0.partitions = partitions
                    }
                ]
        }
        let sent = NIODeadline.now()
        pipe.send(request, version: version, timeout: group.settings.patience) { result in
            guard self.id == id else { return }
            switch result {
            case .failure(let error): self.group.failed(error)
            case .success(let response) where response.errorCode.isNone: self.accept(response, toRequestSent: sent)
            case .success(let response) where response.errorCode.retriable:
                self.send(at: .now() + Self.pause, acknowledging: self.owned ?? [])
            case .success(let response): self.fail(response)
            }
        }
    }

    private func send(at deadline: NIODeadline, acknowledging partitions: [Int32]?) {
        timer = loop.assumeIsolated().scheduleTask(deadline: deadline) { self.send(acknowledging: partitions) }
    }

    private func accept(_ response: ConsumerGroupHeartbeatResponse, toRequestSent sent: NIODeadline) {
        group.meter.record(nanoseconds: (NIODeadline.now() - sent).nanoseconds)
        group.meter.intervalMilliseconds = response.heartbeatIntervalMs
        epoch = response.memberEpoch
        group.note(generation: epoch)
        let assigned = response.assignment?.topicPartitions.flatMap(\.partitions).sorted() ?? owned ?? []
        if assigned != owned {
            // Send first: the group may become stable, and its driver may then make this member leave.
            send(acknowledging: assigned)
            return hold(assigned)
        }
        let share = hasWaited ? 1 : 1 - phase
        hasWaited = true
        send(at: sent + .microseconds(Int64(Double(response.heartbeatIntervalMs) * 1000 * share)), acknowledging: nil)
    }

    private func hold(_ partitions: [Int32]?) {
        let before = owned
        owned = partitions
        group.memberHolds(partitions, insteadOf: before)
    }

    private func fail(_ response: ConsumerGroupHeartbeatResponse) {
        group.failed(.refused(response.errorCode, about: "ConsumerGroupHeartbeat of \(group.name)", detail: response.errorMessage))
    }
}

/// Which partitions of a topic the members of a group hold, as they see it themselves.
struct PartitionOwnership {
    private var held: Set<Int32> = []
    /// For each number of partitions, how many members hold that many.
    private var membersByLoad: [Int: Int] = [:]

    /// nil stands for a member that is not in the group.
    /// - Returns: A partition that another member still holds, if there is one.
    mutating func replace(_ before: [Int32]?, with after: [Int32]?) -> Int32? {
        if let before {
            held.subtract(before)
            membersByLoad[before.count] = membersByLoad[before.count].flatMap { $0 > 1 ? $0 - 1 : nil }
        }
        guard let after else { return nil }
        let conflict = after.first(where: held.contains)
        held.formUnion(after)
        membersByLoad[after.count, default: 0] += 1
        return conflict
    }

    /// Whether so many members hold all partitions, in shares that differ by at most one.
    func isBalanced(members: Int, partitions: Int) -> Bool {
        guard held.count == partitions, let least = membersByLoad.keys.min(), let most = membersByLoad.keys.max() else { return false }
        return most - least <= 1 && membersByLoad.values.reduce(0, +) == members
    }
}

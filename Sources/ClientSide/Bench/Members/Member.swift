import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A group member that uses the classic protocol on its own connection. It joins, syncs, sends heartbeats, and rejoins when the coordinator
/// requires it. Confined to its event loop.
final class Member: BenchMember {
    private static let pause: TimeAmount = .milliseconds(20)

    private struct Versions {
        var join: Int16
        var sync: Int16
        var heartbeat: Int16
        var leave: Int16
    }

    enum State {
        case idle, joining, syncing, stable, left
    }

    /// Strong, because responses still arrive after a failed benchmark has dropped its groups.
    private let group: MemberGroup
    private let pipe: RequestPipe
    private let loop: any EventLoop
    private let versions: Versions
    /// A number that distinguishes this member's subscription from the others.
    private var subscription: Int
    /// The offset of its heartbeats within the interval, from 0 to 1. It keeps members that sync together from sending in lockstep.
    private let phase: Double
    private(set) var state = State.idle
    private var id = ""
    private var generation: Int32 = -1
    private var lastHeartbeat = NIODeadline.now()
    private var isBeating = false
    private var timer: Scheduled<Void>?

    /// - Throws: if the server and this client have no version of a group API in common.
    init(of group: MemberGroup, number: Int, phase: Double, pipe: RequestPipe, loop: any EventLoop) throws(KafkaClientError) {
        self.group = group
        self.pipe = pipe
        self.loop = loop
        subscription = number
        self.phase = phase
        versions = Versions(
            join: try pipe.version(for: JoinGroupRequest.self), sync: try pipe.version(for: SyncGroupRequest.self),
            heartbeat: try pipe.version(for: HeartbeatRequest.self), leave: try pipe.version(for: LeaveGroupRequest.self))
    }

    // MARK: Join and sync

    /// Joins or rejoins the group.
    ///
    /// - Parameter changed: join with a different subscription, which triggers a rebalance.
    func join(changed: Bool) {
        timer?.cancel()
        timer = nil
        if changed { subscription += 1 << 20 }
        state = .joining
        group.isRejoining(self)
        var request = JoinGroupRequest()
        request.groupId = group.name
        request.sessionTimeoutMs = group.settings.sessionTimeoutMilliseconds
        request.rebalanceTimeoutMs = group.settings.rebalanceTimeoutMilliseconds
        request.memberId = id
        request.protocolType = "consumer"
        do throws(ProtocolError) {
            var offered = JoinGroupRequest.JoinGroupRequestProtocol()
            offered.name = "bench"
            offered.metadata = try group.settings.metadata(subscription)
            request.protocols = [offered]
        } catch {
            return group.failed(.unwritable(.joinGroup, error))
        }
        group.course.lastJoinSent = .now()
        let timeout = Duration.milliseconds(Int64(group.settings.rebalanceTimeoutMilliseconds)) + group.settings.patience
        pipe.send(request, version: versions.join, timeout: timeout) { self.joined($0) }
    }

    private func joined(_ answer: Result<JoinGroupResponse, KafkaClientError>) {
        guard state == .joining else { return }
        switch answer {
        case .failure(let error): group.failed(error)
        case .success(let response):
            switch response.errorCode {
            case .none:
                group.course.lastJoinAnswered = .now()
                id = response.memberId
                generation = response.generationId
                sync(response)
            case .memberIdRequired:
                id = response.memberId
                join()
            case .unknownMemberId:
                id = ""
                join()
            case .rebalanceInProgress: join()
            case let code where code.retriable: again { $0.join() }
            case let code: group.failed(.refused(code, about: "JoinGroup of \(group.name)", detail: nil))
            }
        }
    }

    private func sync(_ joined: JoinGroupResponse) {
        state = .syncing
        var request = SyncGroupRequest()
        request.groupId = group.name
        request.generationId = generation
        request.memberId = id
        request.protocolType = "consumer"
        request.protocolName = "bench"
        if joined.leader == id, !joined.skipAssignment {
            do throws(ProtocolError) {
                for (place, member) in joined.members.enumerated() {
                    var assignment = SyncGroupRequest.SyncGroupRequestAssignment()
                    assignment.memberId = member.memberId
                    assignment.assignment = try group.settings.assignment(place)
                    request.assignments.append(assignment)
                }
            } catch {
                return group.failed(.unwritable(.syncGroup, error))
            }
        }
        group.course.lastSyncSent = .now()
        let timeout = Duration.milliseconds(Int64(group.settings.rebalanceTimeoutMilliseconds)) + group.settings.patience
        pipe.send(request, version: versions.sync, timeout: timeout) { self.synced($0) }
    }

    private func synced(_ answer: Result<SyncGroupResponse, KafkaClientError>) {
        guard state == .syncing else { return }
        switch answer {
        case .failure(let error): group.failed(error)
        case .success(let response):
            switch response.errorCode {
            case .none:
                state = .stable
                group.course.lastSyncAnswered = .now()
                // Backdate the last heartbeat by this member's phase.
                lastHeartbeat = .now() - .nanoseconds(Int64(Double(group.settings.heartbeatInterval.nanoseconds) * phase))
                armHeartbeat()
                group.hasSynced(self, generation: generation)
            case .rebalanceInProgress, .illegalGeneration: join()
            case .unknownMemberId:
                id = ""
                join()
            case let code where code.retriable: again { $0.join() }
            case let code: group.failed(.refused(code, about: "SyncGroup of \(group.name)", detail: nil))
            }
        }
    }

    // MARK: Heartbeats

    /// Sends a heartbeat now, regardless of the interval, unless one is in flight.
    func heartbeat() {
        guard state == .stable, !isBeating else { return }
        timer?.cancel()
        timer = nil
        isBeating = true
        var request = HeartbeatRequest()
        request.groupId = group.name
        request.generationId = generation
        request.memberId = id
        let sent = NIODeadline.now()
        lastHeartbeat = sent
        pipe.send(request, version: versions.heartbeat, timeout: group.settings.patience) { response in
            self.isBeating = false
            self.beaten(response, (NIODeadline.now() - sent).nanoseconds)
        }
    }

    private func beaten(_ answer: Result<HeartbeatResponse, KafkaClientError>, _ nanoseconds: Int64) {
        switch answer {
        case .failure(let error): if state != .left { group.failed(error) }
        case .success(let response):
            group.meter.record(nanoseconds: nanoseconds)
            // Ignore the response if the member has begun to rejoin, or has left, since it sent the heartbeat.
            guard state == .stable else { return }
            switch response.errorCode {
            case .none: armHeartbeat()
            case .rebalanceInProgress, .illegalGeneration: join()
            case .unknownMemberId:
                id = ""
                join()
            case let code where code.retriable: armHeartbeat()
            case let code: group.failed(.refused(code, about: "Heartbeat of \(group.name)", detail: nil))
            }
        }
    }

    private func armHeartbeat() {
        let interval = group.settings.heartbeatInterval
        guard interval > .zero else { return }
        timer?.cancel()
        timer = loop.assumeIsolated().scheduleTask(deadline: lastHeartbeat + interval) {
            self.timer = nil
            self.heartbeat()
        }
    }

    // MARK: Leaving

    /// Leaves the group. The member may join again later.
    func leave(_ done: @escaping () -> Void) {
        timer?.cancel()
        timer = nil
        state = .left
        group.isRejoining(self)
        var request = LeaveGroupRequest()
        request.groupId = group.name
        request.memberId = id
        var identity = LeaveGroupRequest.MemberIdentity()
        identity.memberId = id
        request.members = [identity]
        id = ""
        pipe.send(request, version: versions.leave, timeout: group.settings.patience) { response in
            if case .failure(let error) = response { self.group.failed(error) }
            done()
        }
    }

    /// Closes the connection.
    func close() {
        timer?.cancel()
        timer = nil
        state = .left
        pipe.close()
    }

    private func again(_ step: @escaping (Member) -> Void) {
        loop.assumeIsolated().scheduleTask(in: Self.pause) {
            guard self.state != .left else { return }
            step(self)
        }
    }
}

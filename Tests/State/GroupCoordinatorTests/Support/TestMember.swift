import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

@testable import GroupCoordinator

/// A client's view of one member: sends requests by hand.
final class TestMember {
    let coordinator: TestCoordinator
    let group: String
    var client: GroupClient
    var id = ""
    var instance: String?
    var generation: Int32 = -1
    var reason: String?
    var type = "consumer"
    var protocols: [(String, Bytes)] = [("range", [0, 0])]
    var session: Int32 = 30_000
    var rebalance: Int32 = 30_000
    /// Of JoinGroup.
    var version: Int16 = 5

    init(_ coordinator: TestCoordinator, group: String = "g", client: String = "c", connection: UInt64 = 1, instance: String? = nil) {
        self.coordinator = coordinator
        self.group = group
        self.instance = instance
        self.client = GroupClient(connection: ConnectionID(core: 0, serial: connection), clientID: client, host: "/127.0.0.1")
        self.client.traits = .reconnectsPromptly
    }

    /// Sends JoinGroup as it is.
    @discardableResult
    func sendJoin() -> Answer<JoinGroupResponse> {
        var request = JoinGroupRequest()
        request.groupId = group
        request.sessionTimeoutMs = session
        request.rebalanceTimeoutMs = rebalance
        request.memberId = id
        request.groupInstanceId = instance
        request.reason = reason
        request.protocolType = type
        request.protocols = protocols.map { name, metadata in
            var entry = JoinGroupRequest.JoinGroupRequestProtocol()
            entry.name = name
            entry.metadata = ByteBuffer(bytes: metadata)
            return entry
        }
        let response = Answer<JoinGroupResponse>()
        coordinator.perform { $0.join(request, version: version, from: client, reply: response.reply, &$1) }
        return response
    }

    /// As a client does: comes again with the id that it was told to use.
    @discardableResult
    func join() -> Answer<JoinGroupResponse> {
        let response = sendJoin()
        guard response.value?.errorCode == .memberIdRequired else { return response }
        id = response.value?.memberId ?? ""
        return sendJoin()
    }

    /// Takes over id and generation of a join's answer.
    @discardableResult
    func enter(_ answer: Answer<JoinGroupResponse>) -> Bool {
        guard let response = answer.value, response.errorCode == .none else { return false }
        id = response.memberId
        generation = response.generationId
        return true
    }

    @discardableResult
    func sync(_ assignments: [String: Bytes] = [:], version: Int16 = 3, protocolName: String? = nil) -> Answer<SyncGroupResponse> {
        var request = SyncGroupRequest()
        request.groupId = group
        request.generationId = generation
        request.memberId = id
        request.groupInstanceId = instance
        if version >= 5 {
            request.protocolType = type
            request.protocolName = protocolName
        }
        request.assignments = assignments.sorted { $0.key < $1.key }.map { member, bytes in
            var entry = SyncGroupRequest.SyncGroupRequestAssignment()
            entry.memberId = member
            entry.assignment = ByteBuffer(bytes: bytes)
            return entry
        }
        let response = Answer<SyncGroupResponse>()
        coordinator.perform { $0.sync(request, version: version, from: client, reply: response.reply, &$1) }
        return response
    }

    func heartbeat(holdFor: Duration? = nil) -> Answer<HeartbeatResponse> {
        var request = HeartbeatRequest()
        request.groupId = group
        request.generationId = generation
        request.memberId = id
        request.groupInstanceId = instance
        let response = Answer<HeartbeatResponse>()
        coordinator.perform { $0.heartbeat(request, from: client, holdFor: holdFor, reply: response.reply, &$1) }
        return response
    }

    /// The code of a heartbeat that is answered at once.
    func beat() -> ErrorCode? { heartbeat().value?.errorCode }

    /// The code per member from v3 on, else the one at the top.
    @discardableResult
    func leave(version: Int16 = 3, reason: String? = nil) -> ErrorCode? {
        var request = LeaveGroupRequest()
        request.groupId = group
        request.memberId = id
        if version >= 3 {
            var identity = LeaveGroupRequest.MemberIdentity()
            identity.memberId = id
            identity.groupInstanceId = instance
            identity.reason = reason
            request.members = [identity]
        }
        let response = Answer<LeaveGroupResponse>()
        coordinator.perform { $0.leave(request, version: version, from: client, reply: response.reply, &$1) }
        return version >= 3 ? response.value?.members.first?.errorCode : response.value?.errorCode
    }

    /// What OffsetCommit would be refused with.
    func commitRefusal(version: Int16 = 7) -> ErrorCode? {
        let committer = Committer(member: id, instance: instance, generation: generation, client: client)
        return coordinator.logic.offsets.memberships.validateCommit(to: group, by: committer, version: version, at: coordinator.now) { [] }
    }

    /// Its connection is closed.
    /// - Parameter isGone: with all others that its client had.
    func disconnect(isGone: Bool = false) {
        coordinator.logic.connectionClosed(client.connection, member: id, of: group, at: coordinator.now, isProxied: false)
        coordinator.perform {
            $0.disconnected(client.connection, member: id, of: group, closedAt: coordinator.now, isGone: isGone, &$1)
        }
    }

    /// Heartbeats until the coordinator knows their interval; the last was just now.
    func beat(every interval: Duration, times: Int = 3) {
        for time in 0..<times {
            if time > 0 { coordinator.advance(interval) }
            _ = beat()
        }
    }
}

extension TestCoordinator {
    /// A stable group: the first member leads; each member's assignment is its position.
    @discardableResult
    func stable(_ members: [TestMember]) -> [Bytes] {
        let joins = members.map { ($0, $0.join()) }
        advance(.seconds(1))
        for (member, join) in joins { member.enter(join) }
        return assign(members)
    }

    /// The first syncs with assignments for all, then the others.
    @discardableResult
    func assign(_ members: [TestMember]) -> [Bytes] {
        let assignments = Dictionary(uniqueKeysWithValues: members.enumerated().map { ($1.id, [UInt8($0 + 1)]) })
        let leader = describeLeader(members)
        let first = leader.sync(assignments)
        return members.map { member in
            Bytes((member === leader ? first : member.sync()).value?.assignment.readableBytesView ?? ByteBufferView())
        }
    }

    private func describeLeader(_ members: [TestMember]) -> TestMember {
        let leader = group(members[0].group)?.leader
        return members.first { $0.id == leader } ?? members[0]
    }
}

import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

// Joining a generation and leaving the group.

extension SimulatedMember {
    private static let protocolName = "range"

    func join(_ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        var request = JoinGroupRequest()
        request.groupId = history.name
        request.memberId = memberID
        request.groupInstanceId = instance
        request.sessionTimeoutMs = sessionTimeout
        request.rebalanceTimeoutMs = rebalanceTimeout
        request.protocolType = "consumer"
        request.protocols = [.with { ($0.name, $0.metadata) = (Self.protocolName, history.places.subscription) }]
        let newest = history.newest
        let versions: ClosedRange<Int16> = instance != nil ? 5...9 : isOld ? 0...3 : 4...9
        let mayRebalance = resumption != .harmless
        let resumed = resumption == nil ? nil : generation
        history.joinBegins(mayRebalance: mayRebalance)
        link.ask(request, versions, world) { [unowned self, life] (response, world) throws(SimulationFailure) in
            let keptGeneration = response.map { $0.errorCode == .none && $0.generationId == resumed } ?? false
            history.joinEnds(mayRebalance: mayRebalance, isKnown: response != nil, keptGeneration: keptGeneration, at: world.queue.now)
            let isCurrent = life == self.life
            if isCurrent { isRequesting = false }
            guard let response else { return }
            if response.errorCode == .none {
                try history.joined(response, life: life, instance: instance, newest: newest)
                world.saw(.generationJoined)
            }
            guard isCurrent, case .joining = state else { return }
            switch response.errorCode {
            case .none:
                resumption = keptGeneration ? .harmless : nil
                joined(response)
            case .memberIdRequired where !isOld && instance == nil && memberID.isEmpty && !response.memberId.isEmpty:
                memberID = response.memberId
            default: try heed(response.errorCode, "joins")
            }
        }
    }

    private func joined(_ response: JoinGroupResponse) {
        (memberID, generation, owned) = (response.memberId, response.generationId, [])
        guard response.leader == memberID, !response.skipAssignment else {
            state = .syncing([])
            return
        }
        // A leader that rejoins must compute the same assignment, in whichever order a new coordinator lists the members.
        let members = history.hasRejoiningMembers ? response.members.sorted { $0.memberId < $1.memberId } : response.members
        state = .syncing(
            members.enumerated().map { number, member in
                let partitions = history.places.indices.filter { $0 % response.members.count == number }.map { Int32($0) }
                return .with {
                    $0.memberId = member.memberId
                    $0.assignment = GroupAssignment(generation: response.generationId, partitions: partitions).bytes
                }
            })
    }

    func sync(_ assignments: [SyncGroupRequest.SyncGroupRequestAssignment], _ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        var request = SyncGroupRequest()
        request.groupId = history.name
        request.generationId = generation
        request.memberId = memberID
        request.groupInstanceId = instance
        request.protocolType = "consumer"
        request.protocolName = Self.protocolName
        request.assignments = assignments
        let newest = history.newest
        let asked = world.queue.now
        let node = link.peer?.node
        let versions: ClosedRange<Int16> = instance != nil ? 3...5 : isOld ? 0...2 : 1...5
        link.ask(request, versions, world) { [unowned self, life, memberID, generation] (response, world) throws(SimulationFailure) in
            let isCurrent = life == self.life
            if isCurrent { isRequesting = false }
            guard let response else { return }
            var partitions: [Int32] = []
            if response.errorCode == .none {
                partitions = try history.synced(response.assignment, member: memberID, generation: generation, newest: newest)
                world.saw(.assignmentGiven)
            }
            guard isCurrent, case .syncing = state else { return }
            guard response.errorCode == .none else {
                if resumption == .harmless { try history.disturbed(self, response.errorCode, world) }
                return try heed(response.errorCode, "syncs")
            }
            if resumption != nil { world.saw(history.isLeader(memberID, in: generation) ? .leaderResumed : .followerResumed) }
            resumption = nil
            owned = partitions
            state = .stable
            try heard(asked, by: node, world)
        }
    }

    /// Sends LeaveGroup. The member does not wait for the response.
    func leave(_ link: ClientLink, by way: Coverage, _ world: SimulatedWorld) {
        let isBatch = instance != nil || random.chance(0.5)
        var request = LeaveGroupRequest()
        request.groupId = history.name
        if isBatch {
            request.members = [.with { ($0.memberId, $0.groupInstanceId) = (memberID, instance) }]
        } else {
            request.memberId = memberID
        }
        link.ask(request, isBatch ? 3...5 : 0...2, world) { [unowned self, memberID] (response, world) throws(SimulationFailure) in
            guard let response, response.errorCode == .none, response.members.allSatisfy({ $0.errorCode == .none }) else { return }
            history.left(memberID)
            world.saw(way)
        }
    }
}

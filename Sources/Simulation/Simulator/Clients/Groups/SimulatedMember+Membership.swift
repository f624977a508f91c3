import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

// Joining a generation and leaving the group.

extension SimulatedMember {
    func join(_ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        let request = session.joinRequest(subscription: history.places.subscription)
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
            guard isCurrent, session.phase == .joining else { return }
            if !isOld, session.acceptMemberID(from: response) { return }
            guard response.errorCode == .none else { return try heed(response.errorCode, "joins") }
            resumption = keptGeneration ? .harmless : nil
            joined(response)
        }
    }

    private func joined(_ response: JoinGroupResponse) {
        var response = response
        // A leader that rejoins must compute the same assignment, in whichever order a new coordinator lists the members.
        if history.hasRejoiningMembers { response.members.sort { $0.memberId < $1.memberId } }
        owned = []
        session.enter(response, dealing: history.places.indices.map { Int32($0) }) {
            GroupAssignment(generation: response.generationId, partitions: $1).bytes
        }
    }

    func sync(_ link: ClientLink, _ world: SimulatedWorld) {
        isRequesting = true
        let request = session.syncRequest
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
            guard isCurrent, session.phase == .syncing else { return }
            guard response.errorCode == .none else {
                if resumption == .harmless { try history.disturbed(self, response.errorCode, world) }
                return try heed(response.errorCode, "syncs")
            }
            if resumption != nil { world.saw(history.isLeader(memberID, in: generation) ? .leaderResumed : .followerResumed) }
            resumption = nil
            owned = partitions
            session.phase = .stable
            try heard(asked, by: node, world)
        }
    }

    /// Sends LeaveGroup. The member does not wait for the response.
    func leave(_ link: ClientLink, by way: Coverage, _ world: SimulatedWorld) {
        let isBatch = instance != nil || random.chance(0.5)
        let request = session.leaveRequest(isBatch: isBatch)
        link.ask(request, isBatch ? 3...5 : 0...2, world) { [unowned self, memberID] (response, world) throws(SimulationFailure) in
            guard let response, response.errorCode == .none, response.members.allSatisfy({ $0.errorCode == .none }) else { return }
            history.left(memberID)
            world.saw(way)
        }
    }
}

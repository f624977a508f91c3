import Environment
import KafkaMessages
import KafkaProtocol

extension ClassicReporter {
    func inspect(_ name: String, at now: Instant) -> GroupInspection? {
        let alive = table.live[name]
        let image = table.logged(name)
        guard alive != nil || image != nil else { return nil }
        var inspection = GroupInspection(
            group: name, state: (alive?.phase.state ?? .empty).rawValue, generation: image?.generation ?? 0,
            protocolType: image?.protocolType,
            protocolName: image?.protocolName, leader: image?.leader, offsets: state.image.groups[name]?.offsets.count ?? 0)
        guard let alive else { return inspection }
        inspection.protocolType = alive.protocolType ?? inspection.protocolType
        inspection.leader = alive.leader
        inspection.phaseLeftMs = alive.phaseDeadline.map { ($0 - now).milliseconds }
        inspection.members = alive.inOrder.map { member in
            let assignment = member.imageID.flatMap { image?.members[$0]?.assignment } ?? alive.formerAssignments[member.id] ?? []
            return GroupInspection.Member(
                id: member.id, instance: member.info.instanceID, client: member.info.clientID, host: member.info.clientHost,
                parked: member.join != nil ? "join" : member.sync != nil ? "sync" : member.heartbeat != nil ? "heartbeat" : nil,
                lastSeenMs: (now - member.lastSeen).milliseconds, sessionLeftMs: (member.sessionDeadline - now).milliseconds,
                sessionTimeoutMs: member.info.sessionTimeoutMilliseconds, rebalanceTimeoutMs: member.info.rebalanceTimeoutMilliseconds,
                heartbeatMs: member.heartbeatInterval?.milliseconds, disconnectedMs: member.absence.map { (now - $0.since).milliseconds },
                assignment: alive.protocolType == "consumer" ? Self.partitions(assignment) : nil)
        }
        inspection.pending = alive.pending.inOrder.map { id, pending in
            GroupInspection.Pending(id: id, client: pending.clientID, leftMs: (pending.expiresAt - now).milliseconds)
        }
        return inspection
    }

    /// Parses an assignment. Returns an empty map before the first assignment, and nil if it cannot be parsed.
    private static func partitions(_ assignment: Bytes) -> [String: [Int32]]? {
        if assignment.isEmpty { return [:] }
        let assigned = ConsumerProtocolBytes.parse(ConsumerProtocolAssignment.self, from: assignment)?.message.assignedPartitions
        return assigned.map { topics in Dictionary(topics.map { ($0.topic, $0.partitions) }, uniquingKeysWith: +) }
    }
}

import Environment

extension ClassicMembership {
    mutating func begin(_ new: GroupRecord.Generation) {
        generation = new.number
        protocolType = new.protocolType
        members.removeAll(keepingCapacity: true)
        for var member in new.members {
            member.assignment = []
            members[member.id] = member
        }
        history.append(new.fact)
        if history.count > Self.historyMax { history.removeFirst(history.count - Self.historyMax) }
        if members.isEmpty {
            empty(at: WallTime(milliseconds: new.fact.begunAt.milliseconds.saturatingAdd(new.fact.joinMilliseconds)))
        } else {
            phase = .completing
            protocolName = new.protocolName
            leader = new.leader
            emptySince = nil
        }
    }

    mutating func assign(_ byMember: [String: Bytes], generation: Int32, syncMilliseconds: Int64) {
        guard generation == self.generation, !members.isEmpty else { return }
        phase = .stable
        // Update in place to avoid copying the members' other fields. The result does not depend on the iteration order.
        var index = members.startIndex
        while index != members.endIndex {
            members.values[index].assignment = byMember[members.keys[index]] ?? []
            members.formIndex(after: &index)
        }
        if let last = history.indices.last, history[last].generation == generation { history[last].syncMilliseconds = syncMilliseconds }
    }

    mutating func remove(_ ids: [String], at time: WallTime) {
        guard !members.isEmpty else { return }
        for id in ids {
            members[id] = nil
            if leader == id { leader = nil }
        }
        if members.isEmpty {
            // As in Kafka, becoming empty counts as a generation, so the next one with members is two higher than the last.
            generation = generation == .max ? 1 : generation + 1
            empty(at: time)
        } else {
            phase = .preparing
        }
    }

    mutating func replace(_ old: String, with new: MemberImage) {
        guard let previous = members.removeValue(forKey: old) else { return }
        var member = new
        member.assignment = previous.assignment
        members[member.id] = member
        if leader == old { leader = member.id }
    }

    /// Keeps the protocol type, which distinguishes a group that had members from one that only stores offsets.
    private mutating func empty(at time: WallTime) {
        phase = .empty
        leader = nil
        protocolName = nil
        emptySince = time
        members = [:]
    }
}

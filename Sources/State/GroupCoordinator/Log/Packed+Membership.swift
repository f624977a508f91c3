import Coordination
import Environment

// The encoding of members and rebalance history, shared by records and the image.

extension PackedWriter {
    mutating func generation(_ generation: GroupRecord.Generation) {
        signed(Int64(generation.number))
        text(generation.protocolType)
        text(generation.protocolName)
        text(generation.leader)
        count(generation.members.count)
        for member in generation.members { self.member(member) }
        fact(generation.fact)
    }

    mutating func member(_ member: MemberImage) {
        text(member.id)
        optionalText(member.instanceID)
        text(member.clientID)
        text(member.clientHost)
        signed(Int64(member.sessionTimeoutMilliseconds))
        signed(Int64(member.rebalanceTimeoutMilliseconds))
        protocols(member.protocols)
        bytes(member.assignment)
    }

    mutating func protocols(_ protocols: [MemberProtocol]) {
        count(protocols.count)
        for offered in protocols {
            text(offered.name)
            bytes(offered.metadata)
        }
    }

    mutating func fact(_ fact: RebalanceFact) {
        signed(Int64(fact.generation))
        signed(fact.begunAt.milliseconds)
        count(fact.causes.count)
        for cause in fact.causes {
            byte(cause.kind.rawValue)
            text(cause.member)
            text(cause.clientID)
            optionalText(cause.instanceID)
            text(cause.detail)
            signed(cause.milliseconds)
        }
        signed(fact.joinMilliseconds)
        optionalText(fact.lastToJoin)
        optionalNumber(fact.syncMilliseconds)
        signed(Int64(fact.members))
    }

    mutating func optionalNumber(_ value: Int64?) {
        flag(value != nil)
        if let value { signed(value) }
    }
}

extension PackedReader {
    mutating func generation() throws(EntryCodingError) -> GroupRecord.Generation {
        let number = try int32()
        let protocolType = try text()
        let protocolName = try text()
        let leader = try text()
        var members: [MemberImage] = []
        for _ in 0..<(try count(elementBytes: 8)) { members.append(try member()) }
        return GroupRecord.Generation(
            number: number, protocolType: protocolType, protocolName: protocolName, leader: leader, members: members, fact: try fact())
    }

    mutating func member() throws(EntryCodingError) -> MemberImage {
        let id = try text()
        let instanceID = try optionalText()
        let clientID = try commonText()
        let clientHost = try commonText()
        let sessionTimeout = try int32()
        let rebalanceTimeout = try int32()
        return MemberImage(
            id: id, instanceID: instanceID, clientID: clientID, clientHost: clientHost, sessionTimeoutMilliseconds: sessionTimeout,
            rebalanceTimeoutMilliseconds: rebalanceTimeout, protocols: try protocols(), assignment: try bytes())
    }

    mutating func protocols() throws(EntryCodingError) -> [MemberProtocol] {
        var protocols: [MemberProtocol] = []
        for _ in 0..<(try count(elementBytes: 2)) {
            let name = try commonText()
            protocols.append(MemberProtocol(name: name, metadata: try bytes()))
        }
        return protocols
    }

    mutating func fact() throws(EntryCodingError) -> RebalanceFact {
        let generation = try int32()
        let begunAt = WallTime(milliseconds: try signed())
        var causes: [RebalanceCause] = []
        for _ in 0..<(try count(elementBytes: 6)) { causes.append(try cause()) }
        let joinMilliseconds = try signed()
        let lastToJoin = try optionalText()
        let syncMilliseconds = try optionalNumber()
        return RebalanceFact(
            generation: generation, begunAt: begunAt, causes: causes, joinMilliseconds: joinMilliseconds, lastToJoin: lastToJoin,
            syncMilliseconds: syncMilliseconds, members: try int32())
    }

    mutating func optionalNumber() throws(EntryCodingError) -> Int64? { try flag() ? try signed() : nil }

    private mutating func cause() throws(EntryCodingError) -> RebalanceCause {
        let number = try byte()
        guard let kind = RebalanceCause.Kind(rawValue: number) else {
            throw EntryCodingError(description: "a rebalance cause of kind \(number), which this version of Martlet does not know")
        }
        let member = try text()
        let clientID = try commonText()
        let instanceID = try optionalText()
        let detail = try text()
        return RebalanceCause(
            kind, member: member, clientID: clientID, instanceID: instanceID, detail: detail, milliseconds: try signed())
    }
}

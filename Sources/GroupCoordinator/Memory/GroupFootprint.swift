public import Coordination

/// The estimated memory of one consumer group on its coordinator, in parts that change separately.
public struct GroupFootprint: Footprint, Equatable {
    /// The tables that every group has, and its name in them.
    static func baseBytes(of name: String) -> Int { 1536 + name.utf8.count }

    /// The table of one producer's pending offsets. It stays until the transaction ends, even if it is empty.
    static func pendingTableBytes(of name: String) -> Int { 256 + name.utf8.count }

    /// Counts only while the group has anything else.
    var base = 0
    /// The protocol type and the rebalance history. Not zero while the image has the group.
    var history = 0
    /// The members of the last logged generation.
    var loggedMembers = 0
    /// The current members and the pending member ids. They share their metadata with the logged members.
    var liveMembers = 0
    /// The last assignment. It is kept during a rebalance, until the next one replaces it.
    var assignments = 0
    var offsets = 0
    /// Offsets in open transactions.
    var pendingOffsets = 0

    public init() {}

    public var bytes: Int {
        let parts = history + max(loggedMembers, liveMembers) + assignments + offsets + pendingOffsets
        return parts == 0 ? 0 : base + parts
    }
}

extension MemberImage {
    /// Without the assignment.
    var footprint: Int { Self.footprint(names: id.utf8.count + clientID.utf8.count + (instanceID?.utf8.count ?? 0), protocols) }

    /// - Parameter names: bytes of the member id, client id and instance id.
    static func footprint(names: Int, _ protocols: [MemberProtocol]) -> Int {
        protocols.reduce(768 + names) { $0 + 96 + $1.name.utf8.count + $1.metadata.count }
    }
}

extension PendingMember {
    func footprint(id: String) -> Int { 256 + id.utf8.count + clientID.utf8.count }
}

extension GroupImage {
    var historyFootprint: Int {
        history.reduce(1 + (protocolType?.utf8.count ?? 0)) { sum, fact in
            fact.causes.reduce(sum + 96 + (fact.lastToJoin?.utf8.count ?? 0)) { sum, cause in
                let names: Int = cause.member.utf8.count + cause.clientID.utf8.count + (cause.instanceID?.utf8.count ?? 0)
                return sum + 96 + names + cause.detail.utf8.count
            }
        }
    }
}

extension OffsetTable {
    /// Each offset is in the committed and the pending image.
    static let offsetBytes = 96

    static func topicBytes(_ name: String) -> Int { 128 + name.utf8.count }

    var footprint: Int {
        topics.reduce(0) { sum, topic in
            topic.partitions.reduce(sum + Self.topicBytes(topic.name)) { $0 + Self.offsetBytes + $1.offset.metadata.utf8.count }
        }
    }

    /// An upper bound of what the changes add to ``footprint``.
    /// - Returns: nil if the footprint stays exactly the same, as with nearly every commit.
    func growth(by changes: [GroupRecord.OffsetChange]) -> Int? {
        var growth: Int?
        var newTopic: String?
        for change in changes {
            let (topic, bytes) = (change.partition.topic, change.offset.metadata.utf8.count)
            let known = index(of: topic)
            if let known, let place = topics[known].index(of: change.partition.partition) {
                let difference = bytes - topics[known].partitions[place].offset.metadata.utf8.count
                if difference != 0 { growth = (growth ?? 0) + max(0, difference) }
                continue
            }
            growth = (growth ?? 0) + Self.offsetBytes + bytes + (known == nil && newTopic != topic ? Self.topicBytes(topic) : 0)
            if known == nil { newTopic = topic }
        }
        return growth
    }
}

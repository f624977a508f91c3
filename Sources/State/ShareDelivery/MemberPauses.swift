package import Environment
package import KafkaProtocol

/// The members that get no records, because some partition isolates them for a last delivery. A pause ends unless it is renewed, so a
/// leader that fails leaves none behind.
package struct MemberPauses {
    package struct Member: Hashable, Sendable {
        var group: Name
        var id: Name

        package init(_ id: Name, of group: Name) {
            self.group = group
            self.id = id
        }
    }

    private var pauses: [Member: [RaftGroupID: (number: Int64, until: Instant)]] = [:]

    package static let duration: Duration = .seconds(3)

    package init() {}

    package func contains(_ member: Member) -> Bool { !pauses.isEmpty && pauses[member] != nil }

    package mutating func renew(_ member: Member, for partition: RaftGroupID, number: Int64, at now: Instant) {
        pauses[member, default: [:]][partition] = (number, now + Self.duration)
    }

    /// - Returns: whether this has ended the member's last pause.
    package mutating func end(_ member: Member, for partition: RaftGroupID, number: Int64) -> Bool {
        guard pauses[member]?[partition]?.number == number else { return false }
        pauses[member]?[partition] = nil
        if pauses[member]?.isEmpty == true { pauses[member] = nil }
        return !contains(member)
    }

    /// - Returns: whether this has ended the member's last pause.
    package mutating func expire(_ member: Member, for partition: RaftGroupID, at now: Instant) -> Bool {
        guard let pause = pauses[member]?[partition], pause.until <= now else { return false }
        return end(member, for: partition, number: pause.number)
    }
}

package import Environment

/// The replicated membership of a group, with one case for each group protocol.
///
/// Code that is not specific to one protocol switches over it without a `default`. A new case, such as KIP-848's consumer groups, then
/// fails to compile at every place that has to handle it.
package enum GroupMembership: Equatable, Sendable {
    /// JoinGroup, SyncGroup and Heartbeat. Also a group that has only ever had offsets.
    case classic(ClassicMembership)

    /// The number of the last generation; 0 before the first.
    package var generation: Int32 {
        switch self {
        case .classic(let classic): classic.generation
        }
    }

    var hasMembers: Bool {
        switch self {
        case .classic(let classic): !classic.members.isEmpty
        }
    }

    /// When the last member left, or when a commit created the group; nil while it has members.
    package var emptySince: WallTime? {
        switch self {
        case .classic(let classic): classic.emptySince
        }
    }

    /// The topics that the members consume. It parses the metadata of every member.
    var subscription: GroupSubscription {
        switch self {
        case .classic(let classic): classic.subscription
        }
    }

    /// Replays a record of the classic protocol.
    mutating func updateClassic(_ update: (inout ClassicMembership) -> Void) {
        switch self {
        case .classic(var classic):
            // Drop the enum's reference first, or the update would copy the member table.
            self = .classic(ClassicMembership())
            update(&classic)
            self = .classic(classic)
        }
    }
}

/// The topics that a group's members consume, as far as the coordinator can know.
enum GroupSubscription: Equatable {
    /// No members.
    case none
    case topics(Set<String>)
    /// A consumer's subscription cannot be parsed, so it may include any topic.
    case unreadable
    /// Members of another protocol type (`connect`, ...).
    case opaque

    /// Whether offsets of the topic may be in use.
    func includes(_ topic: String) -> Bool {
        switch self {
        case .none: false
        case .topics(let topics): topics.contains(topic)
        case .unreadable, .opaque: true
        }
    }
}

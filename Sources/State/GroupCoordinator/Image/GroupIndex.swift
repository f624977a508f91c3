import KafkaProtocol

/// What a new leader needs to know about a ``GroupsImage`` without visiting every group. It follows from the image, and is not encoded.
struct GroupIndex: Equatable, Sendable {
    /// The groups that have members, and the share groups that are deleting delivery state.
    private(set) var active: Set<Name> = []
    /// The values mean nothing.
    private(set) var shareGroups = SortedNameTable<Bool>()
    /// The footprint of all offset histories.
    var historyBytes = 0

    init() {}

    init(of image: GroupsImage) {
        for (name, group) in image.groups { note(group.membership, of: name) }
        for (name, history) in image.history { historyBytes += history.footprint(of: name) }
    }

    /// - Parameter membership: nil if the group does not exist.
    mutating func note(_ membership: GroupMembership?, of name: String) {
        let share = membership?.share
        let isActive = membership?.hasMembers == true || share?.topics.values.contains(where: \.isDeleting) == true
        if isActive { active.insert(Name(name)) } else { active.remove(Name(name)) }
        shareGroups[name] = share == nil ? nil : true
    }
}

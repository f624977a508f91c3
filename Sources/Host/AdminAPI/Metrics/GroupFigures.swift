import Environment
import GroupCoordinator
import KafkaProtocol
import Node

/// The metrics of a consumer group that this node coordinates.
struct GroupFigures: Sendable {
    var name: String
    /// Nil while the group is forming its first generation.
    var membership: GroupMembership?
    var offsets = OffsetTable()
    var state: GroupState
    var members: Int
    var tally: GroupTally?

    var generation: Int32 { membership?.generation ?? 0 }

    /// The groups of all cores, in the order in which they get series: first those with members, by name, and then the others, by their
    /// last commit. Abandoned groups thus come last, after consumers that assign their partitions themselves.
    static func all(_ cores: [CoreReport]) -> [GroupFigures] {
        var groups: [GroupFigures] = []
        for shard in cores.lazy.flatMap(\.groups) {
            var living = NameTable<GroupsReport.Living>()
            for group in shard.living { living[group.name] = group }
            for (name, image) in shard.image.groups {
                let alive = living.isEmpty ? nil : living[name]
                if alive != nil { living[name] = nil }
                groups.append(
                    GroupFigures(
                        name: name, membership: image.membership, offsets: image.offsets, state: alive?.state ?? .empty,
                        members: alive?.members ?? 0, tally: shard.tallies[name]))
            }
            // Groups that are still forming their first generation are not in the image.
            for (name, alive) in living { groups.append(GroupFigures(name: name, state: alive.state, members: alive.members)) }
        }
        let activeAt = groups.map(\.activeAt)
        return groups.indices.sorted { (activeAt[$1], groups[$0].name) < (activeAt[$0], groups[$1].name) }.map { groups[$0] }
    }

    /// The time of the last commit in milliseconds; the maximum while the group has members.
    private var activeAt: Int64 {
        members > 0 ? .max : offsets.topics.lazy.flatMap(\.partitions).map(\.offset.committedAt.milliseconds).max() ?? .min
    }
}

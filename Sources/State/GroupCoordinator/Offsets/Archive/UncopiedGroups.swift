import Coordination
import DequeModule
import KafkaProtocol

/// The groups whose committed offsets may be out of date in tiered storage. Only the shard's leader tracks them.
struct UncopiedGroups {
    private var changed = Deque<Name>()
    /// The groups that the previous leader may or may not have copied. They are copied after the changed groups. Nil once
    /// all are taken.
    private var inherited: NameCursor? = NameCursor()
    /// The changed groups that were taken before all inherited ones.
    private var takenEarly: Set<Name> = []
    private var waiting: Set<Name> = []

    mutating func note(_ group: String) {
        if waiting.insert(Name(group)).inserted { changed.append(Name(group)) }
    }

    mutating func take(atMost count: Int, of image: GroupsImage) -> [String] {
        var taken: [Name] = []
        while taken.count < count, let name = changed.popFirst() {
            waiting.remove(name)
            taken.append(name)
        }
        if inherited != nil { takenEarly.formUnion(taken) }
        while taken.count < count, inherited != nil {
            guard let name = inherited?.next(in: image.groups) else {
                inherited = nil
                takenEarly = []
                break
            }
            if image.groups[name]?.offsets.isEmpty == false, !takenEarly.contains(Name(name)) { taken.append(Name(name)) }
        }
        return taken.map(\.text)
    }
}

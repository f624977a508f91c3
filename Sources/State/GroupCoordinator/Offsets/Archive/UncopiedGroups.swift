import DequeModule
import KafkaProtocol

/// The groups whose committed offsets may be out of date in tiered storage. Only the shard's leader tracks them.
struct UncopiedGroups {
    private var changed = Deque<Name>()
    /// The groups that the previous leader may or may not have copied. They are copied after the changed groups.
    private var inherited = Deque<Name>()
    private var waiting: Set<Name> = []

    mutating func note(_ group: String) {
        if waiting.insert(Name(group)).inserted { changed.append(Name(group)) }
    }

    mutating func inherit(_ groups: [String]) {
        for group in groups where waiting.insert(Name(group)).inserted { inherited.append(Name(group)) }
    }

    mutating func take(atMost count: Int) -> [String] {
        var taken: [String] = []
        while taken.count < count, let name = changed.popFirst() ?? inherited.popFirst() {
            waiting.remove(name)
            taken.append(name.text)
        }
        return taken
    }
}

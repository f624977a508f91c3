import DequeModule
import KafkaProtocol

/// Groups whose committed offsets the archive may not have as they are. Kept by who leads the shard.
struct UncopiedGroups {
    private var changed = Deque<Name>()
    /// Nobody knows what the leader before had copied. They wait behind those that change.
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

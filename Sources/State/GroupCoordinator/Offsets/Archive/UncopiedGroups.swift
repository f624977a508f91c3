import KafkaProtocol

/// The groups whose offsets have changed since they were copied to tiered storage. Only the shard's leader tracks them. The exporter itself
/// examines the groups that a leader inherits.
struct UncopiedGroups {
    private var changed: [String] = []
    private var waiting: Set<Name> = []

    mutating func note(_ group: String) {
        if waiting.insert(Name(group)).inserted { changed.append(group) }
    }

    mutating func take() -> [String] {
        defer { self = UncopiedGroups() }
        return changed
    }
}

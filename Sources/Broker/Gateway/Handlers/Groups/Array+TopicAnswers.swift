extension Array {
    /// Merges rejected partitions into a response's topics. If the topic is listed already, they are inserted before its other partitions.
    ///
    /// - Parameters:
    /// - key: identifies the topic.
    /// - partitions: the topic's partition results.
    mutating func merge<Key: Hashable, Partition>(
        _ refused: [Element], by key: (Element) -> Key, _ partitions: WritableKeyPath<Element, [Partition]>
    ) {
        guard !refused.isEmpty else { return }
        let topics = Distinct(refused.map(key))
        // A topic may be repeated many times, so join its parts first and insert them once.
        var parts: [[Partition]] = Array<[Partition]>(repeating: [], count: topics.elements.count)
        var first: [Element?] = Array<Element?>(repeating: nil, count: topics.elements.count)
        for (topic, place) in zip(refused, topics.places) {
            parts[place] += topic[keyPath: partitions]
            if first[place] == nil { first[place] = topic }
        }
        var places: [Key: Int] = [:]
        for (place, topic) in enumerated() where places[key(topic)] == nil { places[key(topic)] = place }
        for (number, name) in topics.elements.enumerated() {
            if let place = places[name] {
                self[place][keyPath: partitions] = parts[number] + self[place][keyPath: partitions]
            } else if var topic = first[number] {
                topic[keyPath: partitions] = parts[number]
                append(topic)
            }
        }
    }
}

import KafkaProtocol

/// A topic name and a partition index.
package struct NamedPartition: Hashable, Sendable {
    var topic: Name
    var index: Int32

    package init(_ topic: String, _ index: Int32) {
        self.topic = Name(topic)
        self.index = index
    }
}

/// The distinct elements of a list, in order of first occurrence.
///
/// A request may repeat a name many times. With this it is looked up only once.
package struct Distinct<Element: Hashable> {
    package private(set) var elements: [Element] = []
    /// For each position in the list, the index into ``elements``.
    private(set) var places: [Int] = []

    package init(_ list: some Sequence<Element>) {
        var known: [Element: Int] = [:]
        for element in list {
            let place = known[element] ?? elements.count
            if place == elements.count {
                known[element] = place
                elements.append(element)
            }
            places.append(place)
        }
    }
}

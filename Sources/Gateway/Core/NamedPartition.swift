import KafkaProtocol

/// A partition as requests name it.
package struct NamedPartition: Hashable, Sendable {
    var topic: Name
    var index: Int32

    package init(_ topic: String, _ index: Int32) {
        self.topic = Name(topic)
        self.index = index
    }
}

/// What a list names, each once, in the order in which it first came.
///
/// A request may name the same again and again: it is looked up once.
package struct Distinct<Element: Hashable> {
    package private(set) var elements: [Element] = []
    /// For each place in the list, which of ``elements`` stands there.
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

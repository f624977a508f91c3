import DisplayText
import GroupAssignment
package import KafkaClient

/// The topics and partitions that `consume` reads.
package struct TopicChoice {
    private var named: [TopicSelection] = []
    private var expressions: [TopicExpression] = []
    /// The partitions to read of each topic that does not name its own; nil for all.
    private let partitions: [Int32]?

    package init(_ topics: [String], areExpressions: Bool, partitions lists: [String]) throws {
        if topics.isEmpty { throw InvalidArgument("name at least one topic") }
        let numbers = try lists.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map { text in
            guard let number = Int32(text), number >= 0 else { throw InvalidArgument("--partition \(text): expected 0 or more") }
            return number
        }
        partitions = numbers.isEmpty ? nil : numbers
        for topic in topics {
            if areExpressions {
                do { expressions.append(try TopicExpression(topic)) } catch { throw InvalidArgument("--regex \(topic): \(error)") }
            } else if topic.contains(where: { "*^[|+".contains($0) }) {
                throw InvalidArgument("\(topic) is not a topic name: add --regex if it is a regular expression, such as 'orders-.*'")
            } else if var selection = TopicSelection(argument: topic) {
                selection.partitions = selection.partitions ?? partitions
                named.append(selection)
            } else {
                throw InvalidArgument("'\(topic)': expected TOPIC or TOPIC:PARTITION,PARTITION")
            }
        }
    }

    package var namesPartitions: Bool { partitions != nil || named.contains { $0.partitions != nil } }

    /// The chosen partitions, sorted.
    ///
    /// - Throws: if a named topic or partition does not exist, or if the expressions match nothing.
    package func places(_ client: KafkaClient) async throws -> [TopicPartition] {
        var places: Set<TopicPartition> = []
        for selection in named { places.formUnion(try await selection.places(client)) }
        if !expressions.isEmpty { places.formUnion(try await existing(client)) }
        if places.isEmpty, !expressions.isEmpty {
            throw KafkaClientError.invalid(
                "no topic\(partitions == nil ? "" : " with such a partition") matches \(expressions.map(\.text).abridged): an expression "
                    + "must match the whole name, as 'orders.*' does; `martlet topics list` shows the existing topics")
        }
        return places.sorted()
    }

    /// The chosen partitions that exist now. Expressions do not match internal topics.
    func existing(_ client: KafkaClient) async throws -> [TopicPartition] {
        let names = expressions.isEmpty ? Set(named.map(\.topic)).sorted() : nil
        let topics = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: names) }.topics
        var wanted = named.map { (topic: $0.topic, partitions: $0.partitions) }
        for expression in expressions {
            let search = expression.search(topics.filter { !$0.isInternal }.map(\.name), stepsMax: TopicExpression.maximumSteps)
            guard search.isComplete else { throw KafkaClientError.invalid("--regex \(expression.text) takes too long: simplify it") }
            wanted += search.matches.map { (topic: $0, partitions: partitions) }
        }
        let indexes = Dictionary(topics.map { ($0.name, $0.partitions.map(\.index)) }) { first, _ in first }
        return wanted.flatMap { topic, chosen in
            (indexes[topic] ?? []).filter { chosen?.contains($0) ?? true }.map { TopicPartition(topic, $0) }
        }
    }
}

/// Finds the partitions and matching topics that are created while `consume --follow` runs, and the partitions that come back.
package final class NewPartitionWatch {
    private static let interval: Duration = .seconds(3)

    private let choice: TopicChoice
    private let report: (String) -> Void
    private var known: Set<TopicPartition>
    /// The partitions that were unavailable at the start, and where to begin in them.
    private var postponed = (places: Set<TopicPartition>(), bounds: ReadBounds(from: nil, until: nil))
    private var stalled: Set<TopicPartition> = []
    private var checked = ContinuousClock.now

    package init(_ choice: TopicChoice, known: [TopicPartition], report: @escaping (String) -> Void) {
        self.choice = choice
        self.report = report
        self.known = Set(known)
    }

    package func postpone(_ places: [TopicPartition], from bounds: ReadBounds) {
        postponed = (Set(places), bounds)
        known.subtract(places)
    }

    /// Reports each outage of a partition once.
    package func note(stalled places: [TopicPartition]) {
        if let outage = PartitionOutage(Set(places).subtracting(stalled)) { report("\(outage). Reading continues") }
        stalled = Set(places)
    }

    /// Returns the range of each new or postponed partition once, as soon as it is available.
    func newRanges(_ client: KafkaClient, committedOnly: Bool) async throws -> [TopicPartition: ReadRange] {
        let new = try await newPartitions(client)
        var lookup = AvailableOffsets(client, patience: .zero)
        let returned = try await postponed.bounds.ranges(in: new.filter(postponed.places.contains), &lookup, committedOnly: committedOnly)
        let created = try await ReadBounds(from: nil, until: nil)
            .ranges(in: new.filter { !postponed.places.contains($0) }, &lookup, committedOnly: committedOnly)
        known.subtract(lookup.unavailable.keys)
        return returned.merging(created) { $1 }
    }

    /// Returns each new partition once. It may be called often, because it asks the cluster only at intervals.
    package func newPartitions(_ client: KafkaClient) async throws -> [TopicPartition] {
        guard ContinuousClock.now - checked >= Self.interval else { return [] }
        let new = Set(try await choice.existing(client)).subtracting(known)
        known.formUnion(new)
        checked = .now
        return new.sorted()
    }
}

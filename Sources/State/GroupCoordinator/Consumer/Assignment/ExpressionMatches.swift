import Environment
import GroupAssignment
import KafkaProtocol

/// The topics that the regular expressions of one group match. The work is limited, because one worker thread serves all groups.
struct ExpressionMatches {
    /// What becomes of an expression that has used up its share of the steps.
    enum Overrun: Sendable {
        /// It keeps the topics that the group already has, and gets no others.
        case frozen
        /// It has no topic to keep, so its members are rejected.
        case rejected
    }

    /// By expression, in no order.
    private(set) var topics = NameTable<[String]>()
    private(set) var overruns = NameTable<Overrun>()

    /// Each expression gets an equal share of the steps that are left. The largest come last, and so get what the others have not used.
    init(of membership: ConsumerMembership, in catalog: any GroupCatalog, stepsMax: Int) {
        let patterns = membership.index.subscriptions.keys.compactMap(\.pattern)
        guard !patterns.isEmpty else { return }
        let sizes = Dictionary(patterns.map { ($0.expression, $0.size) }, uniquingKeysWith: max)
        let expressions = sizes.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map(\.key.text)
        let known = Set(membership.topics.values.map(\.name))
        let all = catalog.topicNames
        // The other names count all or not at all, so they need no order.
        let names = all.filter(known.contains).sorted() + all.filter { !known.contains($0) }
        var stepsLeft = stepsMax
        for (position, text) in expressions.enumerated() {
            let share = stepsLeft / (expressions.count - position)
            guard let search = Self.search(names, for: text, stepsMax: share) else { continue }
            stepsLeft -= min(share, search.steps)
            let matches = search.isComplete ? search.matches : search.matches.filter(known.contains)
            topics[text] = matches
            if !search.isComplete { overruns[text] = matches.isEmpty ? .rejected : .frozen }
        }
    }

    private static func search(_ names: [String], for expression: String, stepsMax: Int) -> TopicExpression.Search? {
        do throws(TopicExpression.Invalid) {
            return try TopicExpression(expression).search(names, stepsMax: stepsMax)
        } catch {
            // It compiled when the member sent it. A release with stricter rules must still serve the group's other members.
            return nil
        }
    }
}

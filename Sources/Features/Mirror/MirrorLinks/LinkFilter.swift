import ClusterMetadata
import GroupAssignment

/// Chooses the topics or the groups of a link by their names.
struct LinkFilter: Sendable {
    private static let everything = ".*"

    private let included: [TopicExpression]
    private let excluded: [TopicExpression]

    init(_ included: [String], excluding excluded: [String] = []) throws(TopicExpression.Invalid) {
        self.included = try included.map(TopicExpression.init)
        self.excluded = try excluded.map(TopicExpression.init)
    }

    init(topicsOf link: MirrorLink) { self.init(orNothing: link.settings.topics, excluding: link.settings.excludedTopics) }
    init(groupsOf link: MirrorLink) { self.init(orNothing: link.settings.groups, excluding: link.settings.excludedGroups) }

    /// Every topic that the link does not exclude, whether it mirrors it or not.
    init(notExcludedBy link: MirrorLink) { self.init(orNothing: [Self.everything], excluding: link.settings.excludedTopics) }

    /// For expressions that are validated elsewhere.
    init(orNothing included: [String], excluding excluded: [String] = []) {
        do { try self.init(included, excluding: excluded) } catch { self.init() }
    }

    private init() {
        included = []
        excluded = []
    }

    func includes(_ name: String) -> Bool { !select([name]).isEmpty }

    /// The names that match, in their order.
    func select(_ names: [String], stepsMax: Int = .max) -> [String] {
        func matches(_ expressions: [TopicExpression]) -> Set<String> {
            // No expression matches a name that is not ASCII, but a group may have one.
            Set(expressions.flatMap { $0.text == Self.everything ? names : $0.search(names, stepsMax: stepsMax).matches })
        }
        return names.filter(matches(included).subtracting(matches(excluded)).contains)
    }
}

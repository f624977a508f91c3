/// The values that satisfy several subschemas of one JSON Schema at once. What it reports about them may be too wide, but never too narrow.
final class JSONValueSet {
    /// The `anyOf` or the `oneOf` of a node.
    struct Choice: Hashable {
        var node: Int
        var isOneOf: Bool
    }

    /// Sets with equal keys are equal.
    struct Key: Hashable {
        var nodes: [Int]
        var types = JSONSchema.Types.all
        /// The alternative that the values are known to satisfy.
        var chosen: [Choice: Int] = [:]
    }

    /// How far the search for a difference between two sets looks into alternatives and properties.
    private static let searchDepthMax = 6

    let key: Key
    let nodes: [JSONSchema.Node]
    let required: Set<String>
    private let schema: JSONSchema
    private let budget: StepBudget
    /// Each alternative of the reader that fails asks for them again.
    private var knownAlternatives: [JSONValueSet]?

    init(_ start: Key, in schema: JSONSchema, _ budget: StepBudget) throws {
        var key = start
        key.nodes = try schema.conjuncts(of: start.nodes, budget)
        // Each alternative of a choice holds its own copy of the nodes, so long lists also pay for their memory.
        if key.nodes.count > 32 { try budget.charge(8 * key.nodes.count) }
        let nodes = key.nodes.map { schema.nodes[$0] }
        try budget.charge(nodes.reduce(2) { $0 + $1.assertions.weight })
        for node in nodes { key.types.formIntersection(node.assertions.types) }
        self.key = key
        self.nodes = nodes
        self.schema = schema
        self.budget = budget
        required = Set(nodes.flatMap(\.assertions.required))
    }

    var types: JSONSchema.Types { key.types }

    func narrowed(by more: [Int] = [], to types: JSONSchema.Types = .all) throws -> JSONValueSet {
        try JSONValueSet(Key(nodes: key.nodes + more, types: key.types.intersection(types), chosen: key.chosen), in: schema, budget)
    }

    /// Another set of the same schema.
    func set(of nodes: [Int]) throws -> JSONValueSet { try JSONValueSet(Key(nodes: nodes), in: schema, budget) }

    func property(_ name: String) throws -> JSONValueSet { try set(of: nodes.flatMap { try $0.schemas(for: name, budget) }) }

    /// The only properties that an object can have; nil if it is open.
    func closedNames() throws -> [String]? {
        for node in nodes where node.patternProperties.isEmpty {
            guard let others = node[.additionalProperties], try self.set(of: [others]).types.isEmpty else { continue }
            for name in node.properties.keys { try budget.charge(name) }
            return node.properties.keys.sorted()
        }
        return nil
    }

    /// True only if the subschemas accept every object that has these properties, and whose properties are each valid.
    func checksOnlyProperties(given present: Set<String>) -> Bool {
        for node in nodes {
            let rules = node.assertions
            guard node.anyOf.isEmpty, node.oneOf.isEmpty, node.dependentSchemas.isEmpty, rules.dependentRequired.isEmpty,
                rules.values == nil, rules.outsideReference == nil, rules.propertyCount == JSONSchema.Count(),
                node.subschemas.keys.allSatisfy({ $0 == .additionalProperties })
            else { return false }
        }
        return types.contains(.object) && required.isSubset(of: present)
    }

    func item(at index: Int) throws -> JSONValueSet {
        try budget.charge(nodes.count)
        return try set(of: nodes.compactMap { $0.item(at: index) })
    }

    func count(_ path: KeyPath<JSONSchema.Assertions, JSONSchema.Count>) -> JSONSchema.Count {
        let counts = nodes.map { $0.assertions[keyPath: path] }
        return JSONSchema.Count(min: counts.map(\.min).max() ?? 0, max: counts.map(\.max).min() ?? .max)
    }

    /// A set for each alternative of the first choice that is still open; nil if there is none.
    func alternatives() throws -> [JSONValueSet]? {
        if let knownAlternatives { return knownAlternatives }
        for (index, node) in zip(key.nodes, nodes) {
            for (branches, isOneOf) in [(node.oneOf, true), (node.anyOf, false)] where !branches.isEmpty {
                let choice = Choice(node: index, isOneOf: isOneOf)
                guard key.chosen[choice] == nil else { continue }
                knownAlternatives = try branches.map { branch in
                    var next = key
                    next.nodes.append(branch)
                    next.chosen[choice] = branch
                    return try JSONValueSet(next, in: schema, budget)
                }
                return knownAlternatives
            }
        }
        return nil
    }

    /// Subschemas that none of the values satisfies.
    var excluded: [Int] {
        zip(key.nodes, nodes).flatMap { index, node -> [Int] in
            let others = key.chosen[Choice(node: index, isOneOf: true)].map { chosen in node.oneOf.filter { $0 != chosen } } ?? []
            return others + (node[.not].map { [$0] } ?? [])
        }
    }

    func contains(_ value: JSONValue, depth: Int) throws -> Bool {
        let validator = JSONValidator(schema: schema, budget: budget)
        return try types.contains(JSONValidator.type(of: value))
            && key.nodes.allSatisfy { try validator.accepts(value, as: $0, depth: depth) }
    }

    /// Nil unless the schema lists the values.
    func listedValues(depth: Int) throws -> [JSONValue]? {
        let listed: [String: JSONValue]? = nodes.compactMap(\.assertions.values).first
        if let listed { for identity in listed.keys { try budget.charge(identity.utf8.count / 32) } }
        var values = listed?.sorted { $0.key < $1.key }.map(\.value)
        if values == nil, types.isSubset(of: [.null, .boolean]) { values = ["null", "true", "false"].map(JSONValue.literal) }
        try budget.charge(values?.count ?? 0)
        return try values?.filter { try contains($0, depth: depth) }
    }

    /// The `identity` of each value of an `enum` or a `const`, in order. Other keywords may exclude some of them.
    func listedIdentities() throws -> [String]? {
        guard let listed = nodes.compactMap(\.assertions.values).first else { return nil }
        for identity in listed.keys { try budget.charge(identity) }
        return listed.keys.sorted()
    }

    /// The values that are in both sets; nil unless one of them lists its values.
    func listedValues(alsoIn other: JSONValueSet, depth: Int) throws -> [JSONValue]? {
        for (one, two) in [(self, other), (other, self)] {
            if let values = try one.listedValues(depth: depth) { return try values.filter { try two.contains($0, depth: depth) } }
        }
        return nil
    }

    /// True only if no value is in both sets.
    func isDisjoint(from other: JSONValueSet, depth: Int, searchDepth: Int = 0) throws -> Bool {
        var shared = types.intersection(other.types)
        let bounds = (nodes + other.nodes).flatMap(\.assertions.bounds)
        try budget.charge(nodes.count + other.nodes.count + bounds.count * bounds.count)
        if bounds.contains(where: { one in bounds.contains { $0.isUpper != one.isUpper && !$0.admits(one.value) } }) {
            shared.subtract(.number)
        }
        for (type, path) in [(JSONSchema.Types.string, \JSONSchema.Assertions.length), (.array, \.itemCount)] {
            if count(path).max < other.count(path).min || other.count(path).max < count(path).min { shared.subtract(type) }
        }
        if shared.isEmpty { return true }
        for (one, two) in [(self, other), (other, self)] {
            if let values = try one.listedValues(depth: depth) { return try !values.contains { try two.contains($0, depth: depth) } }
        }
        guard searchDepth < Self.searchDepthMax else { return false }
        for name in shared == .object ? required.union(other.required).sorted() : [] {
            if try property(name).isDisjoint(from: other.property(name), depth: depth, searchDepth: searchDepth + 2) { return true }
        }
        for (one, two) in [(self, other), (other, self)] {
            guard let parts = try one.alternatives() else { continue }
            return try parts.allSatisfy { try $0.isDisjoint(from: two, depth: depth, searchDepth: searchDepth + 1) }
        }
        return false
    }
}

/// The alternatives of an `anyOf` or a `oneOf`, indexed by the property that tells them apart.
struct JSONAlternatives {
    let branches: [Int]
    /// The property that most alternatives require and limit to listed values.
    private let discriminator: String?
    /// The positions of the alternatives that allow a value of it, by the value's `identity`.
    private var positions: [String: [Int]] = [:]
    /// The positions of the alternatives that do not require it, or do not list its values.
    private var unindexed: [Int] = []

    init(_ branches: [Int], in schema: JSONSchema, _ budget: StepBudget) throws {
        var tags: [[String: [String]]] = []
        var counts: [String: Int] = [:]
        for branch in branches {
            let values = try JSONValueSet(JSONValueSet.Key(nodes: [branch]), in: schema, budget)
            var own: [String: [String]] = [:]
            for name in values.required.sorted() { own[name] = try values.property(name).listedIdentities() }
            // A property with the same values in every alternative tells nothing apart.
            for (name, identities) in own where identities != tags.last?[name] { counts[name, default: 0] += 1 }
            tags.append(own)
        }
        self.branches = branches
        discriminator = counts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        for (position, own) in tags.enumerated() {
            guard let discriminator, let identities = own[discriminator] else {
                unindexed.append(position)
                continue
            }
            for identity in identities { positions[identity, default: []].append(position) }
        }
    }

    /// The alternatives in their order, without some that accept none of the values.
    func candidates(for values: JSONValueSet, _ budget: StepBudget) throws -> [Int] {
        guard values.types == .object, let discriminator, let identities = try values.property(discriminator).listedIdentities() else {
            return branches
        }
        try budget.charge(unindexed.count)
        var found = Set(unindexed)
        for identity in identities {
            let matches = positions[identity] ?? []
            try budget.charge(matches.count)
            found.formUnion(matches)
        }
        return found.sorted().map { branches[$0] }
    }
}

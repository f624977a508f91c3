/// Proves that the reader's JSON Schema accepts every document of the writer's. What it cannot prove, it calls incompatible.
///
/// The lenient policy assumes that documents have only the properties that their schema declares, that readers ignore others and fill in
/// defaults, and that the alternatives of a `oneOf` do not overlap.
final class JSONCompatibility {
    /// Their paths are relative to the value that is compared.
    typealias Findings = [Incompatibility]

    private struct Claim: Hashable {
        var read: Int
        var written: JSONValueSet.Key
    }

    let reader: JSONSchema
    let direction: CompatibilityDirection
    let isLenient: Bool
    let budget: StepBudget
    private let writer: JSONSchema
    /// A claim that is being checked counts as proven, which ends the recursion of recursive schemas.
    private var results: [Claim: Findings] = [:]
    /// In the order of their proofs. Those that may rest on an assumption are forgotten if it fails.
    private var proven: [Claim] = []
    private var reused: Set<Claim> = []
    private var sameness: [[Int]: Bool] = [:]
    private var choices: [JSONValueSet.Choice: JSONAlternatives] = [:]
    private(set) var depth = 0
    /// A negation is compared with the roles reversed. That happens only once, or a recursive schema would never end.
    private var mayReverse = true

    init(reader: JSONSchema, writer: JSONSchema, _ direction: CompatibilityDirection, lenient: Bool, _ budget: StepBudget) {
        self.reader = reader
        self.writer = writer
        self.direction = direction
        isLenient = lenient
        self.budget = budget
    }

    func check() throws -> Findings {
        try compare(JSONSchema.root, JSONValueSet(JSONValueSet.Key(nodes: [JSONSchema.root]), in: writer, budget), at: "$")
    }

    /// Why the reader's subschema may reject some of the values.
    /// - Parameter step: goes before the paths of the findings.
    func compare(_ read: Int, _ written: JSONValueSet, at step: String = "") throws -> Findings {
        try budget.charge(2 + written.nodes.count)
        let claim = Claim(read: read, written: written.key)
        var findings = results[claim] ?? []
        if results[claim] != nil {
            reused.insert(claim)
        } else if !written.types.isEmpty, try !written.key.nodes.contains(where: { try isSame(read, $0) }) {
            depth += 1
            defer { depth -= 1 }
            try JSONSchema.check(depth: depth)
            let start = proven.count
            results[claim] = []
            findings = Array(try compareByCases(read, written).prefix(Incompatibility.reportedMax))
            results[claim] = findings
            if findings.isEmpty { proven.append(claim) }
            while !findings.isEmpty, reused.contains(claim), proven.count > start { results[proven.removeLast()] = nil }
        }
        try budget.charge(4 * findings.count)
        for index in findings.indices where !step.isEmpty { findings[index].path = (step.excerpt() + findings[index].path).excerpt(300) }
        return findings
    }

    func readerSet(of nodes: [Int]) throws -> JSONValueSet { try JSONValueSet(JSONValueSet.Key(nodes: nodes), in: reader, budget) }

    /// Whether two subschemas are the same apart from annotations.
    func isSame(_ read: Int, _ written: Int) throws -> Bool {
        let start = [read, written]
        var open = ArraySlice([start])
        var parents = [start: [Int]()]
        while let pair = open.popFirst() {
            try budget.charge()
            if sameness[pair] == true { continue }
            guard sameness[pair] == nil, let children = try matchingChildren(reader.nodes[pair[0]], writer.nodes[pair[1]]) else {
                for outer in sequence(first: pair, next: { parents[$0] }) { sameness[outer] = false }
                return false
            }
            for child in children where parents[child] == nil {
                parents[child] = pair
                open.append(child)
            }
        }
        for pair in parents.keys { sameness[pair] = true }
        return true
    }

    private func matchingChildren(_ one: JSONSchema.Node, _ other: JSONSchema.Node) throws -> [[Int]]? {
        let cost: Int? = one.assertions.values?.keys.reduce(0) { (sum: Int, value: String) -> Int in sum + 1 + value.utf8.count / 32 }
        try budget.charge(cost ?? 0)
        try budget.charge(one.assertions.weight)
        guard one.assertions == other.assertions, one.properties.count == other.properties.count else { return nil }
        let first = one.links
        let second = other.links
        for link in first + second { try budget.charge(link.label) }
        return first.map(\.label) == second.map(\.label) ? zip(first, second).map { [$0.node, $1.node] } : nil
    }

    private func compareByCases(_ read: Int, _ written: JSONValueSet) throws -> Findings {
        if let values = try written.listedValues(depth: depth) { return try compare(read, with: values) }
        var findings = try JSONKeywordComparison(self, read, written).findings()
        for part in reader.nodes[read].allOf { findings += try compare(part, written) }
        findings += try compareConditions(reader.nodes[read].subschemas, written)
        let anyOf = reader.nodes[read].anyOf
        let oneOf = reader.nodes[read].oneOf
        findings += try compareChoice(anyOf, as: JSONValueSet.Choice(node: read, isOneOf: false), written)
        findings += try compareChoice(oneOf, as: JSONValueSet.Choice(node: read, isOneOf: true), written)
        if findings.isEmpty { return [] }
        // What cannot be proven for all values at once may hold for each alternative, or for each type.
        var cases = try written.alternatives()
        if cases == nil, anyOf.count + oneOf.count > 0, written.types.each.count > 1 {
            cases = try written.types.each.map { try written.narrowed(to: $0) }
        }
        for part in cases ?? [] {
            findings = try compare(read, part)
            if !findings.isEmpty { break }
        }
        return findings
    }

    private func compare(_ read: Int, with values: [JSONValue]) throws -> Findings {
        let accepted = try readerSet(of: [read])
        let rejected = try values.filter { try !accepted.contains($0, depth: depth) }
        guard let first = rejected.first else { return [] }
        let code = try accepted.types.contains(JSONValidator.type(of: first)) ? "ENUM_ARRAY_NARROWED" : "TYPE_NARROWED"
        let list = rejected.prefix(5).map(\.summary).joined(separator: ", ")
        let remedy = direction.choose("keep allowing every old value", "allow no new values")
        return [Incompatibility(code, "\(direction.reader) rejects \(list), which \(direction.writer) allows", remedy: remedy)]
    }

    private func compareChoice(_ all: [Int], as choice: JSONValueSet.Choice, _ written: JSONValueSet) throws -> Findings {
        guard !all.isEmpty else { return [] }
        let alternatives = try choices[choice] ?? JSONAlternatives(all, in: reader, budget)
        choices[choice] = alternatives
        let candidates = try alternatives.candidates(for: written, budget)
        // Without a candidate, the closest alternative explains the failure.
        let branches = candidates.isEmpty ? all : candidates
        var closest: Findings?
        // Most alternatives are unchanged, and comparing each with all others would use up the budget.
        let unchanged = try branches.first { branch in try written.key.chosen.values.sorted().contains { try isSame(branch, $0) } }
        for branch in unchanged.map({ [$0] }) ?? branches {
            let isUnrelated = try readerSet(of: [branch]).types.isDisjoint(with: written.types)
            if isUnrelated { continue }
            let findings = try compare(branch, written)
            if findings.isEmpty {
                guard choice.isOneOf, !isLenient else { return [] }
                let rival = try candidates.first { try $0 != branch && !rejectsAll($0, written) }
                return rival.flatMap { all.firstIndex(of: $0) }.map { [overlap(withAlternative: $0)] } ?? []
            }
            if findings.count < closest?.count ?? .max { closest = findings }
        }
        let problem = "no alternative of \(direction.reader) accepts \(written.types), which \(direction.writer) allows"
        return closest ?? [
            Incompatibility("SUM_TYPE_NARROWED", problem, remedy: direction.choose("keep the alternative", "add no alternative"))
        ]
    }

    private func overlap(withAlternative other: Int) -> Incompatibility {
        let problem =
            "a value of \(direction.writer) may also match alternative \(other + 1) of oneOf in \(direction.reader), and two matches are invalid"
        let remedy = "use anyOf, tell the alternatives apart by a required property, or set compatibilityPolicy to LENIENT"
        return Incompatibility("COMBINED_TYPE_SUBSCHEMAS_CHANGED", problem, remedy: remedy)
    }

    /// True only if the reader's subschema accepts none of the values.
    private func rejectsAll(_ read: Int, _ written: JSONValueSet) throws -> Bool {
        let accepted = try JSONValueSet(JSONValueSet.Key(nodes: [read], types: written.types), in: reader, budget)
        if try written.isDisjoint(from: accepted, depth: depth) { return true }
        if try written.excluded.contains(where: { try isSame(read, $0) }) { return true }
        guard mayReverse else { return false }
        let reverse = JSONCompatibility(reader: writer, writer: reader, direction, lenient: false, budget)
        reverse.depth = depth
        reverse.mayReverse = false
        if try written.excluded.contains(where: { try reverse.compare($0, accepted).isEmpty }) { return true }
        // Closed objects overlap unless a required property tells them apart. That is harmless if the writer excludes the overlap too.
        guard written.types.intersection(accepted.types) == .object, let names = try written.closedNames() else { return false }
        for node in written.excluded {
            let rival = try written.set(of: [node])
            guard rival.checksOnlyProperties(given: written.required.union(accepted.required)) else { continue }
            let coversOverlap = try names.allSatisfy { (name: String) throws -> Bool in
                let (values, allowed) = try (accepted.property(name), rival.property(name))
                // A value that is new in an enum is not in the overlap, unless the writer's alternative has it too.
                if let shared = try values.listedValues(alsoIn: written.property(name), depth: depth) {
                    return try shared.allSatisfy { try allowed.contains($0, depth: depth) }
                }
                return try allowed.key.nodes.allSatisfy { try reverse.compare($0, values).isEmpty }
            }
            if coversOverlap { return true }
        }
        return false
    }

    private func compareConditions(_ read: [JSONSchema.Keyword: Int], _ written: JSONValueSet) throws -> Findings {
        var findings = Findings()
        if let excluded = read[.not], try !rejectsAll(excluded, written) {
            let problem = "\"not\" in \(direction.reader) may exclude values that \(direction.writer) allows"
            findings.append(
                Incompatibility("NOT_TYPE_EXTENDED", problem, remedy: direction.choose("exclude no more than before", "keep it")))
        }
        guard let condition = read[.if] else { return findings }
        let twins = try written.nodes.filter { try $0[.if].map { try isSame(condition, $0) } == true }.map(\.subschemas)
        if let branch = read[.then], try !rejectsAll(condition, written) {
            findings += try compare(branch, written.narrowed(by: twins.flatMap { [$0[.if], $0[.then]] }.compactMap(\.self)))
        }
        if let branch = read[.else], try !written.key.nodes.contains(where: { try isSame(condition, $0) }) {
            findings += try compare(branch, written.narrowed(by: twins.compactMap { $0[.else] }))
        }
        return findings
    }
}

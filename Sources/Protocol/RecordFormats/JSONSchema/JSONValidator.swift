/// Checks a document against a JSON Schema.
struct JSONValidator {
    /// The positions of the members or items that a subschema has looked at, for the `unevaluated` keywords.
    private typealias Evaluated = [Int]

    let schema: JSONSchema
    let budget: StepBudget

    func check(_ value: JSONValue) throws {
        try value.checkMarks(inValues: false)
        _ = try check(value, JSONSchema.root, depth: 0)
    }

    func accepts(_ value: JSONValue, as node: Int, depth: Int) throws -> Bool { try attempt(value, node, depth: depth) != nil }

    static func type(of value: JSONValue) throws -> JSONSchema.Types {
        switch value {
        case .string: return .string
        case .array: return .array
        case .object: return .object
        case .literal("null"): return .null
        case .literal("true"), .literal("false"): return .boolean
        case .literal:
            if value.integer != nil { return .integer }
            guard let number = value.number else { throw FormatError.overLimit("a number has too many digits") }
            return number.isInteger ? .integer : .fraction
        }
    }

    /// Nil if the value is not valid.
    private func attempt(_ value: JSONValue, _ node: Int, depth: Int) throws -> Evaluated? {
        do { return try check(value, node, depth: depth) } catch let error as FormatError where !error.isOverLimit { return nil }
    }

    private func check(_ value: JSONValue, _ index: Int, depth: Int) throws -> Evaluated {
        try JSONSchema.check(depth: depth)
        try checkAssertions(value, schema.nodes[index].assertions)
        var evaluated = try checkCombinations(value, index, depth: depth + 1)
        if let members = value.members { try checkMembers(members, index, &evaluated, depth: depth + 1) }
        if let items = value.items { try checkItems(items, index, &evaluated, depth: depth + 1) }
        try budget.charge(evaluated.count / 64)
        return evaluated
    }

    private func checkCombinations(_ value: JSONValue, _ index: Int, depth: Int) throws -> Evaluated {
        var evaluated = Evaluated()
        for part in schema.nodes[index].allOf { evaluated += try check(value, part, depth: depth) }
        evaluated += try checkChoice(value, schema.nodes[index].anyOf, "anyOf", depth: depth)
        evaluated += try checkChoice(value, schema.nodes[index].oneOf, "oneOf", depth: depth)
        let subschemas = schema.nodes[index].subschemas
        if let excluded = subschemas[.not], try accepts(value, as: excluded, depth: depth) {
            throw FormatError("\"not\" excludes \(value.summary)")
        }
        if let condition = subschemas[.if] {
            let outcome = try attempt(value, condition, depth: depth)
            evaluated += outcome ?? []
            if let branch = subschemas[outcome == nil ? .else : .then] { evaluated += try check(value, branch, depth: depth) }
        }
        for (name, part) in schema.nodes[index].dependentSchemas {
            let searchSteps: Int = 1 + (value.members?.count ?? 0) / 8
            try budget.charge(searchSteps * (1 + name.utf8.count / 32))
            if value[name] != nil { evaluated += try check(value, part, depth: depth) }
        }
        return evaluated
    }

    private func checkChoice(_ value: JSONValue, _ branches: [Int], _ keyword: String, depth: Int) throws -> Evaluated {
        guard !branches.isEmpty else { return [] }
        var evaluated = Evaluated()
        var errors: [FormatError] = []
        for branch in branches {
            do { evaluated += try check(value, branch, depth: depth) } catch let error as FormatError where !error.isOverLimit {
                errors.append(error)
            }
        }
        if errors.count == branches.count {
            // If only one alternative got as far as a field, that is the one that was meant.
            let inner = errors.filter { !$0.field.isEmpty }
            if inner.count == 1 { throw inner[0] }
            throw FormatError(
                "no alternative of \(keyword) matches: \(errors.prefix(3).map { $0.located.excerpt(150) }.joined(separator: "; "))")
        }
        guard keyword == "anyOf" || errors.count == branches.count - 1 else { throw FormatError("several alternatives of oneOf match") }
        return evaluated
    }

    private func checkMembers(_ members: [JSONValue.Member], _ index: Int, _ evaluated: inout Evaluated, depth: Int) throws {
        let subschemas = schema.nodes[index].subschemas
        let known = subschemas[.unevaluatedProperties] == nil ? [] : Set(evaluated)
        for (position, member) in members.enumerated() {
            do {
                var parts = try schema.nodes[index].schemas(for: member.name, budget)
                if parts.isEmpty, let rest = subschemas[.unevaluatedProperties], !known.contains(position) { parts = [rest] }
                if let names = subschemas[.propertyNames] { _ = try check(.string(member.name), names, depth: depth) }
                for part in parts { _ = try check(member.value, part, depth: depth) }
                if !parts.isEmpty { evaluated.append(position) }
            } catch let error as FormatError {
                throw error.inside(".\(member.name)")
            }
        }
    }

    private func checkItems(_ items: [JSONValue], _ index: Int, _ evaluated: inout Evaluated, depth: Int) throws {
        let subschemas = schema.nodes[index].subschemas
        if let wanted = subschemas[.contains] {
            let matches = try items.indices.filter { try accepts(items[$0], as: wanted, depth: depth) }
            try check(matches.count, schema.nodes[index].assertions.containsCount, "items that match \"contains\"")
            evaluated += matches
        }
        try budget.charge(items.count / 8)
        let known = subschemas[.unevaluatedItems] == nil ? [] : Set(evaluated)
        for position in items.indices {
            guard let part = schema.nodes[index].item(at: position) ?? (known.contains(position) ? nil : subschemas[.unevaluatedItems])
            else { continue }
            _ = try FormatError.inside("[\(position)]") { try check(items[position], part, depth: depth) }
            evaluated.append(position)
        }
    }

    // MARK: - Assertions

    private func check(_ count: Int, _ allowed: JSONSchema.Count, _ unit: String) throws {
        if count < allowed.min { throw FormatError("it has \(count) \(unit), but needs at least \(allowed.min)") }
        if count > allowed.max { throw FormatError("it has \(count) \(unit), but may have at most \(allowed.max)") }
    }

    private func identity(of value: JSONValue) throws -> String {
        let identity = value.identity
        try budget.charge(1 + identity.utf8.count / 4)
        return identity
    }

    private func checkAssertions(_ value: JSONValue, _ rules: JSONSchema.Assertions) throws {
        try budget.charge(value.literal ?? "")
        guard !rules.types.isEmpty else { throw FormatError("the schema does not allow it") }
        guard rules.types.contains(try Self.type(of: value)) else { throw value.mismatch(expected: rules.types.description) }
        if let values = rules.values, values[try identity(of: value)] == nil {
            throw value.mismatch(
                expected: values.count > 5 ? "a value of the enum" : values.values.map(\.summary).sorted().joined(separator: " or "))
        }
        switch value {
        case .literal:
            guard !rules.bounds.isEmpty || rules.multipleOf != nil, let number = value.number else { return }
            for bound in rules.bounds where !bound.admits(number) { throw value.mismatch(expected: "a number that is \(bound)") }
            if let step = rules.multipleOf, !number.isMultiple(of: step) { throw value.mismatch(expected: "a multiple of \(step)") }
        case .string(let text):
            if rules.length != JSONSchema.Count() {
                try budget.charge(text)
                try check(text.unicodeScalars.count, rules.length, "characters")
            }
            if let pattern = rules.pattern, try !pattern.matches(text, budget) {
                throw value.mismatch(expected: "a match of \(pattern.text.excerpt())")
            }
        case .array(let items):
            try check(items.count, rules.itemCount, "items")
            if rules.uniqueItems, try Set(items.map(identity)).count < items.count { throw FormatError("its items are not unique") }
        case .object(let members):
            try check(members.count, rules.propertyCount, "properties")
            guard !rules.required.isEmpty || !rules.dependentRequired.isEmpty else { return }
            try budget.charge(members.reduce(rules.weight) { $0 + 1 + $1.name.utf8.count / 32 })
            let names = Set(members.map(\.name))
            for name in rules.required + rules.dependentRequired.filter({ names.contains($0[0]) }).map({ $0[1] })
            where !names.contains(name) {
                throw FormatError("it is required, but missing").inside(".\(name)")
            }
        }
    }
}

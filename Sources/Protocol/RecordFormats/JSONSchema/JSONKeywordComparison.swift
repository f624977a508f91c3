/// The part of `JSONCompatibility` that compares one subschema's keywords for numbers, strings, arrays and objects.
final class JSONKeywordComparison {
    private let checker: JSONCompatibility
    private let read: JSONSchema.Node
    private let written: JSONValueSet
    private var found: [Incompatibility] = []

    init(_ checker: JSONCompatibility, _ read: Int, _ written: JSONValueSet) {
        self.checker = checker
        self.read = checker.reader.nodes[read]
        self.written = written
    }

    private var direction: CompatibilityDirection { checker.direction }

    func findings() throws -> [Incompatibility] {
        try checker.budget.charge(written.nodes.reduce(4 + read.assertions.weight) { $0 + $1.assertions.weight })
        let types = written.types.intersection(read.assertions.types)
        compareTypes()
        if !types.isDisjoint(with: .number) { compareNumbers() }
        if types.contains(.string) { compareStrings() }
        if types.contains(.array) { try compareArrays() }
        if types.contains(.object) {
            try compareRequirements()
            try compareNamedProperties()
            try compareOtherProperties()
        }
        return found
    }

    private func report(_ code: String, at path: String = "", _ problem: String, _ remedy: String) {
        if found.count < Incompatibility.reportedMax { found.append(Incompatibility(code, at: path, problem, remedy: remedy)) }
    }

    /// Reports a constraint of the reader that the writer does not guarantee.
    private func reportStricter(_ code: String, at path: String = "", _ constraint: String, writer: String? = nil) {
        let problem = "\(direction.reader) requires \(constraint), but \(direction.writer) \(writer.map { "has \($0)" } ?? "does not")"
        report(
            code, at: path, problem, direction.choose("a constraint may only be loosened or removed", "keep the constraint, or tighten it"))
    }

    private func isGuaranteed(_ test: (JSONSchema.Assertions) -> Bool) -> Bool { written.nodes.contains { test($0.assertions) } }

    private func compareTypes() {
        let rules = read.assertions
        if !written.types.isSubset(of: rules.types) {
            report(
                written.types.isDisjoint(with: rules.types) ? "TYPE_CHANGED" : "TYPE_NARROWED",
                "the type changes \(direction.change(reader: rules.types.description, writer: written.types.description))",
                direction.choose("also allow \(written.types)", "allow only \(rules.types)"))
        } else if rules.values != nil {
            reportStricter("ENUM_ARRAY_NARROWED", "one of the values of an enum")
        }
        if let reference = rules.outsideReference, !isGuaranteed({ $0.outsideReference == reference }) {
            reportStricter("SCHEMA_ADDED", "the schema \(reference.excerpt())")
        }
    }

    private func compare(_ allowed: JSONSchema.Count, _ actual: JSONSchema.Count, _ suffix: String) {
        if actual.min < allowed.min {
            let code = "MIN_\(suffix.uppercased())_\(actual.min == 0 ? "ADDED" : "INCREASED")"
            reportStricter(code, "min\(suffix) \(allowed.min)", writer: actual.min == 0 ? nil : String(actual.min))
        }
        if actual.max > allowed.max {
            let code = "MAX_\(suffix.uppercased())_\(actual.max == .max ? "ADDED" : "DECREASED")"
            reportStricter(code, "max\(suffix) \(allowed.max)", writer: actual.max == .max ? nil : String(actual.max))
        }
    }

    private func compareNumbers() {
        let bounds = written.nodes.flatMap(\.assertions.bounds)
        for bound in read.assertions.bounds where !bounds.contains(where: { $0.implies(bound) }) {
            let other = bounds.first { $0.isUpper == bound.isUpper }
            let change = other == nil ? "ADDED" : bound.isUpper ? "DECREASED" : "INCREASED"
            let code = "\(bound.isExclusive ? "EXCLUSIVE_" : "")\(bound.isUpper ? "MAXIMUM" : "MINIMUM")_\(change)"
            reportStricter(code, "a number that is \(bound)", writer: other?.description)
        }
        guard let step = read.assertions.multipleOf else { return }
        let steps = written.nodes.compactMap(\.assertions.multipleOf)
        let dividesIntegers = !written.types.contains(.fraction) && JSONNumber("1")?.isMultiple(of: step) == true
        if !dividesIntegers, !steps.contains(where: { $0.isMultiple(of: step) }) {
            reportStricter(
                steps.isEmpty ? "MULTIPLE_OF_ADDED" : "MULTIPLE_OF_CHANGED", "multipleOf \(step)", writer: steps.first?.description)
        }
    }

    private func compareStrings() {
        compare(read.assertions.length, written.count(\.length), "Length")
        let patterns = written.nodes.compactMap(\.assertions.pattern)
        guard let pattern = read.assertions.pattern, !patterns.contains(pattern) else { return }
        guard let other = patterns.first else { return reportStricter("PATTERN_ADDED", "the pattern \(pattern.text.excerpt())") }
        report(
            "PATTERN_CHANGED", "the pattern changes \(direction.change(reader: pattern.text, writer: other.text))",
            direction.choose("keep it, remove it, or list both in anyOf", "keep it, or list both in allOf"))
    }

    // MARK: - Arrays

    private func compareArrays() throws {
        var count = written.count(\.itemCount)
        let listed = max(read.prefixItems.count, written.nodes.map(\.prefixItems.count).max() ?? 0)
        // The last position stands for all that follow.
        for position in 0...listed where position < count.max {
            let items = try written.item(at: position)
            if items.types.isEmpty { count.max = position }
            if let part = read.item(at: position) {
                found += try checker.compare(part, items, at: position == listed ? "[]" : "[\(position)]")
            }
        }
        compare(read.assertions.itemCount, count, "Items")
        if read.assertions.uniqueItems, count.max > 1, !isGuaranteed(\.uniqueItems) { reportStricter("UNIQUE_ITEMS_ADDED", "unique items") }
        try compareContains()
        try compareUnevaluated(.unevaluatedItems)
    }

    private func compareContains() throws {
        guard let wanted = read[.contains] else { return }
        let allowed = read.assertions.containsCount
        for node in written.nodes where node.assertions.containsCount.min >= allowed.min && node.assertions.containsCount.max <= allowed.max
        {
            guard let other = node[.contains] else { continue }
            // With an upper limit, a wider subschema could match too many items.
            if try allowed.max == .max ? checker.compare(wanted, written.set(of: [other])).isEmpty : checker.isSame(wanted, other) {
                return
            }
        }
        reportStricter("CONTAINS_CHANGED", "these items for \"contains\"")
    }

    private func compareUnevaluated(_ keyword: JSONSchema.Keyword) throws {
        guard let rest = read[keyword], !checker.isLenient, try !checker.compare(rest, written.set(of: [])).isEmpty else { return }
        let problem = "the effect of the change on \(keyword.rawValue) cannot be checked"
        report("UNEVALUATED_CHANGED", problem, "keep this part unchanged, or set compatibilityPolicy to LENIENT")
    }

    // MARK: - Objects

    private func compareRequirements() throws {
        var count = written.count(\.propertyCount)
        count.min = max(count.min, written.required.count)
        compare(read.assertions.propertyCount, count, "Properties")
        for name in read.assertions.required where !written.required.contains(name) {
            if checker.isLenient, let node = read.properties[name], checker.reader.nodes[node].hasDefault { continue }
            let problem = "\(direction.reader) requires the property, but documents of \(direction.writer) may lack it"
            report("REQUIRED_ATTRIBUTE_ADDED", at: ".\(name)", problem, direction.choose("make it optional", "keep it required"))
        }
        let known = Set(written.nodes.flatMap(\.assertions.dependentRequired))
        for pair in read.assertions.dependentRequired where !known.contains(pair) && !written.required.contains(pair[1]) {
            if try written.property(pair[0]).types.isEmpty { continue }
            reportStricter("DEPENDENCY_ARRAY_EXTENDED", at: ".\(pair[0])", "\(pair[1].excerpt()) along with it")
        }
        for (name, part) in read.dependentSchemas where try !written.property(name).types.isEmpty {
            let others = written.nodes.flatMap(\.dependentSchemas)
            try checker.budget.charge(others.count)
            found += try checker.compare(part, written.narrowed(by: others.filter { $0.name == name }.map(\.node), to: .object))
        }
    }

    private func compareNamedProperties() throws {
        for name in Set(Array(read.properties.keys) + written.nodes.flatMap(\.properties.keys)).sorted() {
            let parts = try read.schemas(for: name, checker.budget)
            let values = try written.property(name)
            var findings: [Incompatibility] = []
            for part in parts { findings += try checker.compare(part, values, at: ".\(name)") }
            if !findings.isEmpty { try explain(findings, of: name, parts, values) }
        }
    }

    /// A property that only one schema declares needs an explanation of open and closed objects, not one of its type.
    private func explain(_ findings: [Incompatibility], of name: String, _ parts: [Int], _ values: JSONValueSet) throws {
        let isUndeclared = written.nodes.allSatisfy { $0.properties[name] == nil }
        if isUndeclared, try values.key.nodes.allSatisfy({ try checker.isSame(JSONSchema.anything, $0) }) {
            // An alternative that is still open may declare it.
            if checker.isLenient, try written.alternatives() == nil { return }
            report(
                "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", at: ".\(name)",
                "the property is \(direction.choose("added to", "removed from")) an open object, so documents of \(direction.writer) may have any value in it",
                direction.choose(
                    "set compatibilityPolicy to LENIENT, or begin a subject with \"additionalProperties\": false",
                    "keep it, or set compatibilityPolicy to LENIENT"))
        } else if read.properties[name] == nil, try checker.readerSet(of: parts).types.isEmpty {
            if checker.isLenient { return }
            report(
                "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", at: ".\(name)",
                "the property is \(direction.choose("removed from", "added to")) a closed object, so \(direction.reader) rejects documents that have it",
                "\(direction.choose("keep it as an optional property", "use the level BACKWARD")), or set compatibilityPolicy to LENIENT")
        } else {
            found += findings
        }
    }

    /// The properties that neither schema names. Different patterns are assumed to overlap.
    private func compareOtherProperties() throws {
        let owners = written.nodes.filter { $0[.additionalProperties] != nil }
        let patterns = written.nodes.flatMap(\.patternProperties)
        let weight: Int = read.patternProperties.reduce(1) { $0 + 1 + $1.pattern.text.utf8.count / 32 }
        try checker.budget.charge(weight * (1 + patterns.count))
        // Any one of the writer's subschemas limits all such properties.
        func check(_ part: Int, except covered: [SchemaPattern]) throws -> [Incompatibility] {
            var findings = checker.isLenient || !owners.isEmpty ? [] : try checker.compare(part, written.set(of: []), at: ".*")
            for owner in owners {
                let sources =
                    owner.patternProperties.filter { !covered.contains($0.pattern) }.map(\.node) + [
                        owner[.additionalProperties] ?? JSONSchema.anything
                    ]
                findings = try sources.flatMap { try checker.compare(part, written.set(of: [$0]), at: ".*") }
                if findings.isEmpty { break }
            }
            return findings
        }
        for (pattern, part) in read.patternProperties {
            let twins = patterns.filter { $0.pattern == pattern }.map(\.node)
            found += try twins.isEmpty ? check(part, except: []) : checker.compare(part, written.set(of: twins), at: "./\(pattern.text)/")
        }
        if let part = read[.additionalProperties] {
            let findings = try check(part, except: read.patternProperties.map(\.pattern))
            if try !checker.readerSet(of: [part]).types.isEmpty {
                found += findings
            } else if !findings.isEmpty, !checker.isLenient {
                reportStricter("ADDITIONAL_PROPERTIES_REMOVED", "that there are no additional properties")
            }
        }
        if let part = read[.propertyNames], try !isClosed(toNamesOutside: part) {
            let names = try written.set(of: written.nodes.compactMap { $0[.propertyNames] }).narrowed(to: .string)
            found += try checker.compare(part, names, at: " (property names)")
        }
        try compareUnevaluated(.unevaluatedProperties)
    }

    /// Whether the writer lists all its properties, and the reader's subschema accepts their names.
    private func isClosed(toNamesOutside part: Int) throws -> Bool {
        guard let names = try written.closedNames() else { return false }
        let accepted = try checker.readerSet(of: [part])
        return try names.allSatisfy { try accepted.contains(.string($0), depth: checker.depth) }
    }
}

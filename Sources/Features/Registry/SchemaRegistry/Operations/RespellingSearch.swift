import KafkaProtocol
import RecordFormats

/// Finds the version that has a submitted schema in another spelling.
struct RespellingSearch {
    /// The closest comes first.
    private enum Likeness: Comparable {
        case canonical, equivalent, canonicalWhenReduced, equivalentWhenReduced
    }

    /// Older versions than these are parsed only if they were imported.
    private static let recentMax = 100

    private let content: SchemaContent
    private let parsed: ParsedSchema
    private let normalizes: Bool
    private let budget: CheckBudget

    init(for content: SchemaContent, parsed: ParsedSchema, normalizes: Bool, _ budget: CheckBudget) {
        self.content = content
        self.parsed = parsed
        self.normalizes = normalizes
        self.budget = budget
    }

    /// The newest of the closest versions. The search ends with its budget, so that a long history cannot block a registration.
    func find(among versions: [SubjectVersion]) throws -> SubjectVersion? {
        let candidates = try plausible(versions)
        guard !candidates.isEmpty else { return nil }
        let equivalent = try parsed.comparableText()
        let reduced = try candidates.contains(where: \.schema.isImported) ? reducedByConfluent(equivalent) : nil
        let reducedEquivalent = try reduced?.comparableText()
        func likeness(of stored: StoredSchema) throws -> Likeness? {
            let other = try budget.parsed(stored)
            if other.canonicalText.hasSameBytes(as: parsed.canonicalText) { return .canonical }
            let text = try other.comparableText(charging: budget.steps)
            if text.hasSameBytes(as: equivalent) { return .equivalent }
            guard stored.isImported, reducedEquivalent?.hasSameBytes(as: text) == true else { return nil }
            return reduced?.canonicalText.hasSameBytes(as: other.canonicalText) == true
                ? .canonicalWhenReduced : .equivalentWhenReduced
        }
        var best: (likeness: Likeness, version: SubjectVersion)?
        for version in candidates.reversed() where !budget.steps.isExceeded && best?.likeness != .canonical {
            guard let found = try likeness(of: version.schema) else { continue }
            if best.map({ found < $0.likeness }) ?? true { best = (found, version) }
        }
        return best?.version
    }

    /// What Confluent has stored for this client, if that lacks something: the custom options of a Protobuf descriptor, or the empty
    /// namespace of a nested Avro type that it has normalized.
    private func reducedByConfluent(_ comparableText: String) throws -> ParsedSchema? {
        let emptyNamespace = #","namespace":"""#
        guard content.type == .avro, normalizes, comparableText.contains(emptyNamespace) else { return try parsed.withoutCustomOptions() }
        do {
            return try ParsedSchema(type: .avro, text: comparableText.replacing(emptyNamespace, with: ""), strict: false)
        } catch {
            if error.isOverLimit { throw error }
            // If two types now have the same name, Confluent cannot have stored it.
            return nil
        }
    }

    /// Parses none of them.
    private func plausible(_ versions: [SubjectVersion]) throws -> [SubjectVersion] {
        guard let oldestRecent = versions.suffix(Self.recentMax).first?.number else { return [] }
        let references = Set(content.references)
        // Karapace sorts the keys of what it stores, and so does `normalize`.
        let normalized = content.type == .protobuf ? nil : try parsed.normalizedText().quoted
        let canonical = parsed.canonicalText.quoted
        return versions.filter { version in
            let other = version.schema.content
            let isRecent = version.number >= oldestRecent
            // An Avro serializer sends its class's schema, which has the referenced types inline.
            if content.type == .avro, references.isEmpty, !other.references.isEmpty { return isRecent || version.schema.isImported }
            guard Set(other.references) == references else { return false }
            if version.schema.isImported || normalized?.hasSameBytes(as: other.quotedText) == true { return true }
            // Confluent compares Avro schemas as objects, whose properties have no order.
            return isRecent && (normalizes || content.type == .avro && Self.mayBePermutation(other.quotedText, of: canonical))
        }
    }

    private static func mayBePermutation(_ one: String, of other: String) -> Bool {
        func sum(_ text: String) -> Int { text.utf8.reduce(0) { $0 + Int($1) } }
        return one.utf8.count == other.utf8.count && sum(one) == sum(other)
    }
}

/// Applies "Schema Resolution" of Avro's specification. It visits each pair of types once, without recursion.
final class AvroCompatibility {
    private static let promotions = [
        "int": ["long", "float", "double"], "long": ["float", "double"], "float": ["double"], "string": ["bytes"], "bytes": ["string"],
    ]

    private let reader: AvroSchema
    private let writer: AvroSchema
    private let direction: CompatibilityDirection
    private let budget: StepBudget
    private var open: ArraySlice<(read: Int, written: Int, path: String)> = []
    private var visited: Set<[Int]> = []
    private var found: [Incompatibility] = []

    init(reader: AvroSchema, writer: AvroSchema, _ direction: CompatibilityDirection, _ budget: StepBudget) {
        self.reader = reader
        self.writer = writer
        self.direction = direction
        self.budget = budget
    }

    func check() throws -> [Incompatibility] {
        let new = direction == .backward ? reader : writer
        open = [(reader.root, writer.root, new.details[new.root].name?.simple ?? "")]
        while found.count < Incompatibility.reportedMax, let (read, written, path) = open.popFirst() {
            for branch in writer.branches(of: written) where found.count < Incompatibility.reportedMax {
                guard let match = try match(for: branch, among: reader.branches(of: read)) else {
                    reportMismatch(read, written, branch: branch, at: path)
                    continue
                }
                if visited.insert([match, branch]).inserted { try compare(match, branch, at: path.excerpt(300)) }
            }
        }
        return found
    }

    private func isSameKind(_ read: Int, _ written: Int) -> Bool {
        if case (.record, .record) = (reader.types[read], writer.types[written]) { return true }
        return reader.details[read].keyword == writer.details[written].keyword
    }

    /// The type that a reader would use: one with the same full name, or else one that an alias, the simple name or a promotion allows.
    private func match(for written: Int, among choices: [Int]) throws -> Int? {
        let details = writer.details[written]
        let weight = 1 + details.label.utf8.count / 64
        try budget.charge(weight * (1 + choices.count / 4))
        if let same = choices.first(where: { reader.details[$0].label == details.label && isSameKind($0, written) }) { return same }
        return try choices.first { choice in
            let other = reader.details[choice]
            try budget.charge(weight * (1 + other.aliases.count))
            guard let name = details.name else { return Self.promotions[details.keyword]?.contains(other.keyword) == true }
            return isSameKind(choice, written) && (other.name?.simple == name.simple || other.aliases.contains { $0.full == name.full })
        }
    }

    private func report(_ code: String, _ path: String, _ problem: String, _ remedy: String) {
        if found.count < Incompatibility.reportedMax { found.append(Incompatibility(code, at: path, problem, remedy: remedy)) }
    }

    private func reportMismatch(_ read: Int, _ written: Int, branch: Int, at path: String) {
        let label = writer.details[branch].label
        let change = direction.change(reader: reader.summary(of: read), writer: writer.summary(of: written))
        let problem = "the type changes \(change), so \(direction.reader) cannot read values of type \(label)"
        let keep = "keep the type, and add a field for the new values"
        if case .union = reader.types[read] {
            report("MISSING_UNION_BRANCH", path, problem, direction.choose("keep \(label) in the union", keep))
        } else if isSameKind(read, branch) {
            let remedy = direction.choose("keep the name, or add \"aliases\": [\"\(label)\"]", "keep the name")
            report("NAME_MISMATCH", path, "the name changes \(change)", remedy)
        } else {
            let allowed = ([label] + Self.promotions[label, default: []]).joined(separator: ", ")
            let remedy = branch == written ? "use \(allowed) or a union with \(label)" : "keep \(label) in the union"
            report("TYPE_MISMATCH", path, problem, direction.choose(remedy, keep))
        }
    }

    private func compare(_ read: Int, _ written: Int, at path: String) throws {
        switch (reader.types[read], writer.types[written]) {
        case (.array(let one), .array(let other)), (.map(let one), .map(let other)): open.append((one, other, path + "[]"))
        case (.record(let one), .record(let other)): try compare(one, other, at: path.isEmpty ? reader.details[read].label : path)
        case (.fixed(let one, _), .fixed(let other, _)) where one != other:
            let change = direction.change(reader: String(one), writer: String(other))
            report("FIXED_SIZE_MISMATCH", path, "the size changes \(change)", "keep the size, and add a field for the new values")
        case (.enumeration(let one), .enumeration(let other)):
            for symbol in one + other { try budget.charge(symbol) }
            let known = Set(one)
            let missing = other.filter { !known.contains($0) }
            guard !missing.isEmpty, reader.details[read].defaultSymbol.map(known.contains) != true else { return }
            report(
                "MISSING_ENUM_SYMBOLS", path,
                "the enum \(reader.details[read].label) \(direction.choose("loses", "gains")) \(missing.joined(separator: ", ").excerpt()), "
                    + "and has no default in \(direction.reader)",
                direction.choose(
                    "keep the symbols, or give the enum a \"default\"", "first register a version that gives the enum a \"default\""))
        default: break
        }
    }

    private func compare(_ read: [AvroSchema.Field], _ written: [AvroSchema.Field], at record: String) throws {
        for field in written { try budget.charge(field.name) }
        let types = Dictionary(written.map { ($0.name, $0.type) }) { $1 }
        for field in read {
            let path = "\(record).\(field.name)"
            let names = [field.name] + field.aliases.filter { $0 != field.name }
            for text in names + [path] { try budget.charge(text) }
            let sources = names.compactMap { types[$0] }
            if sources.count > 1 {
                let problem = "its name and aliases match several fields of \(direction.writer)"
                report("AMBIGUOUS_FIELD_ALIAS", path, problem, direction.choose("remove the alias", "use a name that is not an alias"))
            } else if let source = sources.first {
                open.append((field.type, source, path))
            } else if field.defaultValue == nil {
                report(
                    "READER_FIELD_MISSING_DEFAULT_VALUE", path,
                    direction.choose(
                        "the field is added without a default, so the new schema cannot read old records",
                        "the field is removed but had no default, so the old schema cannot read new records"),
                    direction.choose(
                        "give it a \"default\", or list its old name in \"aliases\"",
                        "keep it, or first register a version that gives it a \"default\""))
            }
        }
    }
}

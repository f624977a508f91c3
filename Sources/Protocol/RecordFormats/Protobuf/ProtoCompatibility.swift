/// Compares the messages of two Protobuf schemas by name, and their fields by number. It follows fields into imported messages.
final class ProtoCompatibility {
    private typealias Field = ProtoSchema.Field

    /// The types of a group share an encoding.
    private static let groups = [
        ["int32", "int64", "uint32", "uint64", "bool", "an enum"], ["sint32", "sint64"], ["string", "bytes"], ["fixed32", "sfixed32"],
        ["fixed64", "sfixed64"], ["float"], ["double"],
    ]
    private static let newNumber = "add a field with a new number"

    private let reader: ProtoSchema
    private let writer: ProtoSchema
    private let direction: CompatibilityDirection
    private let budget: StepBudget
    private var open: ArraySlice<(read: Int, written: Int)> = []
    private var found: [Incompatibility] = []

    init(reader: ProtoSchema, writer: ProtoSchema, _ direction: CompatibilityDirection, _ budget: StepBudget) {
        self.reader = reader
        self.writer = writer
        self.direction = direction
        self.budget = budget
    }

    func check() throws -> [Incompatibility] {
        guard reader.package == writer.package else {
            let change = direction.change(reader: "\"\(reader.package)\"", writer: "\"\(writer.package)\"")
            return [Incompatibility("PACKAGE_CHANGED", "the package changes \(change)", remedy: "keep it, or use another subject")]
        }
        pair(reader.roots, writer.roots)
        var visited: Set<[Int]> = []
        while found.count < Incompatibility.reportedMax, let next = open.popFirst() {
            guard visited.insert([next.read, next.written]).inserted else { continue }
            let read = reader.messages[next.read]
            let written = writer.messages[next.written]
            try budget.charge(1 + read.fields.count + written.fields.count + read.nested.count + written.nested.count)
            pair(read.nested, written.nested)
            compareFields(read, written)
            compareOneofs(read, written)
        }
        return found
    }

    private func report(_ code: String, _ path: String, _ problem: String, _ remedy: String) {
        if found.count < Incompatibility.reportedMax { found.append(Incompatibility(code, at: path, problem, remedy: remedy)) }
    }

    private func pair(_ read: [Int], _ written: [Int]) {
        let byName = Dictionary(read.map { (reader.messages[$0].name, $0) }) { $1 }
        for index in written where !writer.messages[index].isMapEntry && !writer.messages[index].isImplied {
            if let match = byName[writer.messages[index].name] {
                open.append((match, index))
            } else {
                report(
                    "MESSAGE_REMOVED", writer.messages[index].name,
                    "the message is \(direction.choose("removed", "added")), so \(direction.reader) cannot read records of this type",
                    direction.choose("keep it, and mark it as deprecated", "define it in a referenced schema, or use the level BACKWARD"))
            }
        }
    }

    private func compareFields(_ read: ProtoSchema.Message, _ written: ProtoSchema.Message) {
        func reportRequired(_ code: String, _ field: Field, isAdded: Bool) {
            let problem = "the required field \(field.number) is \(isAdded ? "added" : "removed")"
            report(code, "\(read.name).\(field.name)", problem, isAdded ? "make it optional" : "keep it")
        }
        for field in written.fields where field.label == "required" && read[field.number] == nil {
            reportRequired("REQUIRED_FIELD_REMOVED", field, isAdded: direction == .forward)
        }
        for field in read.fields {
            guard let other = written[field.number] else {
                if field.label == "required" { reportRequired("REQUIRED_FIELD_ADDED", field, isAdded: direction == .backward) }
                continue
            }
            let path = "\(read.name).\(direction.choose(field.name, other.name))"
            if let one = reader.entry(of: field), let two = writer.entry(of: other) {
                compareTypes(one.key, two.key, of: "the keys", at: path)
                compareTypes(one.value, two.value, of: "the values", at: path)
                continue
            }
            if field.label == "required", other.oneof != nil {
                let problem = "\(direction.reader) requires the field, but it is in a oneof of \(direction.writer)"
                report("REQUIRED_FIELD_ADDED", path, problem, direction.choose("make it optional", "keep it required"))
            }
            compareTypes(field, other, of: "field \(field.number)", at: path)
            if field.label != other.label, [field, other].allSatisfy({ !$0.label.isEmpty && $0.kind.encoding != .delimited }) {
                let problem = "the label of a numeric field changes \(direction.change(reader: field.label, writer: other.label))"
                report("FIELD_NUMERIC_LABEL_CHANGED", path, problem, "keep the label, or \(Self.newNumber)")
            }
        }
    }

    private static func group(of field: Field) -> [String]? {
        switch field.kind {
        case .scalar: groups.first { $0.contains(field.typeName) }
        case .enumeration: groups[0]
        case .message, .unknown: nil
        }
    }

    private func compareTypes(_ read: Field, _ written: Field, of what: String, at path: String) {
        func name(_ field: Field, in schema: ProtoSchema) -> String {
            schema.entry(of: field).map { "map<\($0.key.typeName), \($0.value.typeName)>" } ?? field.typeName
        }
        let one = Self.group(of: read)
        let other = Self.group(of: written)
        if one == other, one != nil || read.typeName == written.typeName {
            if case (.message(let first), .message(let second)) = (read.kind, written.kind) { open.append((first, second)) }
            return
        }
        let isSameKind = (one == nil) == (other == nil) && reader.entry(of: read) == nil && writer.entry(of: written) == nil
        let allowed = (direction == .backward ? other : one).map { "use \($0.joined(separator: ", "))" } ?? "keep the type"
        report(
            !isSameKind ? "FIELD_KIND_CHANGED" : one == nil ? "FIELD_NAMED_TYPE_CHANGED" : "FIELD_SCALAR_KIND_CHANGED", path,
            "the type of \(what) changes \(direction.change(reader: name(read, in: reader), writer: name(written, in: writer)))",
            "\(allowed), or \(Self.newNumber)")
    }

    /// Fields may exclude each other for the reader only if they did for the writer. A oneof's name is not in a record, so renaming or
    /// splitting a oneof, or moving a field out of it, loses nothing.
    private func compareOneofs(_ read: ProtoSchema.Message, _ written: ProtoSchema.Message) {
        let oneofs = Dictionary(grouping: read.fields.filter { $0.oneof != nil }) { $0.oneof ?? "" }
        // A oneof may be deleted as a whole. If the reader keeps any of its fields, or its name, it needs all the alternatives.
        let kept = Set(written.fields.filter { read[$0.number] != nil }.compactMap(\.oneof)).union(oneofs.keys)
        for field in written.fields where read[field.number] == nil {
            guard let oneof = field.oneof, kept.contains(oneof) else { continue }
            report(
                "ONEOF_FIELD_REMOVED", "\(read.name).\(field.name)",
                "the field is \(direction.choose("removed from", "added to")) the oneof \(oneof), which \(direction.reader) would see as not set",
                direction.choose("keep it, and mark it as deprecated", "add it outside the oneof, or use the level BACKWARD"))
        }
        for (name, fields) in oneofs.sorted(by: { $0.key < $1.key }) {
            let known = fields.compactMap { written[$0.number] }
            let sources = Set(known.compactMap(\.oneof)).sorted()
            if sources.count > 1 {
                let list = sources.joined(separator: ", ").excerpt()
                report(
                    "ONEOFS_MERGED", "\(read.name).\(name)",
                    "the oneof has fields of the separate oneofs \(list) of \(direction.writer), so \(direction.reader) would drop values that are set together",
                    direction.choose("keep the oneofs apart", "keep the fields in one oneof"))
            }
            let moved = known.filter { $0.oneof == nil }
            guard !moved.isEmpty, known.count > 1 else { continue }
            let names = moved.map(\.name).joined(separator: ", ").excerpt()
            report(
                moved.count > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF", "\(read.name).\(name)",
                "the oneof \(direction.choose("gains", "loses")) \(names), so \(direction.reader) would drop values that are set together",
                direction.choose("move only one existing field, and only into a new oneof", "keep the fields in the oneof"))
        }
    }
}

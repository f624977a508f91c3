/// Parses a layout file, which describes the binary encoding of Martlet's own types. These are not Kafka messages, but handwritten structs
/// and enums that the rest of the code uses directly.
///
///     # Comments go anywhere.
///     import Raft
///
///     struct Heartbeat
///       commit LogIndex
///       quiesce Bool
///       round UInt64 2+ = 0
///
///     enum Answer
///       0 gone
///       1 accepted
///         _match LogIndex
///       2 later 3+
///         after Int64
///
/// A field has a name and a Swift type. A field that was added later also has its first version, and a default for older versions. An
/// underscore before the name means that the initialiser or case takes the value without a label. A case has a number, a name and,
/// optionally, its first version.
public struct LayoutParser {
    /// The modules that define the types.
    public private(set) var imports: [String] = []
    public private(set) var layouts: [Layout] = []
    private var lines: ArraySlice<SourceLine>

    /// Whether a schema file holds layouts rather than messages (``SchemaParser``).
    public static func reads(_ text: String) throws(SchemaError) -> Bool {
        guard let first = try SourceLine.lines(of: text).lines.first else { return false }
        return ["import", "struct", "enum"].contains(first.words[0])
    }

    public init(_ text: String) throws(SchemaError) {
        lines = try SourceLine.lines(of: text).lines[...]
        while let line = lines.popFirst() {
            guard line.depth == 0, line.words.count == 2 else { throw line.error("expected `import`, `struct` or `enum`, and a name") }
            let name = line.words[1]
            if layouts.contains(where: { $0.type == name }) { throw line.error("`\(name)` is defined twice") }
            switch line.words[0] {
            case "import": imports.append(name)
            case "struct": layouts.append(Layout(type: name, shape: .structure(try fields(depth: 1))))
            case "enum": layouts.append(Layout(type: name, shape: .enumeration(try cases())))
            default: throw line.error("unknown word `\(line.words[0])`")
            }
        }
    }

    private mutating func fields(depth: Int) throws(SchemaError) -> [Layout.Field] {
        var fields: [Layout.Field] = []
        while let line = try next(depth) {
            let words = line.words
            guard words.count == 2 || words.count >= 5 && words[3] == "=" else {
                throw line.error("expected name and type, or name, type, first version, `=` and a default")
            }
            let hasLabel = words[0].first != "_"
            let name = hasLabel ? words[0] : String(words[0].dropFirst())
            if name.isEmpty { throw line.error("expected a name after the underscore") }
            if fields.contains(where: { $0.name == name }) { throw line.error("field `\(name)` is defined twice") }
            let since = words.count == 2 ? 0 : try first(words[2], of: line)
            fields.append(
                Layout.Field(
                    name: name, hasLabel: hasLabel, type: words[1], since: since,
                    defaultValue: words.count == 2 ? nil : words[4...].joined(separator: " ")))
        }
        return fields
    }

    private mutating func cases() throws(SchemaError) -> [Layout.Case] {
        var cases: [Layout.Case] = []
        while let line = try next(1) {
            guard (2...3).contains(line.words.count), let number = Int8(line.words[0]), number >= 0 else {
                throw line.error("expected a case: number and name")
            }
            let name = line.words[1]
            if cases.contains(where: { $0.number == number || $0.name == name }) {
                throw line.error("case \(number) or `\(name)` is defined twice")
            }
            let since = line.words.count == 2 ? 0 : try first(line.words[2], of: line)
            cases.append(Layout.Case(number: number, name: name, since: since, fields: try fields(depth: 2)))
        }
        return cases
    }

    /// Consumes the next line if it is indented to `depth`.
    private mutating func next(_ depth: Int) throws(SchemaError) -> SourceLine? {
        guard let line = lines.first, line.depth >= depth else { return nil }
        if line.depth > depth { throw line.error("indented too far") }
        return lines.popFirst()
    }

    private func first(_ text: String, of line: SourceLine) throws(SchemaError) -> Int16 {
        guard let range = VersionRange(text), range.highest == .max else { throw line.error("expected the first version, as `2+`") }
        return range.lowest
    }
}

/// Parses a schema file that describes Kafka messages.
///
///     # One sentence that says what the API is.
///     api Heartbeat 12
///
///     request 0-4 flexible 4+
///       GroupId string
///       GroupInstanceId string? 3+ = null
///       Topics []Topic 1-3
///         Name string
///
///     response 0-4 flexible 4+
///       ThrottleTimeMs int32 1+
///       ErrorCode error
///
/// A field has a name and a type, optionally followed by its versions (default: all), `tag N`, `classic` and `= default`. A type is a
/// scalar (``FieldType/Scalar``) or a struct's name. The prefix `[]` makes it an array. The suffix `?` makes it nullable in all its
/// versions, and `?7+` only in those versions. A struct's fields follow its first use, indented by two more spaces; later uses need only
/// its name.
///
/// Instead of `api`, `request` and `response`, a file may hold `header NAME VERSIONS` or `data NAME VERSIONS`. Messages between nodes are
/// described by layout files: see ``LayoutParser``.
public struct SchemaParser {
    private var lines: [SourceLine]
    private var next = 0
    private var structures: [Structure] = []

    private init(lines: [SourceLine]) { self.lines = lines }

    /// The messages of one schema file, in its order.
    public static func parse(_ text: String) throws(SchemaError) -> [MessageSchema] {
        let (comment, lines) = try SourceLine.lines(of: text)
        var parser = SchemaParser(lines: lines)
        return try parser.messages(comment: comment)
    }

    private mutating func messages(comment: String) throws(SchemaError) -> [MessageSchema] {
        var messages: [MessageSchema] = []
        var api: (name: String, key: Int16)?
        while next < lines.count {
            let line = lines[next]
            next += 1
            if line.depth != 0 { throw line.error("a field outside any message") }
            if line.words[0] == "api" {
                guard line.words.count == 3, let key = Int16(line.words[2]) else { throw line.error("expected `api NAME KEY`") }
                api = (line.words[1], key)
                continue
            }
            guard let kind = MessageSchema.Kind(rawValue: line.words[0]) else { throw line.error("unknown word `\(line.words[0])`") }
            var words = line.words.dropFirst()
            let name: String
            switch kind {
            case .request, .response:
                guard let api else { throw line.error("`\(kind.rawValue)` before `api`") }
                name = api.name + (kind == .request ? "Request" : "Response")
            case .header, .data:
                guard let own = words.popFirst() else { throw line.error("expected a name") }
                name = own
            }
            messages.append(try message(kind, name, api: api, comment: comment, line: line, words: words))
        }
        return messages
    }

    private mutating func message(
        _ kind: MessageSchema.Kind, _ name: String, api: (name: String, key: Int16)?, comment: String, line: SourceLine,
        words: ArraySlice<String>
    ) throws(SchemaError) -> MessageSchema {
        var words = words
        guard let text = words.popFirst(), let versions = VersionRange(text), versions.highest != .max else {
            throw line.error("expected versions, as `0-4`")
        }
        var firstFlexible: Int16?
        if words.popFirst() == "flexible" {
            guard let text = words.popFirst(), let flexible = VersionRange(text), flexible.highest == .max else {
                throw line.error("expected the first flexible version, as `4+`")
            }
            firstFlexible = flexible.lowest
        }
        if !words.isEmpty { throw line.error("unexpected extra words `\(words.joined(separator: " "))`") }
        structures = []
        let fields = try self.fields(depth: 1)
        if let unknown = (fields + structures.flatMap(\.fields)).first(where: { field in
            field.type.structureName.map { name in !structures.contains { $0.name == name } } ?? false
        }) {
            throw line.error("the struct of field `\(unknown.name)` is not defined")
        }
        return MessageSchema(
            kind: kind, name: name, api: api?.name, apiKey: api?.key, comment: comment, versions: versions.lowest...versions.highest,
            firstFlexible: firstFlexible, fields: fields, structures: structures)
    }

    private mutating func fields(depth: Int) throws(SchemaError) -> [Field] {
        var fields: [Field] = []
        while next < lines.count, lines[next].depth >= depth {
            let line = lines[next]
            if line.depth > depth { throw line.error("indented too far") }
            next += 1
            let field = try line.field()
            if fields.contains(where: { $0.name == field.name }) { throw line.error("field `\(field.name)` is defined twice") }
            if let tag = field.tag, fields.contains(where: { $0.tag == tag }) { throw line.error("tag \(tag) is used twice") }
            fields.append(field)
            guard next < lines.count, lines[next].depth > depth else { continue }
            guard let name = field.type.structureName else { throw lines[next].error("only a struct has fields") }
            if structures.contains(where: { $0.name == name }) { throw line.error("struct `\(name)` is defined twice") }
            // Insert the struct first, so that it precedes the structs nested in it.
            let place = structures.count
            structures.append(Structure(name: name, fields: []))
            structures[place].fields = try self.fields(depth: depth + 1)
        }
        return fields
    }
}

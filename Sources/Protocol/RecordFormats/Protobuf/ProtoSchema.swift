import Foundation
import SwiftProtobuf

/// The messages and enums of a Protobuf schema and of its imports, with all type names resolved.
struct ProtoSchema: Sendable {
    typealias Scalar = Google_Protobuf_FieldDescriptorProto.TypeEnum

    enum Kind: Sendable {
        case scalar(Scalar)
        /// An index in `messages`.
        case message(Int)
        case enumeration(names: [Int32: String], numbers: [String: Int32], isNull: Bool)
        /// A type of an import that the registry did not supply.
        case unknown

        var encoding: ProtoFields.Occurrence.Encoding {
            switch self {
            case .scalar(.float), .scalar(.fixed32), .scalar(.sfixed32): .fixed32
            case .scalar(.double), .scalar(.fixed64), .scalar(.sfixed64): .fixed64
            case .scalar(.string), .scalar(.bytes), .message, .unknown: .delimited
            case .scalar, .enumeration: .varint
            }
        }
    }

    struct Field: Sendable {
        /// Of an extension, the full name.
        var name: String
        var number: Int
        var kind: Kind
        /// The keyword of a scalar, or else the full name.
        var typeName: String
        /// Empty, `optional`, `required` or `repeated`.
        var label: String
        /// If false, an absent field has its type's default value.
        var hasPresence: Bool
        var isPacked: Bool
        /// Whether the message is between two tags, instead of after its length.
        var isGroup: Bool
        var oneof: String?

        var isRepeated: Bool { label == "repeated" }
    }

    struct Message: Sendable {
        /// With the package and the enclosing messages.
        var name: String
        var isMapEntry: Bool
        /// Whether a `map` or `group` field declares it. Such messages come last among their siblings.
        var isImplied: Bool
        var fields: [Field] = []
        var nested: [Int] = []
        /// Positions in `fields`. A field is also listed under its JSON name.
        var byNumber: [Int: Int] = [:]
        var byName: [String: Int] = [:]
        var required: [Int] = []

        subscript(number: Int) -> Field? { byNumber[number].map { fields[$0] } }
        subscript(name: String) -> Field? { byName[name].map { fields[$0] } }

        mutating func add(_ field: Field, jsonName: String? = nil) {
            byNumber[field.number] = fields.count
            byName[field.name] = fields.count
            if let jsonName, byName[jsonName] == nil { byName[jsonName] = fields.count }
            if field.label == "required" { required.append(fields.count) }
            fields.append(field)
        }
    }

    /// A file or a message, whose fields are linked once all types of the file are known.
    private struct Scope {
        var name: String
        var extends: [ProtoFile.Extend]
        var message: (index: Int, declaration: ProtoFile.Message)?
    }

    /// What the fields of a file have unless they say otherwise.
    private struct Features {
        var presence: String
        var repeated: String
        var messages: String

        func overridden(by options: [ProtoOption]) -> Features {
            guard !options.isEmpty else { return self }
            let packed = options.word("packed").map { $0 == "true" ? "PACKED" : "EXPANDED" }
            return Features(
                presence: options.feature("field_presence") ?? presence,
                repeated: packed ?? options.feature("repeated_field_encoding") ?? repeated,
                messages: options.feature("message_encoding") ?? messages)
        }
    }

    static let scalars: [String: Scalar] = [
        "double": .double, "float": .float, "int32": .int32, "int64": .int64, "uint32": .uint32, "uint64": .uint64, "sint32": .sint32,
        "sint64": .sint64, "fixed32": .fixed32, "fixed64": .fixed64, "sfixed32": .sfixed32, "sfixed64": .sfixed64, "bool": .bool,
        "string": .string, "bytes": .bytes,
    ]
    /// The path of the schema's own file, which a registry does not know.
    static let rootFile = "default"
    /// Each candidate for a record's message costs an attempt to decode it.
    private static let candidatesMax = 32

    /// Every schema starts as a copy of this one. A later file replaces the types of the same name.
    static let builtIn = Result<ProtoSchema, any Error> {
        var schema = ProtoSchema()
        let budget = StepBudget(.max, for: "parsing the built-in imports")
        for (path, text) in ProtoImports.files { try schema.add(ProtoParser.parse(text, budget), at: path, budget) }
        for (alias, path) in ProtoImports.aliases { schema.publicImports[alias] = [path] }
        return schema
    }

    private(set) var messages: [Message] = []
    private(set) var types: [String: Kind] = [:]
    /// The files that declare each type.
    private(set) var origins: [String: [String]] = [:]
    /// It has a key for every file.
    private(set) var publicImports: [String: [String]] = [:]
    /// The extension fields, by the name of the message that they extend.
    private(set) var extensions: [String: Message] = [:]
    /// The top-level messages and the package of the last file, which is the schema itself.
    private(set) var roots: [Int] = []
    private(set) var package = ""

    /// - Parameter files: each before those that use it.
    static func linking(_ files: [SchemaImport], _ budget: StepBudget) throws -> ProtoSchema {
        var schema = try builtIn.get()
        for file in files { _ = try schema.add(file, budget) }
        return schema
    }

    /// Accepts whatever has enough structure to decode records. Otherwise it throws the full parser's error, which names the line.
    static func forDecoding(_ texts: [String]) throws -> ProtoSchema {
        func newBudget() -> StepBudget { StepBudget(SchemaLimits().stepsMax, for: "parsing the schema") }
        do {
            return try linking(texts.map { SchemaImport(name: "", text: $0) }, newBudget())
        } catch let failure {
            var schema = try builtIn.get()
            let budget = newBudget()
            do {
                for text in texts { try schema.add(ProtoOutline.parse(text), at: "", budget) }
            } catch {
                throw failure
            }
            return schema
        }
    }

    /// Nil if the text is not base64.
    static func descriptorBytes(in text: String) -> [UInt8]? { Data(base64Encoded: text).map { [UInt8]($0) } }

    /// Adds .proto text, or a descriptor in base64.
    mutating func add(_ source: SchemaImport, _ budget: StepBudget) throws -> ProtoFile {
        guard let bytes = Self.descriptorBytes(in: source.text) else {
            let file = try ProtoParser.parse(source.text, budget)
            try add(file, at: source.name, budget)
            return file
        }
        let descriptor = try ProtoDescriptorReader.descriptor(bytes, budget)
        let draft = try ProtoDescriptorReader(descriptor: descriptor, schema: self, budget: budget).file()
        try add(draft, at: source.name, budget)
        guard source.name == Self.rootFile else { return draft }
        // Only now can the options be read that the file defines itself. A registry stores the text, so that must parse too.
        let file = try ProtoDescriptorReader(descriptor: descriptor, schema: self, budget: budget).file()
        return try ProtoParser.parse(ProtoPrinter.text(of: file, budget), budget)
    }

    private mutating func add(_ file: ProtoFile, at path: String, _ budget: StepBudget) throws {
        var scopes = [Scope(name: file.package, extends: file.declarations.extends)]
        roots = try declare(file.declarations, with: [], in: file.package, at: path, &scopes, budget)
        package = file.package
        publicImports[path] = file.imports.filter { $0.modifier == "public" }.map(\.path)
        let features = Features(
            presence: file.isProto3 ? "IMPLICIT" : "EXPLICIT", repeated: file.isProto2 ? "EXPANDED" : "PACKED", messages: ""
        )
        .overridden(by: file.options)
        for scope in scopes {
            for extend in scope.extends {
                guard let target = try fullName(of: extend.type, in: scope.name, budget) else { continue }
                for declared in extend.fields {
                    var field = try link(declared, in: scope.name, oneof: nil, features, budget)
                    field.name = try FormatLimits.qualified(field.name, in: scope.name)
                    try budget.charge(field.name)
                    extensions[target, default: Message(name: target, isMapEntry: false, isImplied: false)].add(field)
                }
            }
            guard let (index, message) = scope.message else { continue }
            var members: [(field: ProtoFile.Field, oneof: String?)] = message.fields.map { ($0, nil) }
            for oneof in message.oneofs { members += oneof.fields.map { ($0, oneof.name) } }
            for (declared, oneof) in members.sorted(by: { $0.field.position < $1.field.position }) {
                var field = try link(declared, in: scope.name, oneof: oneof, features, budget)
                if messages[index].isMapEntry { field.isGroup = false }
                messages[index].add(field, jsonName: declared.options.value("json_name")?.text ?? declared.camelCaseName)
            }
        }
    }

    /// - Returns: the indexes of the messages.
    private mutating func declare(
        _ declarations: ProtoFile.Declarations, with fields: [ProtoFile.Field], in scope: String, at path: String, _ scopes: inout [Scope],
        _ budget: StepBudget
    ) throws -> [Int] {
        for type in declarations.enums {
            let name = try FormatLimits.qualified(type.name, in: scope)
            try budget.charge(name)
            // Of several aliases, the first is the name.
            let names = Dictionary(type.values.map { (Int32($0.number), $0.name) }) { first, _ in first }
            let numbers = Dictionary(type.values.map { ($0.name, Int32($0.number)) }) { first, _ in first }
            types[name] = .enumeration(names: names, numbers: numbers, isNull: name == "google.protobuf.NullValue")
            origins[name, default: []].append(path)
        }
        var indexes: [Int] = []
        for type in declarations.allMessages(with: fields) {
            let name = try FormatLimits.qualified(type.name, in: scope)
            let index = messages.count
            try budget.charge(10 + name.utf8.count / 16)
            let isImplied = indexes.count >= declarations.messages.count || name.hasSuffix(ProtoOutline.entrySuffix)
            messages.append(Message(name: name, isMapEntry: type.isMapEntry, isImplied: isImplied))
            types[name] = .message(index)
            origins[name, default: []].append(path)
            scopes.append(Scope(name: name, extends: type.nested.extends, message: (index, type)))
            let nested = try declare(type.nested, with: type.allFields, in: name, at: path, &scopes, budget)
            messages[index].nested = nested
            indexes.append(index)
        }
        return indexes
    }

    private func link(_ field: ProtoFile.Field, in scope: String, oneof: String?, _ inherited: Features, _ budget: StepBudget) throws
        -> Field
    {
        let (kind, typeName) = try type(of: field, in: scope, budget)
        let features = inherited.overridden(by: field.options)
        var linked = Field(
            name: field.name, number: field.number, kind: kind, typeName: typeName,
            label: field.mapKey != nil ? "repeated" : features.presence == "LEGACY_REQUIRED" ? "required" : field.label,
            hasPresence: features.presence != "IMPLICIT" || field.label == "optional" || oneof != nil,
            isPacked: features.repeated == "PACKED" && kind.encoding != .delimited, isGroup: false, oneof: oneof)
        switch kind {
        case .message(let index):
            linked.hasPresence = true
            linked.isGroup = field.group != nil || features.messages == "DELIMITED" && !messages[index].isMapEntry
        case .unknown: linked.hasPresence = true
        case .scalar, .enumeration: break
        }
        return linked
    }

    // MARK: - Names

    /// The type of a map is that of its entries.
    func type(of field: ProtoFile.Field, in scope: String, _ budget: StepBudget) throws -> (kind: Kind, name: String) {
        let written = field.mapKey == nil ? field.type : field.entryName
        if let scalar = Self.scalars[written] { return (.scalar(scalar), written) }
        guard let name = try fullName(of: written, in: scope, budget), let kind = types[name] else { return (.unknown, written) }
        return (kind, name)
    }

    /// Nil for a scalar, and for a type that is not defined.
    func fullName(of type: String, in scope: String, _ budget: StepBudget) throws -> String? {
        Self.scalars[type] == nil ? try Self.resolve(type, in: scope, budget) { types[$0] != nil } : nil
    }

    /// Searches from the innermost scope outwards.
    static func resolve(_ name: String, in scope: String, _ budget: StepBudget, exists: (String) -> Bool) throws -> String? {
        var (scope, name) = name.hasPrefix(".") ? ("", String(name.dropFirst())) : (scope[...], name)
        while true {
            let candidate = scope.isEmpty ? name : "\(scope).\(name)"
            try budget.charge(1 + candidate.utf8.count / 64)
            if exists(candidate) { return candidate }
            if scope.isEmpty { return nil }
            scope = scope[..<(scope.utf8.lastIndex(of: UInt8(ascii: ".")) ?? scope.startIndex)]
        }
    }

    /// The fields of a map's entries; nil if the field is not a map.
    func entry(of field: Field) -> (key: Field, value: Field)? {
        guard field.isRepeated, case .message(let index) = field.kind, messages[index].isMapEntry, let key = messages[index][1],
            let value = messages[index][2]
        else { return nil }
        return (key, value)
    }

    // MARK: - Message indexes

    /// The messages that a record can be: those at the top of the schema's own file, and then the nested ones.
    var recordMessages: [Message] {
        var found: [Message] = []
        var open = roots[...]
        while let type = open.popFirst() {
            if !messages[type].isMapEntry, !messages[type].isImplied { found.append(messages[type]) }
            open += messages[type].nested
        }
        return found
    }

    /// A message of the schema's own file, and the encoded message indexes that name it in a record.
    /// - Parameter name: with or without the package; nil for the first message.
    func message(named name: String?) throws -> (type: Int, indexes: [UInt8]) {
        var open = ArraySlice(roots.enumerated().map { (type: $1, path: [$0]) })
        while let (type, path) = open.popFirst() {
            if let name, messages[type].name != name, messages[type].name != "\(package).\(name)" {
                open += messages[type].nested.enumerated().map { ($1, path + [$0]) }
                continue
            }
            var indexes: [UInt8] = []
            for number in path == [0] ? path : [path.count] + path { indexes.appendZigzag(number) }
            return (type, indexes)
        }
        let known = roots.map { messages[$0].name }.joined(separator: ", ").excerpt(300)
        throw FormatError(roots.isEmpty ? "the schema has no message" : "the schema has no message \(name ?? ""); it has \(known)")
    }

    /// Reads the message indexes of Confluent's wire format: the path from the top of the file to the record's message.
    ///
    /// - Returns: the messages that the path may mean; at least one.
    func candidates(at input: inout PayloadReader, charge: (Int) throws -> Void) throws -> [Int] {
        let count = try input.zigzag()
        guard count >= 0, count <= FormatLimits.depthMax else { throw FormatError("it claims to have \(count) message indexes") }
        var scopes = [roots]
        var found: [Int] = []
        // A count of 0 is short for the first message.
        for _ in 0..<max(1, count) {
            let index = count == 0 ? 0 : try input.zigzag()
            found = []
            for scope in scopes { found += try candidates(at: index, among: scope, charge: charge) }
            guard !found.isEmpty else { throw FormatError("the schema has no message at index \(index)") }
            guard found.count <= Self.candidatesMax else { throw FormatError("its message indexes are ambiguous") }
            scopes = found.map { messages[$0].nested }
        }
        return found
    }

    /// Some serializers count the entry types of maps, and others do not. A registry may also reorder the text, so any number of a
    /// message's `map` fields may have preceded a nested message. A descriptor lists the entry types in their places.
    private func candidates(at index: Int, among choices: [Int], charge: (Int) throws -> Void) throws -> [Int] {
        try charge(1)
        guard choices.indices.contains(index) else { return [] }
        let generated = choices.reversed().prefix { messages[$0].isImplied }.count
        if generated == 0, !messages[choices[index]].isMapEntry { return [choices[index]] }
        try charge(choices.count / 4)
        let declared = choices.filter { !messages[$0].isMapEntry && !messages[$0].isImplied }
        return Array(declared.prefix(index + 1).dropFirst(max(0, index - (choices.count - declared.count))))
    }
}

/// A schema language, by its name in a registry's `schemaType`.
package enum SchemaType: String, CaseIterable, Sendable {
    case avro = "AVRO"
    case protobuf = "PROTOBUF"
    case json = "JSON"
}

/// A schema that another one references.
package struct SchemaImport: Hashable, Sendable {
    /// The reference's name: an Avro type, the path of a .proto file, or the URL in a `$ref`.
    package var name: String
    package var text: String

    package init(name: String, text: String) {
        self.name = name
        self.text = text
    }
}

/// Past a limit, an operation fails with an error that `isOverLimit`.
package struct SchemaLimits: Sendable {
    /// For a schema together with its imports.
    package var textBytesMax = 4 << 20
    package var importsMax = 200
    /// For each operation, such as parsing a schema or comparing two. A step takes less than a microsecond.
    package var stepsMax = 2_000_000

    package init() {}
}

/// A schema with everything that a registry does with one. All operations are synchronous and bounded, but too slow for an event loop.
package final class ParsedSchema: Sendable {
    private enum Model {
        case avro(AvroSchema)
        case protobuf(ProtoFile, ProtoSchema)
        case json(JSONValue, JSONSchema)
    }

    package let type: SchemaType
    /// The size of the schema's text and that of its imports.
    package let textBytes: Int
    /// The text that a registry stores and compares. Parsing it gives the same text again.
    package let canonicalText: String
    private let model: Model
    private let limits: SchemaLimits
    /// Whether it came as a Protobuf descriptor.
    private let isDescriptor: Bool

    /// - Parameters:
    ///   - text: for Protobuf, a .proto file or its descriptor in base64.
    ///   - imports: all that the schema references, directly or not, each before those that use it.
    ///   - strict: false skips the checks that a schema from another registry may fail, such as those of names.
    package init(type: SchemaType, text: String, imports: [SchemaImport] = [], strict: Bool = true, limits: SchemaLimits = SchemaLimits())
        throws(FormatError)
    {
        let importBytes = imports.reduce(0) { $0 + $1.text.utf8.count }
        let tooLarge = FormatError.overLimit("the schema and its references have more than \(limits.textBytesMax) bytes")
        guard importBytes + text.utf8.count <= limits.textBytesMax else { throw tooLarge }
        guard imports.count <= limits.importsMax else { throw .overLimit("the schema has more than \(limits.importsMax) references") }
        let budget = StepBudget(limits.stepsMax, for: "parsing the schema")
        let (model, canonical) = try FormatError.reporting { try Self.parse(type, text, imports, strict: strict, budget) }
        guard importBytes + canonical.utf8.count <= limits.textBytesMax else { throw tooLarge }
        self.type = type
        self.model = model
        self.limits = limits
        canonicalText = canonical
        textBytes = importBytes + text.utf8.count
        isDescriptor = type == .protobuf && ProtoSchema.descriptorBytes(in: text) != nil
    }

    private init(_ file: ProtoFile, _ schema: ProtoSchema, text: String, like other: ParsedSchema) {
        type = .protobuf
        model = .protobuf(file, schema)
        limits = other.limits
        canonicalText = text
        textBytes = other.textBytes
        isDescriptor = false
    }

    private static func parse(_ type: SchemaType, _ text: String, _ imports: [SchemaImport], strict: Bool, _ budget: StepBudget) throws
        -> (Model, canonical: String)
    {
        guard text.utf8.contains(where: { $0 > 0x20 }) else { throw FormatError("the schema is empty") }
        switch type {
        case .avro:
            let schema = try AvroParser.parse(imports.map(\.text) + [text], strict: strict, budget)
            return (.avro(schema), try AvroPrinter.text(of: schema.root, in: schema, as: .canonical, budget))
        case .protobuf:
            var schema = try ProtoSchema.linking(imports, budget)
            let file = try schema.add(SchemaImport(name: ProtoSchema.rootFile, text: text), budget)
            if strict { try ProtoRules(file, schema, references: imports.map(\.name), budget).check() }
            return (.protobuf(file, schema), try ProtoPrinter.text(of: file, budget))
        case .json:
            let document = try JSONValue.parseSchema(text).rewritten(numbers: JSONNumber.javaDecimalText)
            return (.json(document, try JSONSchemaParser.parse(document, imports, strict: strict, budget)), document.compactText)
        }
    }

    var avro: AvroSchema? { if case .avro(let schema) = model { schema } else { nil } }

    /// Rejects Avro defaults that do not match their types. Many schemas in use have some, so parsing accepts them.
    package func checkDefaults() throws(FormatError) {
        guard case .avro(let schema) = model else { return }
        let budget = StepBudget(limits.stepsMax, for: "checking the defaults")
        try FormatError.reporting { try AvroWriter.checkDefaults(in: schema, budget) }
    }

    /// Why validation would misjudge records of this valid JSON Schema; nil if it would not. Parsing accepts such a schema, because other
    /// registries and earlier releases have stored some.
    package var unsupportedPart: FormatError? {
        if case .json(_, let schema) = model { schema.unsupportedPart.map { FormatError($0) } } else { nil }
    }

    /// Canonical text in which order and spelling no longer matter where they have no meaning.
    package func normalizedText() throws(FormatError) -> String {
        let budget = StepBudget(limits.stepsMax, for: "normalizing the schema")
        return try FormatError.reporting {
            switch model {
            case .avro(let schema): try AvroPrinter.text(of: schema.root, in: schema, as: .normalized, budget)
            case .protobuf(let file, let schema):
                try ProtoPrinter.text(of: ProtoNormalizer(schema: schema, budget: budget).normalized(file), budget)
            case .json(let document, _): document.sortedByKey.compactText
            }
        }
    }

    /// The same text for all spellings of a schema. Nothing stores it, so unlike the normalized text it may change between releases.
    /// - Parameter shared: is charged for the work, but does not limit it.
    package func comparableText(charging shared: BatchBudget? = nil) throws(FormatError) -> String {
        let budget = StepBudget(limits.stepsMax, for: "normalizing the schema")
        defer { shared?.spend(limits.stepsMax - budget.remaining) }
        return try FormatError.reporting {
            switch model {
            case .avro(let schema): return try AvroPrinter.text(of: schema.root, in: schema, as: .comparable, budget)
            case .protobuf(let file, let schema):
                let unified = try ProtoCustomOptions(schema, budget).unified(in: file)
                return try ProtoPrinter.text(of: ProtoNormalizer(schema: schema, budget: budget).normalized(unified), budget)
            case .json(let document, _): return document.sortedByKey.compactText
            }
        }
    }

    /// What Confluent's registry keeps of a Protobuf descriptor; nil for any other schema.
    package func withoutCustomOptions() throws(FormatError) -> ParsedSchema? {
        guard isDescriptor, case .protobuf(let file, let schema) = model else { return nil }
        let budget = StepBudget(limits.stepsMax, for: "formatting the schema")
        return try FormatError.reporting {
            let reduced = try ProtoCustomOptions.removed(from: file)
            return ParsedSchema(reduced, schema, text: try ProtoPrinter.text(of: reduced, budget), like: self)
        }
    }

    /// The text for the REST API's `format` parameter. A format that the schema's type does not have gives the canonical text.
    package func text(format: String) throws(FormatError) -> String {
        let budget = StepBudget(limits.stepsMax, for: "formatting the schema")
        return try FormatError.reporting {
            switch (model, format.lowercased()) {
            case (.avro(let schema), "resolved"): try AvroPrinter.text(of: schema.root, in: schema, as: .resolved, budget)
            case (.protobuf(let file, let schema), "serialized"):
                try ProtoDescriptorWriter(file: file, schema: schema, budget: budget).base64()
            case (.protobuf(let file, _), "ignore_extensions"): try ProtoPrinter.text(of: file, printsExtensions: false, budget)
            default: canonicalText
            }
        }
    }

    /// Why this schema may not follow an older one: the first few reasons, or none if it may.
    /// - Parameters:
    ///   - lenient: the `LENIENT` compatibility policy, which concerns only JSON Schema.
    ///   - shared: is charged for the work, but does not limit it.
    package func incompatibilities(
        with old: ParsedSchema, _ direction: CompatibilityDirection, lenient: Bool = false, charging shared: BatchBudget? = nil
    ) throws(FormatError) -> [Incompatibility] {
        let budget = StepBudget(limits.stepsMax, for: "comparing the schemas")
        defer { shared?.spend(limits.stepsMax - budget.remaining) }
        let found: [Incompatibility] = try FormatError.reporting {
            switch direction == .backward ? (model, old.model) : (old.model, model) {
            case (.avro(let reader), .avro(let writer)):
                return try AvroCompatibility(reader: reader, writer: writer, direction, budget).check()
            case (.protobuf(_, let reader), .protobuf(_, let writer)):
                return try ProtoCompatibility(reader: reader, writer: writer, direction, budget).check()
            case (.json(_, let reader), .json(_, let writer)):
                return try JSONCompatibility(reader: reader, writer: writer, direction, lenient: lenient, budget).check()
            default:
                let problem = "the schema type changes from \(old.type.rawValue) to \(type.rawValue)"
                return [Incompatibility("SCHEMA_TYPE_CHANGED", problem, remedy: "use another subject, or the compatibility level NONE")]
            }
        }
        var seen: Set<Incompatibility> = []
        return Array(found.filter { seen.insert($0).inserted }.prefix(Incompatibility.reportedMax))
    }

    /// Checks a key or a value. The error names the field.
    /// - Parameters:
    ///   - framing: what follows the schema id, in the header or in the data.
    ///   - payload: the data, if the id is in a header.
    package func validate(after framing: ArraySlice<UInt8>, payload: ArraySlice<UInt8>? = nil, within batch: BatchBudget? = nil)
        throws(FormatError)
    {
        let steps = Self.steps(for: payload ?? framing, within: batch)
        let budget = StepBudget(steps, for: "validating the record")
        defer { batch?.spend(steps - budget.remaining) }
        try FormatError.reporting {
            switch model {
            case .avro(let schema):
                var output = JSONWriter(workMax: budget.remaining, discards: true)
                defer { batch?.spend(output.work) }
                try AvroReader.read(payload ?? framing, as: schema, into: &output)
            case .protobuf(_, let schema):
                var input = PayloadReader(framing)
                let types = try schema.candidates(at: &input) { try budget.charge($0) }
                try ProtoValidator(schema: schema, budget: budget).check(payload ?? input.rest, asOneOf: types)
            case .json(_, let schema): try JSONValidator(schema: schema, budget: budget).check(JSONValue(parsing: payload ?? framing))
            }
        }
    }

    /// Empty unless the schema describes a record, a message or an object.
    package var fields: [SchemaField] {
        switch model {
        case .avro(let schema): SchemaField.all(of: schema)
        case .protobuf(_, let schema): SchemaField.all(of: schema)
        case .json(let document, _): SchemaField.all(ofJSONSchema: document)
        }
    }

    /// Converts a key or a value to the JSON that `RecordSchema` gives, without the names of union branches.
    /// ``validate(after:payload:within:)`` describes the parameters.
    package func decode(after framing: ArraySlice<UInt8>, payload: ArraySlice<UInt8>? = nil) throws -> JSONValue {
        var json = JSONWriter(workMax: (1 << 20) + 32 * (payload ?? framing).count, namesBranches: false)
        switch model {
        case .avro(let schema): try AvroReader.read(payload ?? framing, as: schema, into: &json)
        case .json: return try JSONValue(parsing: payload ?? framing)
        case .protobuf(_, let schema):
            var input = PayloadReader(framing)
            let types = try schema.candidates(at: &input) { try json.charge($0) }
            try ProtoReader(schema: schema).read(payload ?? input.rest, asOneOf: types, into: &json)
        }
        return try JSONValue(parsing: ArraySlice(json.text.utf8))
    }

    /// The name that `RecordNameStrategy` uses: Avro's full name, the message that the record's indexes name, or the JSON Schema's title.
    package func recordName(after framing: ArraySlice<UInt8>, within batch: BatchBudget? = nil) throws(FormatError) -> String? {
        switch model {
        case .avro(let schema): return schema.details[schema.root].name?.full
        case .json(let document, _): return document["title"]?.string
        case .protobuf(_, let schema):
            var input = PayloadReader(framing)
            let steps = Self.steps(for: framing, within: batch)
            let budget = StepBudget(steps, for: "finding the record's message")
            defer { batch?.spend(steps - budget.remaining) }
            let types: [Int] = try FormatError.reporting { try schema.candidates(at: &input) { try budget.charge($0) } }
            return types.last.map { schema.messages[$0].name }
        }
    }

    /// Encodes JSON in the form that decoding gives. The result is what follows the schema id.
    /// - Parameters:
    ///   - message: the name of a Protobuf message; nil for the first.
    ///   - isLiteral: whether Protobuf's well-known types are given by their fields, like other messages.
    package func encode(json: ArraySlice<UInt8>, message: String? = nil, isLiteral: Bool = false) throws(FormatError) -> [UInt8] {
        // Defaults can make the result much larger than the input.
        let budget = StepBudget(limits.stepsMax + 64 * json.count, for: "encoding the record")
        return try FormatError.reporting {
            let value = try JSONValue(parsing: json)
            switch model {
            case .avro(let schema): return try AvroWriter.payload(value, as: schema, budget)
            case .protobuf(_, let schema):
                let (type, indexes) = try schema.message(named: message)
                return try indexes + ProtoWriter(schema: schema, budget: budget, isLiteral: isLiteral).message(value, as: type, depth: 0)
            case .json(_, let schema):
                try JSONValidator(schema: schema, budget: budget).check(value)
                return Array(value.compactText.utf8)
            }
        }
    }

    /// Empty unless the schema is Protobuf.
    var recordMessages: [ProtoSchema.Message] {
        guard case .protobuf(_, let schema) = model else { return [] }
        return schema.recordMessages
    }

    private static func steps(for payload: ArraySlice<UInt8>, within batch: BatchBudget?) -> Int {
        let own: Int = 5000 + 32 * payload.count
        return max(0, min(own, batch?.left ?? own))
    }
}

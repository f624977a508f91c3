import SwiftProtobuf

/// Converts a descriptor, which most clients other than Java's register, to the declarations of a .proto file.
struct ProtoDescriptorReader {
    private typealias FieldDescriptor = Google_Protobuf_FieldDescriptorProto

    static let keywords = Dictionary(uniqueKeysWithValues: ProtoSchema.scalars.map { ($1, $0) })
    /// As in protoc. SwiftProtobuf needs much stack for each level.
    static let depthMax = 32

    let descriptor: Google_Protobuf_FileDescriptorProto
    /// It defines the options.
    let schema: ProtoSchema
    let budget: StepBudget

    private var coder: ProtoOptionCoder { ProtoOptionCoder(schema: schema, budget: budget) }

    static func descriptor(_ bytes: [UInt8], _ budget: StepBudget) throws -> Google_Protobuf_FileDescriptorProto {
        // Two bytes can declare a message, which takes hundreds in memory.
        try budget.charge(bytes.count)
        try FormatLimits.checkMarks(in: String(decoding: bytes, as: UTF8.self))
        var options = BinaryDecodingOptions()
        options.messageDepthLimit = depthMax + 8
        do {
            return try Google_Protobuf_FileDescriptorProto(serializedBytes: bytes, options: options)
        } catch {
            throw FormatError("it is neither .proto text nor a descriptor (\(error))")
        }
    }

    func file() throws -> ProtoFile {
        let edition = ProtoDescriptorWriter.editions.first { $0.value == descriptor.edition }?.key
        guard let syntax = ["", "proto2", "proto3"].contains(descriptor.syntax) ? descriptor.syntax : edition else {
            throw FormatError("the descriptor's syntax or edition is not known")
        }
        // Any word can be taken for base64 with only unknown fields.
        guard descriptor.hasName || descriptor.hasSyntax || !descriptor.messageType.isEmpty || !descriptor.enumType.isEmpty else {
            throw FormatError("it is neither .proto text nor a descriptor")
        }
        var file = ProtoFile(syntax: syntax, package: descriptor.package.isEmpty ? "" : try name(descriptor.package))
        file.imports = descriptor.dependency.map { ProtoFile.Import(path: $0) }
        for (modifier, indexes) in [("public", descriptor.publicDependency), ("weak", descriptor.weakDependency)] {
            for index in indexes.map(Int.init) where file.imports.indices.contains(index) { file.imports[index].modifier = modifier }
        }
        file.imports += descriptor.optionDependency.map { ProtoFile.Import(path: $0, modifier: "option") }
        file.options = try coder.decoded(descriptor.options, if: descriptor.hasOptions)
        file.declarations = try declarations(descriptor.messageType, descriptor.enumType, descriptor.extension, fields: []).declarations
        file.services = try descriptor.service.map { service in
            let methods = try service.method.map {
                try ProtoFile.Method(
                    name: identifier($0.name), input: (name($0.inputType), $0.clientStreaming),
                    output: (name($0.outputType), $0.serverStreaming), options: coder.decoded($0.options, if: $0.hasOptions))
            }
            return try ProtoFile.Service(
                name: identifier(service.name), options: coder.decoded(service.options, if: service.hasOptions), methods: methods)
        }
        return file
    }

    /// Names are printed without escapes, so they must not contain anything else.
    private func identifier(_ text: String) throws -> String { try name(text, isValid: ProtoTokens.isIdentifier(text)) }

    private func name(_ text: String, isValid: Bool? = nil) throws -> String {
        guard isValid ?? ProtoTokens.isName(text) else { throw FormatError("\"\(text.excerpt())\" in the descriptor is not a valid name") }
        return text
    }

    private func ranges(_ first: Int32, _ last: Int, options: [ProtoOption] = []) throws -> ProtoFile.Ranges {
        guard first <= last else { throw FormatError("the range \(first) to \(last) is empty") }
        return ProtoFile.Ranges(numbers: [Int(first)...last], options: options)
    }

    private static func keyword(_ visibility: Google_Protobuf_SymbolVisibility) -> String {
        visibility == .visibilityExport ? "export" : visibility == .visibilityLocal ? "local" : ""
    }

    /// The message of a group moves into its field.
    private func declarations(
        _ types: [Google_Protobuf_DescriptorProto], _ enums: [Google_Protobuf_EnumDescriptorProto], _ extensions: [FieldDescriptor],
        fields: [FieldDescriptor]
    ) throws -> (declarations: ProtoFile.Declarations, fields: [ProtoFile.Field]) {
        var result = try ProtoFile.Declarations(messages: types.map(message), enums: enums.map(enumeration))
        var remaining = Dictionary(result.messages.map { ($0.name, $0) }) { $1 }
        func convert(_ source: FieldDescriptor) throws -> ProtoFile.Field {
            var field = try field(source)
            if source.type == .group { field.group = remaining.removeValue(forKey: String(field.type.split(separator: ".").last ?? "")) }
            if let group = field.group {
                field.type = group.name
                field.name = group.name.lowercased()
            }
            return field
        }
        for source in extensions {
            if result.extends.last?.type != source.extendee { result.extends.append(ProtoFile.Extend(type: try name(source.extendee))) }
            result.extends[result.extends.count - 1].fields.append(try convert(source))
        }
        let converted = try fields.map(convert)
        result.messages.removeAll { remaining[$0.name] == nil }
        return (result, converted)
    }

    private func message(_ type: Google_Protobuf_DescriptorProto) throws -> ProtoFile.Message {
        let (nested, fields) = try declarations(type.nestedType, type.enumType, type.extension, fields: type.field)
        var message = ProtoFile.Message(name: try identifier(type.name), visibility: Self.keyword(type.visibility), nested: nested)
        message.options = try coder.decoded(type.options, if: type.hasOptions)
        message.oneofs = try type.oneofDecl.map {
            try ProtoFile.Oneof(name: identifier($0.name), options: coder.decoded($0.options, if: $0.hasOptions))
        }
        for (position, source) in type.field.enumerated() {
            var field = fields[position]
            field.position = position
            guard source.hasOneofIndex, !source.proto3Optional else {
                message.fields.append(field)
                continue
            }
            guard message.oneofs.indices.contains(Int(source.oneofIndex)) else {
                throw FormatError("the oneof of \(field.name) is missing")
            }
            field.label = ""
            message.oneofs[Int(source.oneofIndex)].fields.append(field)
        }
        message.oneofs.removeAll { $0.fields.isEmpty }
        message.reserved = try type.reservedRange.map { try ranges($0.start, Int($0.end) - 1) }
        message.reserved += type.reservedName.map { ProtoFile.Ranges(names: [$0]) }
        message.extensions = try type.extensionRange.map {
            try ranges($0.start, Int($0.end) - 1, options: coder.decoded($0.options, if: $0.hasOptions))
        }
        return message
    }

    private func field(_ source: FieldDescriptor) throws -> ProtoFile.Field {
        let isOptional = source.proto3Optional || ["", "proto2"].contains(descriptor.syntax)
        var field = try ProtoFile.Field(
            label: source.label == .repeated ? "repeated" : source.label == .required ? "required" : isOptional ? "optional" : "",
            type: name(source.typeName.isEmpty ? Self.keywords[source.type] ?? "" : source.typeName), name: identifier(source.name),
            number: Int(source.number), options: coder.decoded(source.options, if: source.hasOptions))
        if source.hasDefaultValue {
            let bytes = Array(source.defaultValue.utf8)
            switch field.type {
            case "string": field.options.append(ProtoOption("default", .string(bytes)))
            case "bytes": field.options.append(ProtoOption("default", .string(ProtoTokens.unescaped(bytes[...]))))
            default:
                let isValid = ProtoTokens.isIdentifier(source.defaultValue) || Double(source.defaultValue) != nil
                field.options.append(ProtoOption("default", .word(try name(source.defaultValue, isValid: isValid))))
            }
        }
        if source.hasJsonName, !source.hasExtendee { field.options.append(ProtoOption("json_name", .string(Array(source.jsonName.utf8)))) }
        return field
    }

    private func enumeration(_ type: Google_Protobuf_EnumDescriptorProto) throws -> ProtoFile.Enum {
        let reserved = try type.reservedRange.map { try ranges($0.start, Int($0.end)) }
        return try ProtoFile.Enum(
            name: identifier(type.name), visibility: Self.keyword(type.visibility),
            options: coder.decoded(type.options, if: type.hasOptions),
            values: type.value.map { try (identifier($0.name), Int($0.number), coder.decoded($0.options, if: $0.hasOptions)) },
            reserved: reserved + type.reservedName.map { ProtoFile.Ranges(names: [$0]) })
    }
}

import Foundation
import SwiftProtobuf

/// Converts a .proto file to its descriptor, as protoc does. The entries of maps follow the declared messages.
struct ProtoDescriptorWriter {
    static let editions: [String: Google_Protobuf_Edition] = ["2023": .edition2023, "2024": .edition2024, "2026": .edition2026]
    private static let visibilities: [String: Google_Protobuf_SymbolVisibility] = ["export": .visibilityExport, "local": .visibilityLocal]

    let file: ProtoFile
    let schema: ProtoSchema
    let budget: StepBudget

    func base64() throws -> String { try Data(descriptor().serializedBytes() as [UInt8]).base64EncodedString() }

    func descriptor() throws -> Google_Protobuf_FileDescriptorProto {
        var result = Google_Protobuf_FileDescriptorProto()
        result.name = ProtoSchema.rootFile
        if !file.package.isEmpty { result.package = file.package }
        // An explicit proto2 is kept, so that a client which registers this descriptor again gets the same syntax line.
        if !file.syntax.isEmpty { result.syntax = file.isEdition ? "editions" : file.syntax }
        if file.isEdition {
            guard let edition = Self.editions[file.syntax] else { throw FormatError("edition \(file.syntax) is not supported") }
            result.edition = edition
        }
        // A client could not load an import that has no reference.
        var seen: Set<String> = []
        for entry in file.imports where schema.publicImports[entry.path] != nil && seen.insert(entry.path).inserted {
            if entry.modifier == "public" { result.publicDependency.append(Int32(result.dependency.count)) }
            if entry.modifier == "weak" { result.weakDependency.append(Int32(result.dependency.count)) }
            if entry.modifier == "option" { result.optionDependency.append(entry.path) } else { result.dependency.append(entry.path) }
        }
        try encode(file.options, in: file.package) { result.options = $0 }
        result.messageType = try file.declarations.allMessages(with: []).map { try message($0, in: file.package, depth: 1) }
        result.enumType = try file.declarations.enums.map { try enumeration($0, in: file.package) }
        result.extension = try extensions(file.declarations, in: file.package)
        result.service = try file.services.map(service)
        return result
    }

    private func encode<Options: SwiftProtobuf.Message>(_ options: [ProtoOption], in scope: String, assign: (Options) -> Void) throws {
        if let encoded: Options = try ProtoOptionCoder(schema: schema, budget: budget).encoded(options, in: scope) { assign(encoded) }
    }

    private func qualified(_ type: String, in scope: String) throws -> String {
        try schema.fullName(of: type, in: scope, budget).map { "." + $0 } ?? type
    }

    private func message(_ type: ProtoFile.Message, in outer: String, depth: Int) throws -> Google_Protobuf_DescriptorProto {
        guard depth <= ProtoDescriptorReader.depthMax else {
            throw FormatError.overLimit("messages are nested more than \(ProtoDescriptorReader.depthMax) levels deep")
        }
        let scope = try FormatLimits.qualified(type.name, in: outer)
        var result = Google_Protobuf_DescriptorProto()
        result.name = type.name
        if let visibility = Self.visibilities[type.visibility] { result.visibility = visibility }
        try encode(type.options, in: scope) { result.options = $0 }
        try addFields(of: type, to: &result, in: scope)
        result.nestedType = try type.nested.allMessages(with: type.allFields).map { try message($0, in: scope, depth: depth + 1) }
        result.enumType = try type.nested.enums.map { try enumeration($0, in: scope) }
        result.extension = try extensions(type.nested, in: scope)
        result.reservedName = type.reserved.flatMap(\.names)
        for numbers in type.reserved.flatMap(\.numbers) {
            var range = Google_Protobuf_DescriptorProto.ReservedRange()
            range.start = Int32(numbers.lowerBound)
            range.end = Int32(clamping: numbers.upperBound + 1)
            result.reservedRange.append(range)
        }
        for statement in type.extensions {
            for numbers in statement.numbers {
                var range = Google_Protobuf_DescriptorProto.ExtensionRange()
                range.start = Int32(numbers.lowerBound)
                range.end = Int32(clamping: numbers.upperBound + 1)
                try encode(statement.options, in: scope) { range.options = $0 }
                result.extensionRange.append(range)
            }
        }
        return result
    }

    private func addFields(of type: ProtoFile.Message, to result: inout Google_Protobuf_DescriptorProto, in scope: String) throws {
        result.field = try type.fields.map { try field($0, in: scope) }
        for oneof in type.oneofs {
            for member in oneof.fields {
                result.field.append(try field(member, in: scope))
                result.field[result.field.count - 1].oneofIndex = Int32(result.oneofDecl.count)
            }
            var declaration = Google_Protobuf_OneofDescriptorProto()
            declaration.name = oneof.name
            try encode(oneof.options, in: scope) { declaration.options = $0 }
            result.oneofDecl.append(declaration)
        }
        // In proto3, an optional field is the only member of a hidden oneof.
        var names = Set(result.field.map(\.name) + type.oneofs.map(\.name))
        for index in type.fields.indices where result.field[index].proto3Optional {
            var declaration = Google_Protobuf_OneofDescriptorProto()
            declaration.name = (type.fields[index].name.hasPrefix("_") ? "" : "_") + type.fields[index].name
            while !names.insert(declaration.name).inserted { declaration.name = "X" + declaration.name }
            result.field[index].oneofIndex = Int32(result.oneofDecl.count)
            result.oneofDecl.append(declaration)
        }
    }

    private func field(_ field: ProtoFile.Field, in scope: String) throws -> Google_Protobuf_FieldDescriptorProto {
        var result = Google_Protobuf_FieldDescriptorProto()
        result.name = field.name
        result.number = Int32(field.number)
        result.label = field.label == "repeated" || field.mapKey != nil ? .repeated : field.label == "required" ? .required : .optional
        if file.isProto3, field.label == "optional" { result.proto3Optional = true }
        let (kind, name) = try schema.type(of: field, in: scope, budget)
        switch kind {
        case .scalar(let type): result.type = type
        case .message:
            result.type = field.group == nil ? .message : .group
            result.typeName = "." + name
        case .enumeration:
            result.type = .enum
            result.typeName = "." + name
        case .unknown: result.typeName = name
        }
        switch field.options.value("default") {
        case .word(let word): result.defaultValue = ProtoTokens.integer(word)?.description ?? word
        case .string(let bytes):
            result.defaultValue = name == "bytes" ? ProtoTokens.escaped(bytes, asciiOnly: true) : String(decoding: bytes, as: UTF8.self)
        default: break
        }
        if let name = field.options.value("json_name")?.text { result.jsonName = name }
        try encode(field.options.filter { !$0.isOfField }, in: scope) { result.options = $0 }
        return result
    }

    private func extensions(_ declarations: ProtoFile.Declarations, in scope: String) throws -> [Google_Protobuf_FieldDescriptorProto] {
        try declarations.extends.flatMap { extend in
            try extend.fields.map { member in
                var result = try field(member, in: scope)
                result.extendee = try qualified(extend.type, in: scope)
                return result
            }
        }
    }

    private func enumeration(_ type: ProtoFile.Enum, in scope: String) throws -> Google_Protobuf_EnumDescriptorProto {
        var result = Google_Protobuf_EnumDescriptorProto()
        result.name = type.name
        result.reservedName = type.reserved.flatMap(\.names)
        if let visibility = Self.visibilities[type.visibility] { result.visibility = visibility }
        try encode(type.options, in: scope) { result.options = $0 }
        for (name, number, options) in type.values {
            var value = Google_Protobuf_EnumValueDescriptorProto()
            value.name = name
            value.number = Int32(number)
            try encode(options, in: scope) { value.options = $0 }
            result.value.append(value)
        }
        for numbers in type.reserved.flatMap(\.numbers) {
            var range = Google_Protobuf_EnumDescriptorProto.EnumReservedRange()
            range.start = Int32(numbers.lowerBound)
            range.end = Int32(numbers.upperBound)
            result.reservedRange.append(range)
        }
        return result
    }

    private func service(_ service: ProtoFile.Service) throws -> Google_Protobuf_ServiceDescriptorProto {
        var result = Google_Protobuf_ServiceDescriptorProto()
        result.name = service.name
        try encode(service.options, in: file.package) { result.options = $0 }
        for source in service.methods {
            var method = Google_Protobuf_MethodDescriptorProto()
            method.name = source.name
            method.inputType = try qualified(source.input.type, in: file.package)
            method.outputType = try qualified(source.output.type, in: file.package)
            if source.input.isStream { method.clientStreaming = true }
            if source.output.isStream { method.serverStreaming = true }
            try encode(source.options, in: file.package) { method.options = $0 }
            result.method.append(method)
        }
        return result
    }
}

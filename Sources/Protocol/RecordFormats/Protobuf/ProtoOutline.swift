import Foundation
import SwiftProtobuf
import TextCoding

/// Reads only what decoding needs from a schema that `ProtoParser` or `ProtoDescriptorReader` rejects, but an outside registry has
/// accepted. It skips options, ranges, services and extensions, and checks no names, so its result must never be printed.
struct ProtoOutline {
    private typealias Message = Google_Protobuf_DescriptorProto
    private typealias Field = Google_Protobuf_FieldDescriptorProto

    /// Ends the name of the entry type that is generated for a `map` field. No declared type can have such a name.
    static let entrySuffix = " entry"

    private var tokens: ArraySlice<String>

    /// - Parameter text: a .proto file, or its descriptor in base64.
    static func parse(_ text: String) throws -> ProtoFile {
        let descriptor: Google_Protobuf_FileDescriptorProto
        if let bytes = Data(base64Encoded: text) {
            descriptor = try Google_Protobuf_FileDescriptorProto(serializedBytes: [UInt8](bytes))
        } else {
            var parser = ProtoOutline(tokens: try tokens(of: ArraySlice(text.utf8))[...])
            descriptor = try parser.file()
        }
        var result = ProtoFile(syntax: descriptor.syntax, package: descriptor.package)
        result.declarations = try declarations(descriptor.messageType, descriptor.enumType)
        return result
    }

    private static func declarations(_ types: [Message], _ enums: [Google_Protobuf_EnumDescriptorProto]) throws -> ProtoFile.Declarations {
        var result = ProtoFile.Declarations()
        for source in enums {
            var converted = ProtoFile.Enum(name: source.name)
            for value in source.value {
                try FormatLimits.checkMarks(in: value.name)
                converted.values.append((name: value.name, number: Int(value.number), options: []))
            }
            result.enums.append(converted)
        }
        for source in types { result.messages.append(try declaration(of: source)) }
        return result
    }

    private static func declaration(of type: Message) throws -> ProtoFile.Message {
        var result = ProtoFile.Message(name: type.name)
        result.nested = try declarations(type.nestedType, type.enumType)
        if type.options.mapEntry { result.options = [ProtoOption("map_entry", .word("true"))] }
        for (position, source) in type.field.enumerated() {
            let typeName: String = source.hasTypeName ? source.typeName : ProtoDescriptorReader.keywords[source.type] ?? ""
            for text in [source.name, typeName] { try FormatLimits.checkMarks(in: text) }
            let label: String = source.label == .repeated ? "repeated" : source.proto3Optional ? "optional" : ""
            let member = ProtoFile.Field(label: label, type: typeName, name: source.name, number: Int(source.number), position: position)
            if source.hasOneofIndex {
                // Linking joins the oneofs that have one name.
                result.oneofs.append(ProtoFile.Oneof(name: String(source.oneofIndex), fields: [member]))
            } else {
                result.fields.append(member)
            }
        }
        return result
    }

    // MARK: - Tokens

    /// Words with their dots, single signs, and strings. A string keeps its opening quote, so that it equals no other token.
    private static func tokens(of text: ArraySlice<UInt8>) throws -> [String] {
        var rest = WrittenText.withoutMark(text)
        var tokens: [String] = []
        while let first = rest.first {
            var count = 1
            if rest.starts(with: "//".utf8) {
                count = rest.prefix { $0 != 0x0A }.count
            } else if rest.starts(with: "/*".utf8) {
                count = 2
                while count < rest.count, !rest.dropFirst(count).starts(with: "*/".utf8) { count += 1 }
                count += 2
            } else if first == UInt8(ascii: "\"") || first == UInt8(ascii: "'") {
                while let byte = rest.dropFirst(count).first, byte != first { count += byte == UInt8(ascii: "\\") ? 2 : 1 }
                tokens.append("\"" + String(decoding: rest.prefix(count).dropFirst(), as: UTF8.self))
                count += 1
            } else if first > 0x20 {
                count = max(1, rest.prefix(while: isOfWord).count)
                tokens.append(String(decoding: rest.prefix(count), as: UTF8.self))
            }
            guard count <= rest.count else { throw FormatError("a comment or a string is not closed") }
            rest = rest.dropFirst(count)
        }
        return tokens
    }

    private static func isOfWord(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", "_", ".": true
        default: false
        }
    }

    private mutating func next() throws -> String {
        guard let token = tokens.popFirst() else { throw FormatError("the schema ends too early") }
        return token
    }

    private mutating func skip(_ token: String) -> Bool {
        guard tokens.first == token else { return false }
        tokens = tokens.dropFirst()
        return true
    }

    private mutating func expect(_ wanted: String) throws {
        let token = try next()
        guard token == wanted else { throw FormatError("expected \(wanted), but found \(token.prefix(40))") }
    }

    /// A name, which may be split after or before a dot.
    private mutating func name() throws -> String {
        var name = try next()
        while name.hasSuffix(".") || tokens.first?.hasPrefix(".") == true { name += try next() }
        return name
    }

    private mutating func number() throws -> Int32 {
        try expect("=")
        let sign = skip("-") ? "-" : ""
        let text = try next().lowercased()
        let radix = text.hasPrefix("0x") ? 16 : text.hasPrefix("0") ? 8 : 10
        guard let number = Int32(sign + text.dropFirst(radix == 16 ? 2 : 0), radix: radix) else {
            throw FormatError("expected a number, but found \(text.prefix(40))")
        }
        return number
    }

    /// Skips past the next of `ends` that is outside all brackets.
    private mutating func skip(past ends: String...) throws {
        var depth = 0
        while true {
            let token = try next()
            if token == "{" || token == "[" { depth += 1 } else if token == "}" || token == "]" { depth -= 1 }
            if depth <= 0, ends.contains(token) { return }
        }
    }

    // MARK: - Definitions

    private mutating func file() throws -> Google_Protobuf_FileDescriptorProto {
        var file = Google_Protobuf_FileDescriptorProto()
        while let token = tokens.popFirst() {
            switch token {
            case ";", "export", "local": break
            case "syntax":
                try expect("=")
                file.syntax = String(try next().dropFirst())
            case "package": file.package = try name()
            case "message": file.messageType.append(try message(next(), depth: 0))
            case "enum": file.enumType.append(try enumeration())
            case "edition", "import", "option": try skip(past: ";")
            case "service", "extend": try skip(past: "}")
            default: throw FormatError("expected a definition, but found \(token.prefix(40))")
            }
        }
        return file
    }

    private mutating func enumeration() throws -> Google_Protobuf_EnumDescriptorProto {
        var type = Google_Protobuf_EnumDescriptorProto()
        type.name = try next()
        try expect("{")
        while !skip("}") {
            if skip(";") { continue }
            let name = try next()
            if tokens.first == "=" {
                var value = Google_Protobuf_EnumValueDescriptorProto()
                value.name = name
                value.number = try number()
                type.value.append(value)
            }
            try skip(past: ";")
        }
        return type
    }

    private mutating func message(_ name: String, depth: Int) throws -> Message {
        try FormatLimits.check(depth: depth)
        var message = Message()
        message.name = name
        var entries: [Message] = []
        var oneof: Int32?
        try expect("{")
        while true {
            let token = try next()
            switch token {
            case "}" where oneof == nil:
                // The entries of maps come last, so that the declared messages keep their message indexes.
                message.nestedType += entries
                return message
            case "}": oneof = nil
            case ";", "export", "local": break
            case "message": message.nestedType.append(try self.message(next(), depth: depth + 1))
            case "enum": message.enumType.append(try enumeration())
            case "extend": try skip(past: "}")
            case "option", "reserved", "extensions":
                // Registries print a map in this form if its schema was registered as a descriptor.
                if tokens.starts(with: ["map_entry", "=", "true"]) { message.options.mapEntry = true }
                try skip(past: ";")
            case "oneof":
                oneof = Int32(message.oneofDecl.count)
                message.oneofDecl.append(Google_Protobuf_OneofDescriptorProto())
                _ = try next()
                try expect("{")
            case "map" where tokens.first == "<":
                let (field, entry) = try map()
                message.field.append(field)
                entries.append(entry)
            default:
                var field = try field(token, in: &message, depth: depth)
                if let oneof { field.oneofIndex = oneof }
                message.field.append(field)
            }
        }
    }

    private mutating func field(_ first: String, in message: inout Message, depth: Int) throws -> Field {
        let hasLabel = ["optional", "required", "repeated"].contains(first)
        var type = hasLabel ? try next() : first
        while type.hasSuffix(".") || tokens.first?.hasPrefix(".") == true { type += try next() }
        var field = Self.field(try next(), try number(), type: type)
        if first == "repeated" { field.label = .repeated }
        field.proto3Optional = first == "optional"
        if tokens.first == "[" { try skip(past: "]") }
        if type == "group", tokens.first == "{" {
            message.nestedType.append(try self.message(field.name, depth: depth + 1))
            field.typeName = field.name
            field.name = field.name.lowercased()
        } else {
            try expect(";")
        }
        return field
    }

    private mutating func map() throws -> (Field, entry: Message) {
        var entry = Message()
        entry.options.mapEntry = true
        try expect("<")
        entry.field.append(Self.field("key", 1, type: try name()))
        try expect(",")
        entry.field.append(Self.field("value", 2, type: try name()))
        try expect(">")
        let name = try next()
        entry.name = name + Self.entrySuffix
        var field = Self.field(name, try number(), type: entry.name)
        field.label = .repeated
        try skip(past: ";")
        return (field, entry)
    }

    private static func field(_ name: String, _ number: Int32, type: String) -> Field {
        var field = Field()
        field.name = name
        field.number = number
        if let scalar = ProtoSchema.scalars[type] { field.type = scalar } else { field.typeName = type }
        return field
    }
}

import Foundation
import SwiftProtobuf

/// The messages and enums of a Protobuf schema and of its imports, with all type names resolved.
struct ProtoSchema: Sendable {
    typealias Scalar = Google_Protobuf_FieldDescriptorProto.TypeEnum

    enum Kind: Sendable {
        case scalar(Scalar)
        /// An index in `messages`.
        case message(Int)
        case enumeration(names: [Int32: String], isNull: Bool)
        /// A type of an import that the registry did not supply.
        case unknown
    }

    struct Field: Sendable {
        var name: String
        var number: Int
        var kind: Kind
        var isRepeated: Bool
        /// If false, an absent field has its type's default value.
        var hasPresence: Bool
        var oneof: Int32?
    }

    struct Message: Sendable {
        /// With the package and the enclosing messages.
        var name: String
        var isMapEntry: Bool
        var fields: [Field] = []
        var nested: [Int] = []
    }

    /// Bounds the bytes that are hashed to resolve type names. Each name may be looked up in every enclosing scope.
    private static let lookupBytesMax = 256 << 20
    /// Each candidate for a record's message costs an attempt to decode it.
    private static let candidatesMax = 32

    private(set) var messages: [Message] = []
    private(set) var types: [String: Kind] = [:]
    /// The top-level messages of the schema itself.
    private var roots: [Int] = []

    /// - Parameter texts: the imported schemas, each before those that use it, and then the schema itself.
    init(_ texts: [String]) throws {
        var declared: [(fields: [Google_Protobuf_FieldDescriptorProto], isProto3: Bool)] = []
        func add(
            _ messages: [Google_Protobuf_DescriptorProto], _ enums: [Google_Protobuf_EnumDescriptorProto], in scope: String, isProto3: Bool,
            to schema: inout ProtoSchema
        ) throws -> [Int] {
            for type in enums {
                let name = try FormatLimits.qualified(type.name, in: scope)
                var names: [Int32: String] = [:]
                // Of several aliases, the first is the name.
                for value in type.value.reversed() { names[value.number] = value.name }
                schema.types[name] = .enumeration(names: names, isNull: name == "google.protobuf.NullValue")
            }
            var indexes: [Int] = []
            for type in messages {
                let (name, index) = (try FormatLimits.qualified(type.name, in: scope), schema.messages.count)
                schema.messages.append(Message(name: name, isMapEntry: type.options.mapEntry))
                schema.types[name] = .message(index)
                declared.append((type.field, isProto3))
                let nested = try add(type.nestedType, type.enumType, in: name, isProto3: isProto3, to: &schema)
                schema.messages[index].nested = nested
                indexes.append(index)
            }
            return indexes
        }
        for text in ProtoImports.texts + texts {
            let file = try Self.file(text)
            let roots = try add(file.messageType, file.enumType, in: file.package, isProto3: file.syntax == "proto3", to: &self)
            self.roots = roots
        }
        var lookupBytes = 0
        for (message, declaration) in zip(messages, declared) {
            let scopes = message.name.utf8.count(where: { $0 == UInt8(ascii: ".") }) + 2
            for field in declaration.fields where field.hasTypeName && !field.typeName.hasPrefix(".") {
                lookupBytes += scopes * (message.name.utf8.count + field.typeName.utf8.count)
            }
        }
        guard lookupBytes <= Self.lookupBytesMax else { throw FormatError("it has too many fields in deeply nested packages or messages") }
        for index in messages.indices {
            let fields = declared[index].fields.map { link($0, in: messages[index].name, isProto3: declared[index].isProto3) }
            messages[index].fields = fields
        }
    }

    /// Registries return .proto text, except that some return a descriptor in base64 if a client has registered it in that form.
    private static func file(_ text: String) throws -> Google_Protobuf_FileDescriptorProto {
        guard let bytes = Data(base64Encoded: text) else { return try ProtoParser.parse(text) }
        do {
            return try Google_Protobuf_FileDescriptorProto(serializedBytes: [UInt8](bytes))
        } catch {
            throw FormatError("it is neither .proto text nor a descriptor (\(error))")
        }
    }

    private func link(_ field: Google_Protobuf_FieldDescriptorProto, in scope: String, isProto3: Bool) -> Field {
        let kind = field.hasTypeName ? resolve(field.typeName, in: scope) : .scalar(field.type)
        var hasPresence = !isProto3 || field.proto3Optional || field.hasOneofIndex
        switch kind {
        case .message, .unknown: hasPresence = true
        case .scalar, .enumeration: break
        }
        return Field(
            name: field.name, number: Int(field.number), kind: kind, isRepeated: field.label == .repeated, hasPresence: hasPresence,
            oneof: field.hasOneofIndex ? field.oneofIndex : nil)
    }

    /// Searches from the innermost scope outwards.
    private func resolve(_ name: String, in scope: String) -> Kind {
        guard name.utf8.count <= FormatLimits.nameBytesMax else { return .unknown }
        if name.hasPrefix(".") { return types[String(name.dropFirst())] ?? .unknown }
        var scope = scope[...]
        while !scope.isEmpty {
            if let kind = types["\(scope).\(name)"] { return kind }
            scope = scope[..<(scope.lastIndex(of: ".") ?? scope.startIndex)]
        }
        return types[name] ?? .unknown
    }

    /// Reads the message indexes of Confluent's wire format: the path from the top of the file to the record's message.
    ///
    /// - Returns: the messages that the path may mean; at least one.
    func candidates(at input: inout PayloadReader) throws -> [Int] {
        let count = try input.zigzag()
        guard count >= 0, count <= FormatLimits.depthMax else { throw FormatError("it claims to have \(count) message indexes") }
        var (scopes, found) = ([roots], [Int]())
        // A count of 0 is short for the first message.
        for _ in 0..<max(1, count) {
            let index = count == 0 ? 0 : try input.zigzag()
            found = scopes.flatMap { candidates(at: index, among: $0) }
            guard !found.isEmpty else { throw FormatError("the schema has no message at index \(index)") }
            guard found.count <= Self.candidatesMax else { throw FormatError("its message indexes are ambiguous") }
            scopes = found.map { messages[$0].nested }
        }
        return found
    }

    /// Some serializers count the entry types of maps, and others do not. A registry may also reorder the text, so any number of a
    /// message's `map` fields may have preceded a nested message. A descriptor lists the entry types in their places.
    private func candidates(at index: Int, among choices: [Int]) -> [Int] {
        guard choices.indices.contains(index) else { return [] }
        // The parser puts the generated entry types last.
        let generated = choices.reversed().prefix { messages[$0].name.hasSuffix(ProtoParser.entrySuffix) }.count
        if generated == 0, !messages[choices[index]].isMapEntry { return [choices[index]] }
        let declared = choices.filter { !messages[$0].isMapEntry }
        return Array(declared.prefix(index + 1).dropFirst(max(0, index - (choices.count - declared.count))))
    }
}

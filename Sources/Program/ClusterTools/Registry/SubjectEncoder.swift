package import KafkaClient
import NIOCore
import RecordFormats

/// Encodes the JSON in the keys or the values of records with a registered schema, as Confluent's serializers do.
package struct SubjectEncoder {
    private let version: RegisteredVersion
    private let schema: ParsedSchema
    private let message: String?
    private let isKey: Bool

    /// - Parameters:
    ///   - number: nil for the latest version.
    ///   - message: the name of a Protobuf message; nil for the first.
    package init(_ subject: String, version number: Int?, message: String?, isKey: Bool, _ registry: RegistryClient) async throws {
        let version = try await registry.version(number, of: subject)
        guard let type = SchemaType(rawValue: version.type) else { throw FormatError("the schema type \(version.type) is not supported") }
        guard message == nil || type == .protobuf else {
            throw FormatError("\(subject) is \(version.type), and only Protobuf has messages")
        }
        // A rule may encrypt a field, which must not be written in the clear.
        for kind in ["domainRules", "encodingRules"] {
            guard
                let rule = version.json["ruleSet"]?[kind]?.items?.first(where: {
                    $0["disabled"]?.boolean != true && $0["mode"]?.string != "READ"
                })
            else { continue }
            throw FormatError(
                "\(subject) has the rule \(rule["name"]?.string ?? ""), which martlet cannot run: use a producer with a serializer")
        }
        let imports = try await RecordSchema.imports(of: version.json, in: version.json["subject"]?.string ?? subject) {
            try await registry.send("GET", $0)
        }
        schema = try ParsedSchema(type: type, text: version.text, imports: imports, strict: false)
        self.version = version
        self.message = message
        self.isKey = isKey
    }

    /// A null stays null.
    /// - Parameter position: of the record in the input, for the error; nil for a single record.
    package func encode(_ record: inout ProducerRecord, position: Int?) throws {
        guard let json = isKey ? record.key : record.value else { return }
        var encoded = ByteBuffer(integer: UInt8(0))
        encoded.writeInteger(UInt32(clamping: version.id))
        do {
            encoded.writeBytes(try schema.encode(json: Array(buffer: json)[...], message: message))
        } catch {
            let part = (isKey ? "key" : "value") + (position.map { " of record \($0)" } ?? "")
            throw FormatError("the \(part) does not match \(version.subject), version \(version.number): \(error)")
        }
        if isKey { record.key = encoded } else { record.value = encoded }
        // Deserializers would prefer the id in a header that came with the input.
        record.headers.removeAll { String(buffer: $0.name) == EncodedField.schemaHeader(isKey: isKey) }
    }
}

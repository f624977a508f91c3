import Foundation
import KafkaMessages
import KafkaProtocol
import NIOCore
import SchemaModel
import Testing

/// Vectors: values and bytes that Kafka's own classes agree on.
@Suite struct VectorTests {
    @Test func everyVectorDecodesToItsValueAndEncodesToItsBytes() throws {
        var versions: Set<String> = []
        for vector in try Repository.vectors(in: Repository.vectorFile) {
            try check(vector)
            versions.insert("\(vector.message) \(vector.version)")
        }
        for (codec, _) in Repository.messages where !Self.withoutVectors.contains(codec.name) {
            for version in codec.versions where Self.unrecordedVersions[codec.name] != version {
                #expect(versions.contains("\(codec.name) \(version)"), "no vector for \(codec.name) v\(version)")
            }
        }
    }

    /// Messages of which none have been recorded, or that Kafka does not have.
    private static let withoutVectors: Set<String> = [
        "DescribeQuorumRequest", "DescribeQuorumResponse", "MartletAdminRequest", "MartletAdminResponse", "DescribeNode", "FlushArchive",
        "FlushArchiveReply", "CallRegistry", "CallRegistryReply", "BalanceCluster", "BalanceClusterReply", "ManageLinks",
        "ManageLinksReply",
    ]

    /// Versions that are newer than the Kafka release that the vectors come from.
    private static let unrecordedVersions: [String: Int16] = [
        "ApiVersionsRequest": 5, "ApiVersionsResponse": 5, "DeleteGroupsRequest": 3, "DeleteGroupsResponse": 3,
        "TxnOffsetCommitRequest": 6, "TxnOffsetCommitResponse": 6,
    ]

    private func check(_ vector: Vector) throws {
        let name = "\(vector.message) v\(vector.version)"
        let schema = try #require(Repository.schemas[vector.message], "no schema for \(vector.message)")
        let codec = try #require(MessageTable.all.first { $0.name == vector.message }, "no message \(vector.message)")
        let interpreter = SchemaInterpreter(schema, version: vector.version)
        let value = completed(vector.value, fields: schema.fields, interpreter)
        #expect(try interpreter.decode(vector.bytes) == value, "\(name)")

        let bytes = ByteBuffer(bytes: vector.bytes)
        let message = try codec.decode(bytes, version: vector.version)
        let difference = MirrorComparison(interpreter: interpreter).difference(message, value)
        #expect(difference == nil, "\(name)")
        let output = try codec.decodeAndEncode(bytes, version: vector.version)
        #expect(output.count == vector.bytes.count, "\(name)")
        #expect(output.joined() == bytes, "\(name)")
    }

    /// Vectors leave out tagged fields that have their defaults.
    private func completed(_ value: WireValue, fields: [Field], _ interpreter: SchemaInterpreter) -> WireValue {
        guard var values = value.object else { return value }
        for field in interpreter.present(fields) {
            guard let member = values[field.name] else {
                if field.tag != nil { values[field.name] = interpreter.defaultValue(field) }
                continue
            }
            guard let name = field.type.structureName else { continue }
            let inner = interpreter.message.fields(of: name)
            if case .array(let elements) = member {
                values[field.name] = .array(elements.map { completed($0, fields: inner, interpreter) })
            } else {
                values[field.name] = completed(member, fields: inner, interpreter)
            }
        }
        return .object(values)
    }
}

import Environment
import NIOCore
import Testing

@testable import SchemaRegistry

@Suite("The columns of a published topic")
struct TopicColumnsTests {
    private let registry = TestRegistry()

    private func columns() throws -> TopicColumns {
        try TopicColumns(topic: "t", reserved: ["_key"], image: registry.image, parser: registry.parser)
    }

    private func value(_ id: UInt8, _ payload: some Sequence<UInt8>) -> ByteBuffer { ByteBuffer(bytes: [0, 0, 0, 0, id] + payload) }

    @Test func versionsAddColumnsAndNeverChangeTheirTypes() throws {
        func record(_ fields: String) -> String { #"{"type":"record","name":"R","fields":[\#(fields)]}"# }
        try registry.register("t-value", record(#"{"name":"n","type":"int"},{"name":"_key","type":["null","string"]}"#))
        let fingerprint = TopicColumns.fingerprint(ofTopic: "t", in: registry.image)
        try registry.register("t-value", record(#"{"name":"n","type":"double"},{"name":"ok","type":"boolean","default":false}"#))
        #expect(TopicColumns.fingerprint(ofTopic: "t", in: registry.image) != fingerprint)
        let table = try columns()
        #expect(table.columns.map { "\($0.name) \($0.kind)" } == ["n long", "_key_string string", "n_double double", "ok boolean"])
        #expect(table.fields(of: value(1, [3, 0]), header: nil) == .success([PublishedField("n", .long(-2))]))
        let second = [PublishedField("n_double", .double(2)), PublishedField("ok", .boolean(true))]
        let payload: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 0x40, 1]
        #expect(table.fields(of: value(2, payload), header: nil) == .success(second))
        #expect(table.fields(of: ByteBuffer(bytes: payload), header: value(2, [])) == .success(second))
        #expect(table.fields(of: value(2, [1]), header: nil) == .failure(.mismatch), "the value is truncated")
        #expect(table.fields(of: ByteBuffer(string: "plain text"), header: nil) == .failure(.noSchemaID))
        #expect(table.fields(of: value(3, []), header: nil) == .failure(.unknownSchema))
    }

    @Test func bothGUIDsOfASchemaFindItsColumns() throws {
        try registry.call("PUT /mode", #"{"mode":"IMPORT"}"#)
        try registry.register("t-value", TestRegistry.avro("n"), #""id":1,"guid":"339433db-1243-734c-1d9c-83d141d6ab8b","#)
        let versions = registry.image.versions(of: Subject("t-value", in: Subject.defaultContext))
        let schema = try #require(versions.first).schema
        #expect(schema.guid != schema.contentGUID)
        for guid in [schema.guid, schema.contentGUID] {
            let number = try #require(UInt128(guid.description.replacing("-", with: ""), radix: 16))
            let bytes: [UInt8] = withUnsafeBytes(of: number.bigEndian) { Array($0) }
            let framed: [UInt8] = [1] + bytes + [2]
            #expect(try columns().fields(of: ByteBuffer(bytes: framed), header: nil) == .success([PublishedField("n", .long(1))]))
        }
    }

    @Test func protobufMessagesHaveColumns() throws {
        let schema = #"syntax = "proto3"; message M { int64 n = 1; repeated string tags = 2; }"#
        try registry.register("t-value", schema, #""schemaType":"PROTOBUF","#)
        let fields = try columns().fields(of: value(1, [0, 8, 7, 18, 1, 97]), header: nil).get()
        #expect(fields == [PublishedField("n", .long(7)), PublishedField("tags", .string(#"["a"]"#))])
    }

    @Test func jsonObjectsHaveColumns() throws {
        let schema = #"{"properties":{"n":{"type":["integer","null"]},"x":{"oneOf":[{"type":"null"},{"type":"number"}]},"any":{}}}"#
        try registry.register("t-value", schema, #""schemaType":"JSON","#)
        let fields = try columns().fields(of: value(1, #"{"n":1.0,"x":1.5,"any":{"a":1},"other":2}"#.utf8), header: nil).get()
        #expect(fields == [PublishedField("n", .long(1)), PublishedField("x", .double(1.5)), PublishedField("any", .string(#"{"a":1}"#))])
    }
}

import Testing

@testable import RecordFormats

@Suite struct GatewaySchemasTests {
    private typealias Bytes = [UInt8]

    private func field(_ number: UInt64, _ content: Bytes) -> Bytes {
        var bytes: Bytes = []
        bytes.appendVarint(number << 3 | 2)
        bytes.appendVarint(UInt64(content.count))
        return bytes + content
    }

    private func number(_ tag: UInt8, _ value: Int) -> Bytes {
        var bytes: Bytes = [tag << 3]
        bytes.appendVarint(UInt64(truncatingIfNeeded: value))
        return bytes
    }

    private func text(_ value: String) -> Bytes { field(7, Array(value.utf8)) }

    private func row(_ members: KeyValuePairs<String, Bytes>) -> Bytes {
        members.flatMap { field(1, field(1, Array($0.key.utf8)) + field(2, $0.value)) }
    }

    private func avro(_ id: Int32, _ fields: KeyValuePairs<String, String>) throws -> GatewaySchemas.Version {
        let list = fields.map { #"{"name":"\#($0.key)","type":\#($0.value)}"# }.joined(separator: ",")
        return GatewaySchemas.Version(
            id: id, schema: try ParsedSchema(type: .avro, text: #"{"type":"record","name":"R","fields":[\#(list)]}"#))
    }

    private func value(_ row: Bytes, _ versions: GatewaySchemas.Version...) throws -> Bytes? {
        try GatewaySchemas(values: versions).restore(key: nil, value: row, needsSchema: true)?.value
    }

    @Test func whatTheGatewayStoresForEachAvroTypeIsEncodedAsItsProducerDid() throws {
        let cases: [(type: String, stored: Bytes, json: String)] = [
            (#"["null","string"]"#, text(""), "null"),
            (#"["null","string"]"#, field(15, row(["string": text("")])), #""""#),
            (#"["string","null"]"#, [], "null"),
            (#"{"type":"array","items":["null","int"]}"#, field(14, field(1, [])), "[null]"),
            (#"{"type":"int","logicalType":"date"}"#, number(2, 20455), "20455"),
            (#"{"type":"long","logicalType":"time-micros"}"#, number(3, 7), "7"),
            (#"["null",{"type":"long","logicalType":"timestamp-millis"}]"#, field(15, row(["long": number(3, 5)])), "5"),
            (#""int""#, number(2, -3), "-3"),
            (#"{"type":"enum","name":"E","symbols":["A","B"]}"#, text("B"), #""B""#),
            (#"{"type":"map","values":"long"}"#, field(15, row(["b": number(3, 2), "a": number(3, 1)])), #"{"a":1,"b":2}"#),
            (#"{"type":"array","items":"boolean"}"#, field(14, field(1, number(1, 1))), "[true]"),
            (#"{"type":"int","logicalType":"date"}"#, field(8, number(1, -86_400_000_000)), "-1"),
            (#"{"type":"int","logicalType":"time-millis"}"#, text("1h2m3.5s"), "3723500"),
            (#"{"type":"long","logicalType":"time-micros"}"#, text("7\u{B5}s"), "7"),
            (#"{"type":"bytes","logicalType":"decimal","precision":9,"scale":3}"#, text("-617/50"), "-12.34"),
            (#"{"type":"fixed","name":"F","size":4,"logicalType":"decimal","precision":9,"scale":1}"#, text("-1/2"), "-0.5"),
            (
                #"["null",{"type":"long","logicalType":"timestamp-millis"}]"#,
                field(15, row(["long.timestamp-millis": field(8, number(1, 5000))])), "5"
            ),
        ]
        for (type, stored, json) in cases {
            let version = try avro(258, ["a": type])
            let sent: Bytes = try version.schema.encode(json: ArraySlice(#"{"a":\#(json)}"#.utf8))
            #expect(try value(row(["a": stored]), version) == [0, 0, 0, 1, 2] + sent, "\(type)")
        }
    }

    @Test func aRowGetsTheFirstVersionThatCanHaveProducedIt() throws {
        let (new, wide, old) = try (avro(3, ["a": #""long""#, "b": #""string""#]), avro(2, ["a": #""long""#]), avro(1, ["a": #""int""#]))
        #expect(try value(row(["a": number(2, 1)]), new, wide, old) == [0, 0, 0, 0, 1, 2])
        #expect(try value(row(["a": number(3, 1)]), new, wide, old) == [0, 0, 0, 0, 2, 2])
        #expect(throws: FormatError.self) { try value(row(["a": number(3, 1), "b": text("x")]), wide, old) }
        #expect(try value(Array("text".utf8), old) == nil)
    }

    @Test func aKeyHasOneFormAndItsTombstoneIsNull() throws {
        let schemas = try GatewaySchemas(keys: [avro(1, ["a": #""long""#, "b": #""long""#])], values: [avro(2, ["c": #""long""#])])
        let keyFields = row(["key_a": number(3, 1), "key_b": number(3, 2)])
        for key in [row(["a": number(3, 1), "b": number(3, 2)]), row(["b": number(3, 2), "a": number(3, 1)])] {
            let record = try schemas.restore(key: key, value: keyFields + row(["c": number(3, 3)]), needsSchema: false)
            #expect(record?.key == [0, 0, 0, 0, 1, 2, 4] && record?.value == [0, 0, 0, 0, 2, 6])
            let tombstone = try schemas.restore(key: key, value: keyFields, needsSchema: false)
            #expect(tombstone?.key == record?.key && tombstone?.value == nil)
        }
    }

    @Test func jsonAndProtobufRowsGetTheirSchemaID() throws {
        let stored = row(["a": number(3, 5), "key_id": text("k")])
        let cases: [(SchemaType, String, Bytes)] = [
            (.json, #"{"type":"object"}"#, Array(#"{"a":5,"key_id":"k"}"#.utf8)),
            (.json, #"{"properties":{"a":{}},"additionalProperties":false}"#, Array(#"{"a":5}"#.utf8)),
            (.protobuf, #"syntax = "proto3"; message M { int64 a = 1; }"#, [8, 5]),
        ]
        for (type, text, payload) in cases {
            let version = GatewaySchemas.Version(id: 9, schema: try ParsedSchema(type: type, text: text))
            #expect(try value(stored, version) == [0, 0, 0, 0, 9] + payload)
        }
        let scalar = GatewaySchemas.Version(id: 9, schema: try ParsedSchema(type: .json, text: #"{"type":"string"}"#))
        #expect(try value(row(["value": text("a")]), scalar) == [0, 0, 0, 0, 9] + Array(#""a""#.utf8))
        #expect(GatewaySchemas(values: [scalar]).isInexact)
    }

    @Test func anEmptyStringIsNoNullInARowThatHasOne() throws {
        let nullable = #"["null","string"]"#
        let (new, old) = try (avro(2, ["a": nullable, "b": nullable]), avro(1, ["a": #""string""#, "b": nullable]))
        #expect(try value(row(["a": text(""), "b": []]), new, old) == [0, 0, 0, 0, 1, 0, 0])
    }

    @Test func aProducersOwnMessageIsNoRowOfNulls() {
        #expect(GatewaySchemas.isRow(row(["a": []])))
        #expect(!GatewaySchemas.isRow(field(1, field(1, Array("a".utf8)))))
    }

    @Test func aKeyThatIsStoredAsProducedStaysSo() throws {
        let schemas = try GatewaySchemas(keys: [avro(1, ["a": #""long""#])], values: [avro(2, ["c": #""long""#])])
        let key: Bytes = [0, 0, 0, 0, 1, 2]
        let record = try schemas.restore(key: key, value: row(["key_a": number(3, 1), "c": number(3, 3)]), needsSchema: true)
        #expect(record?.key == key && record?.value == [0, 0, 0, 0, 2, 6])
    }

    @Test func aProtobufRowGetsTheIndexesOfTheFirstMessageThatItFits() throws {
        let source = """
            syntax = "proto3"; import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
            message A { int64 a = 1; }
            message B { int64 b = 1; message C { google.protobuf.Timestamp at = 1; google.protobuf.Value any = 2; } }
            """
        let schemas = GatewaySchemas(values: [GatewaySchemas.Version(id: 9, schema: try ParsedSchema(type: .protobuf, text: source))])
        let wellKnown = row(["at": field(15, row(["seconds": number(3, 5)])), "any": field(15, row(["bool_value": number(1, 1)]))])
        let cases: [(stored: Bytes, payload: Bytes)] = [
            (row(["a": number(3, 5)]), [0, 8, 5]), (wellKnown, [4, 2, 0, 10, 2, 8, 5, 18, 2, 32, 1]),
        ]
        for (stored, payload) in cases {
            #expect(try schemas.restore(key: nil, value: stored, needsSchema: true, hasIndexes: true)?.value == [0, 0, 0, 0, 9] + payload)
        }
        #expect(throws: FormatError.self) { try schemas.restore(key: nil, value: wellKnown, needsSchema: true) }
    }

    @Test func aDamagedRowIsRejectedOrEncodedValidly() throws {
        let version = try avro(1, ["a": #"["null",{"type":"int","logicalType":"time-millis"}]"#, "b": #"{"type":"array","items":"long"}"#])
        let intact = row(["a": field(15, row(["int.time-millis": text("1m2.5s")])), "b": field(14, field(1, number(3, 300)))])
        var encoded = 0
        for position in intact.indices {
            for byte: UInt8 in [0, 1, 0x0A, 0x2D, 0x39, 0x68, 0x7F, 0xFF] {
                var damaged = intact
                damaged[position] = byte
                guard case .success(let bytes?) = Result(catching: { try value(damaged, version) }) else { continue }
                try version.schema.validate(after: bytes[5...])
                encoded += 1
            }
        }
        #expect(encoded > 0 && encoded < intact.count * 8)
    }
}

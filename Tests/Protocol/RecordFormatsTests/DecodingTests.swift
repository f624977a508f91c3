import Environment
import Foundation
import RecordFormats
import Testing

/// The JSON of a payload, or "error: " and the reason.
func decode(_ payload: [UInt8], _ schema: RecordSchema, isKey: Bool = false) throws -> String {
    let field = try #require(([0, 0, 0, 0, 7] + payload).withUnsafeBytes { EncodedField($0, as: .auto, isKey: isKey, header: nil) })
    var work = 0
    switch field.decoded(with: .success(schema), work: &work) {
    case .success(let decoded): return decoded.json
    case .failure(let error): return "error: \(error)"
    }
}

private func avro(_ text: String) throws -> RecordSchema { try RecordSchema(type: "AVRO", texts: [text]) }
private func proto(_ text: String) throws -> RecordSchema { try RecordSchema(type: "PROTOBUF", texts: [text]) }

private let avroText = """
    {"type":"record","name":"a.R","fields":[{"name":"n","type":{"type":"long","logicalType":"timestamp-nanos"}},
    {"name":"d","type":{"type":"bytes","logicalType":"decimal","scale":2}},{"name":"e","type":{"type":"enum","name":"E","symbols":["X"]}},
    {"name":"m","type":{"type":"map","values":{"type":"array","items":["null","R","string"]}}}]}
    """
private let avroPayload: [UInt8] = [1, 2, 0xFF, 0, 2, 2, 0x6B, 3, 8, 0, 4, 2, 0x1B, 0, 0]
private let protoText = """
    syntax = "proto3"; package a; /* one */ // two
    message M { option (x) = { y: "}" }; repeated sint32 n = 1 [packed = true]; map<int32, M> m = 2; oneof o { string s = 3; E e = 4; }
      google.protobuf.Timestamp t = 5; google.protobuf.Any a = 6; google.protobuf.Value v = 7; M next = 8; enum E { X = 0; Y = -0x1; } }
    """
private let protoPayload: [UInt8] = [
    0, 0x0A, 2, 1, 2, 0x08, 4, 0x12, 2, 8, 5, 0x1A, 1, 0x61, 0x20, 0, 0x2A, 2, 8, 1, 0x3A, 2, 0x20, 1, 0x48, 9,
]
private let jsonText = #"{"a": [1.5e3, -0, true, null, {"b": "\ud83d\ude00\n"}], "c": 18446744073709551617}"#

@Suite struct DecodingTests {
    @Test func avroReadsSizedBlocksAndEscapesControlCharacters() throws {
        let expected = #"{"n":"1969-12-31T23:59:59.999999999Z","d":"-0.01","e":"X","m":{"k":[null,"\u001b"]}}"#
        #expect(try decode(avroPayload, avro(avroText)) == expected)
    }

    @Test func protobufMixesPackedFieldsKeepsTheLastOfAOneofAndShowsUnknownFields() throws {
        let expected = ##"{"n":[-1,1,2],"m":{"5":{"n":[],"m":{}}},"e":"X","t":"1970-01-01T00:00:01Z","v":true,"#9":[9]}"##
        #expect(try decode(protoPayload, proto(protoText)) == expected)
    }

    @Test(arguments: [
        "option [x]=1;", "option (x)=[[1]];", "message N { reserved 5 to 3; }", "message 1N { int32 2a=1 [x y]; }", "service S { x }",
        "package a; import x;", "enum F { A=0 [(x):1]; }",
    ])
    func aProtobufFlawThatDecodingCanSkipChangesNothing(flaw: String) throws {
        #expect(try decode(protoPayload, proto(protoText + flaw)) == decode(protoPayload, proto(protoText)))
    }

    @Test func aDescriptorNeedsNoValidNames() throws {
        // The message M has the int32 field "a b".
        let descriptor: [UInt8] = [0x22, 14, 0x0A, 1, 0x4D, 0x12, 9, 0x0A, 3, 0x61, 0x20, 0x62, 0x18, 1, 0x28, 5]
        #expect(try decode([0, 8, 1], proto(Data(descriptor).base64EncodedString())) == #"{"a b":1}"#)
    }

    @Test func anAvroFlawThatDecodingCanSkipChangesNothing() throws {
        let long = String(repeating: "\u{301}", count: 600)
        let branches: [String] = [
            String(repeating: "{'type':'array','items':", count: 110) + "'int'" + String(repeating: "}", count: 110),
            "{'type':'fixed','name':'F','size':3000000000,'doc':'a\(long)','aliases':['a\(long)']}",
            "{'type':'fixed','name':'a.b.F','size':1},{'type':'record','name':'a.R','fields':[{'name':1,'type':'b.F'}]}",
        ]
        for branch in branches { #expect(try decode([0, 2], avro(quoted("['int',\(branch)]"))) == "1") }
    }

    @Test func jsonKeepsItsNumbersAndItsOrder() throws {
        let expected = #"{"a":[1.5e3,-0,true,null,{"b":"😀\n"}],"c":18446744073709551617}"#
        #expect(try decode(Array(jsonText.utf8), RecordSchema(type: "JSON", texts: [])) == expected)
    }

    @Test func messageIndexesMayOrMayNotCountTheEntriesOfMaps() throws {
        let schema = try proto("message A { map<string, int32> m = 1; message B { optional int32 b = 1; } }")
        for index: UInt8 in [0, 2] { #expect(try decode([4, 0, index, 8, 1], schema) == #"{"b":1}"#) }
        #expect(try decode([2, 2], schema).hasSuffix("no message at index 1"))
    }

    @Test func thePayloadDecidesBetweenMessagesAfterAMapOrTheAmbiguityIsReported() throws {
        let nested = "message B { optional int32 b = 1; optional int32 x = 2; } message C { optional int32 c = 1; optional string y = 2; }"
        let schema = try proto("message A { map<string, int32> m = 1; \(nested) }")
        #expect(try decode([4, 0, 2, 0x10, 1], schema) == #"{"x":1}"#)
        #expect(try decode([4, 0, 2, 0x12, 0], schema) == #"{"y":""}"#)
        let ambiguous = try decode([4, 0, 2, 8, 1], schema)
        #expect(ambiguous.hasPrefix("error: it is ambiguous") && ambiguous.hasSuffix(#"A.B {"b":1} or A.C {"c":1}"#))
        let explicit = try proto("message A { message MEntry { option map_entry = true; } \(nested) }")
        #expect(try decode([4, 0, 2, 8, 1], explicit) == #"{"b":1}"#)
    }

    @Test func aKeyMayEndInAWindowButAValueMayNot() throws {
        let (schema, zeros) = (try avro(#""int""#), [UInt8](repeating: 0, count: 7))
        let (start, end): ([UInt8], [UInt8]) = (zeros + [5], zeros + [9])
        for window in [start, start + [0, 0, 0, 3]] {
            #expect(try decode([2] + window, schema, isKey: true) == #"{"key":1,"windowStart":5}"#)
        }
        let session: [UInt8] = [2] + end + start
        #expect(try decode(session, schema, isKey: true) == #"{"key":1,"windowStart":5,"windowEnd":9}"#)
        #expect(try decode(session, schema).hasPrefix("error: "))
    }

    @Test func aReferenceIsInTheContextOfItsSchema() async throws {
        let responses = [
            "/schemas/ids/1?subject=t-value": #"{"schema":"\"int\"","references":[{"subject":"r","version":1}]}"#,
            "/schemas/ids/1/versions?subject=t-value": #"[{"subject":":.c:t-value","version":1}]"#,
            "/subjects/%3A.c%3Ar/versions/1?deleted=true": #"{"schema":"\"int\""}"#,
        ]
        var paths: Set<String> = []
        _ = try await RecordSchema.load(.number(1), subject: "t-value") { path in
            paths.insert(path)
            return try JSONValue(parsing: ArraySlice((responses[path] ?? "").utf8))
        }
        #expect(paths == Set(responses.keys))
    }

    @Test func theContentHashIgnoresOnlyFormatting() throws {
        func hash(_ text: String) throws -> String { try JSONValue(parsing: ArraySlice(text.utf8)).contentHash }
        #expect(try hash(#"{"a":1.0,"b":["\u00e9",1e-2]}"#) == hash(#"{ "b": ["é", 0.01], "a": 1 }"#))
        let different = ["1", #""1""#, "[1]", "[[1],2]", "[[1,2]]", "9007199254740992", "9007199254740993", "null", "{}", "[]"]
        #expect(try Set(different.map(hash)).count == different.count)
    }

    @Test(arguments: ["a=1 &&", "a=1 AND b=2", "a='x' AND b='y'", "(a=1 || b) && c", "a='1 && b"])
    func aConditionThatWouldSilentlyMatchNothingIsRejected(condition: String) {
        #expect(throws: FormatError.self) { try FieldCondition(condition) }
    }

    @Test func billionsOfEmptyItemsEndAtTheOutputLimit() throws {
        let schema = try avro(#"{"type":"array","items":{"type":"record","name":"Empty","fields":[]}}"#)
        #expect(try decode([0xFE, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 1, 0], schema).contains("decodes to more than"))
    }

    @Test func deepNestingIsRejected() throws {
        #expect(try decode([], avro(#"{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}"#)).contains("levels deep"))
        #expect(try decode([0] + Array(repeating: 0x43, count: 100_000), proto(protoText)).contains("levels deep"))
        #expect(try decode(Array(repeating: 0x5B, count: 100_000), RecordSchema(type: "JSON", texts: [])).contains("levels"))
        #expect(throws: FormatError.self) { try proto(String(repeating: "message M {", count: 1000)) }
    }

    @Test func manyFieldsInAVeryDeepPackageAreRejected() throws {
        let (scope, fields) = (String(repeating: "a.", count: 500), String(repeating: "T t = 1;", count: 1000))
        #expect(throws: FormatError.overLimit("parsing the schema is too much work, and was given up: simplify the schema")) {
            try proto("package \(scope)a; message M { \(fields) }")
        }
    }

    @Test func referencesAreFetchedOnceAndTheirNumberIsLimited() async throws {
        func entry(_ subject: String) throws -> JSONValue {
            try JSONValue(parsing: ArraySlice(#"{"schema":"\"int\"","references":[{"subject":"\#(subject)","version":1}]}"#.utf8))
        }
        var paths: [String] = []
        _ = try await RecordSchema.load(.number(1)) { path in
            paths.append(path)
            return try entry("a/b?")
        }
        #expect(paths == ["/schemas/ids/1", "/subjects/a%2Fb%3F/versions/1?deleted=true"])
        // Subject N references subject N + 1, without end.
        await #expect(throws: FormatError.self) {
            try await RecordSchema.load(.number(1)) { path in
                let number = Int(String(path.filter(\.isNumber).dropLast())) ?? 0
                return try entry(String(number + 1))
            }
        }
    }

    @Test(arguments: [
        ("a", true), ("z", false), ("a=1500", true), ("$.a[4].b", true), ("a[3].b", false), ("a.b != x", true), ("a[1]>0", false),
        ("c=18446744073709551616", false), ("c > 18446744073709551616", true), ("a='1500'", false), ("a=null", true),
        ("a=1500 && c>1", true), ("a && z", false), ("z && a || c", true), ("c != 'x && z'", true), ("c != O'Brien && z", false),
    ])
    func aConditionFindsItsField(condition: String, holds: Bool) throws {
        #expect(try FieldCondition(condition).holds(for: JSONValue(parsing: ArraySlice(jsonText.utf8))) == holds)
    }

    /// `MARTLET_SEEDS=A..B` runs other seeds.
    @Test func damagedRecordsAndSchemasGiveValidJSONOrAnError() throws {
        let bounds = (ProcessInfo.processInfo.environment["MARTLET_SEEDS"] ?? "1..600").split(separator: ".").compactMap { UInt64($0) }
        let samples = [("AVRO", avroText, avroPayload), ("PROTOBUF", protoText, protoPayload), ("JSON", "", Array(jsonText.utf8))]
        let schemas = try samples.map { try RecordSchema(type: $0.0, texts: [$0.1]) }
        var (decoded, rejected) = (0, 0)
        for seed in try #require(bounds.first)...#require(bounds.last) {
            var random = SeededRandom(seed: seed)
            func damaged(_ original: [UInt8]) -> [UInt8] {
                var bytes = original
                for _ in 0...Int.random(in: 0..<3, using: &random) where !bytes.isEmpty {
                    let (at, from) = (Int.random(in: bytes.indices, using: &random), Int.random(in: original.indices, using: &random))
                    switch Int.random(in: 0..<4, using: &random) {
                    case 0: bytes[at] = UInt8.random(in: 0...255, using: &random)
                    case 1: bytes.remove(at: at)
                    case 2: bytes.insert(contentsOf: original[from...].prefix(12), at: at)
                    default: bytes.insert(contentsOf: Array(repeating: 0xFF, count: from % 10), at: at)
                    }
                }
                return bytes
            }
            for (sample, intact) in zip(samples, schemas) {
                var cases = (0..<5).map { _ in (damaged(sample.2), intact) }
                let text = String(decoding: damaged(Array(sample.1.utf8)), as: UTF8.self)
                switch Result(catching: { try RecordSchema(type: sample.0, texts: [text]) }) {
                case .success(let schema): cases.append((sample.2, schema))
                case .failure(let error): #expect(error is FormatError)
                }
                for (payload, schema) in cases {
                    let json = try decode(payload, schema)
                    guard !json.hasPrefix("error: ") else {
                        rejected += 1
                        continue
                    }
                    decoded += 1
                    #expect(throws: Never.self, "MARTLET_SEEDS=\(seed)..\(seed) scripts/test-module RecordFormats") {
                        try JSONValue(parsing: ArraySlice(json.utf8))
                    }
                }
            }
        }
        #expect(decoded > 0 && rejected > 0)
    }
}

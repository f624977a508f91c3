import RecordFormats
import Testing

func failure(_ body: () throws -> Any) -> FormatError? {
    do { _ = try body() } catch { return error as? FormatError ?? FormatError("\(error)") }
    return nil
}

/// Single quotes stand for double quotes.
func quoted(_ text: String) -> String { String(decoding: text.utf8.map { $0 == 0x27 ? 0x22 : $0 }, as: UTF8.self) }

func parsed(_ type: SchemaType, _ text: String, _ imports: KeyValuePairs<String, String> = [:]) throws -> ParsedSchema {
    try ParsedSchema(type: type, text: quoted(text), imports: imports.map { SchemaImport(name: $0, text: quoted($1)) })
}

private func record(_ fields: String) -> String { "{'type':'record','name':'R','fields':[\(fields)]}" }
private func message(_ body: String) -> String { "syntax='proto3'; message M { \(body) }" }
private func closed(_ properties: String) -> String { "{'type':'object','additionalProperties':false,'properties':{\(properties)}}" }

/// Rarely used syntax of each language, with a record in the form that decoding gives.
let samples: [(type: SchemaType, text: String, json: String)] = [
    (
        .avro,
        """
        /* c */ {'type':'record','name':'a.R','aliases':['Q'],'fields':[{'name':'t','type':{'type':'long','logicalType':'timestamp-millis'}},
        {'name':'d','type':{'type':'fixed','name':'F','size':4,'logicalType':'decimal','precision':5,'scale':2}},
        {'name':'e','type':{'type':'enum','name':'E','namespace':'','symbols':['X'],'default':'X'}},{'name':'f','type':'double','default':1e3},
        {'name':'m','type':{'type':'map','values':{'type':'array','items':['null','R','bytes','string']}},'default':{'k':[null]}}]}
        """, "{'t':'1969-12-31T23:59:59.999Z','d':'-1.28','e':'X','f':'NaN','m':{'k':[null,'abcd']}}"
    ),
    (
        .protobuf,
        """
        syntax='proto2'; package a; import 'google/protobuf/descriptor.proto'; import 'google/protobuf/struct.proto';
        import 'confluent/meta.proto'; import 'confluent/type/decimal.proto'; import 'google/protobuf/any.proto';
        message M { required sint32 n=1 [default=-16, (confluent.field_meta)={tags:['PII','x']}]; map<int32,E> m=2; reserved 20 to 30;
          optional google.protobuf.Value v=3; optional confluent.type.Decimal d=4; optional google.protobuf.Any a=5;
          oneof o { bytes b=6 [default='\\377' 'x']; } repeated group G=7 { optional double x=1 [default=-inf]; } extensions 99 to max;
          extend google.protobuf.EnumOptions { optional float w=5000; } }
        enum E { option (a.M.w)=1.5; X=0; } service S { rpc R(stream M) returns (M) { option deprecated=true; } }
        """, "{'n':-1,'m':{'5':'X'},'v':{'k':[null,1.5]},'d':'1.50','a':{'@type':'x/a.M.G','x':2.0},'b':'/w==','g':[{'x':0.5}]}"
    ),
    (
        .json,
        """
        {'$schema':'https://json-schema.org/draft/2020-12/schema','$id':'http://example.com/a/b','required':['n'],'unevaluatedProperties':false,
        'allOf':[{'$ref':'c#x'}],'$defs':{'c':{'$id':'../a/c','$anchor':'x','properties':{'n':{'multipleOf':0.1,'maximum':1e2}}}},
        'patternProperties':{'^[\\\\w-.]s$':{'items':{'oneOf':[{'enum':[1,'a']},{'$ref':'#','type':'object'}]},'uniqueItems':true}}}
        """, "{'n':0.3,'xs':[1.0,{'n':100}]}"
    ),
]

@Suite struct SchemaTests {
    @Test(arguments: samples.indices) func anEncodedRecordIsValidAndDecodesToItself(index: Int) throws {
        let (type, text, json) = samples[index]
        let schema = try parsed(type, text)
        let bytes = try schema.encode(json: ArraySlice(quoted(json).utf8))
        try schema.validate(after: bytes[...])
        #expect(try decode(bytes, RecordSchema(type: type.rawValue, texts: [schema.canonicalText])) == quoted(json))
    }

    @Test func aDescriptorAndItsTextNormalizeAlikeAndAreCompatible() throws {
        let text = try parsed(.protobuf, samples[1].text)
        let descriptor = try parsed(.protobuf, text.text(format: "serialized"))
        #expect(try descriptor.normalizedText() == text.normalizedText())
        #expect(try descriptor.incompatibilities(with: text, .backward) + descriptor.incompatibilities(with: text, .forward) == [])
        let plain = try text.text(format: "ignore_extensions")
        #expect(plain.contains("PII") && !plain.contains("exten") && !plain.contains("a.M.w"))
    }

    @Test func jsonIsCompactAndNormalizesBySortingKeys() throws {
        let schema = try parsed(.json, "{ 'z': 1, 'a': {'y': [1.50, 1e3, 1e-2, -0], 'x': '\\u00e9\\/'}, 'z': 2 }")
        #expect(schema.canonicalText == quoted("{'z':2,'a':{'y':[1.50,1E+3,0.01,0],'x':'é/'}}"))
        #expect(try schema.normalizedText() == quoted("{'a':{'x':'é/','y':[1.50,1E+3,0.01,0]},'z':2}"))
    }

    @Test func avroKeepsReferencesUnlessTheyAreResolved() throws {
        let (inner, outer) = ("{'type':'fixed','name':'F','size':1}", record("{'name':'f','type':'F'}"))
        let schema = try parsed(.avro, outer, ["F": inner])
        #expect(schema.canonicalText == quoted(outer))
        #expect(try schema.text(format: "resolved") == quoted(record("{'name':'f','type':\(inner)}")))
    }

    @Test func aChangeInAReferenceIsChecked() throws {
        let cases: [(SchemaType, String, String, String)] = [
            (.avro, "['R']", record(""), record("{'name':'a','type':'int'}")),
            (.protobuf, "import 'x'; message A { optional M m=1; }", message("int32 a=1;"), message("string a=1;")),
            (.json, "{'$ref':'x'}", closed("'a':{}"), closed("")),
        ]
        for (type, text, old, new) in cases {
            let found = try parsed(type, text, ["x": new]).incompatibilities(with: parsed(type, text, ["x": old]), .backward)
            #expect(found.map { $0.path.suffix(2) } == [".a"])
        }
    }

    private static let invalid: [(SchemaType, String, String)] = [
        (.avro, record("{'name':'a-b','type':'int'}"), "\"a-b\" is not valid"), (.avro, "['int','int']", "int twice"),
        (.protobuf, message("int32 a=1; int32 b=1;"), "a and b both have the number 1"),
        (.protobuf, message("google.type.Money m=1;"), "needs import \"google/type/money.proto\""),
        (.protobuf, message("Other o=1;") + "import 'o.proto';", "o.proto has no reference"),
        (.protobuf, message("option map_entry=true; double key=1; bool value=2;"), "the keys of a map"),
        (.protobuf, "message M { extensions 1; optional int32 a=1; }", "is reserved"), (.json, "{'items':{'type':'text'}}", "#/items/type"),
        (.json, "{'$ref':'other.json'}", "nor in its references"), (.json, "{'pattern':'('}", "regular expression"),
    ]

    @Test(arguments: ["2023", "2024", "2026"]) func anEditionSurvivesItsDescriptor(edition: String) throws {
        let limits = edition == "2026" ? "option features.enforce_proto_limits=LEGACY_NO_EXPLICIT_LIMITS;" : ""
        let schema = try parsed(.protobuf, "edition='\(edition)'; message M { \(limits) int64 id=1; }")
        let text = try ParsedSchema(type: .protobuf, text: schema.text(format: "serialized")).canonicalText
        #expect(text.contains("edition = \"\(edition)\"") && text.contains("LEGACY_NO_EXPLICIT_LIMITS") == !limits.isEmpty)
    }

    @Test func theJSONNameOfAnEnumValueSurvivesItsDescriptor() throws {
        let value = "A=0 [(pb.enumvalue.json).string='custom'];"
        let text = "edition='2026'; import 'google/protobuf/json_enumvalue_options.proto'; message M { E e=1; } enum E { \(value) }"
        #expect(
            try ParsedSchema(type: .protobuf, text: parsed(.protobuf, text).text(format: "serialized")).canonicalText.contains("custom"))
    }

    @Test(arguments: ["inf", "-inf", "infinity", "-infinity", "nan", "-nan"]) func anOptionMayBeASpecialNumber(number: String) throws {
        let declaration = "import 'google/protobuf/descriptor.proto'; extend google.protobuf.MessageOptions { float limit=50001; }"
        let schema = try parsed(.protobuf, message("option (limit)=\(number);") + declaration)
        #expect(try ParsedSchema(type: .protobuf, text: schema.text(format: "serialized")).canonicalText.contains("limit"))
    }

    @Test(arguments: [("$dynamicRef", "'$dynamicAnchor':'n'", "#n"), ("$recursiveRef", "'$recursiveAnchor':true", "#")])
    func aDynamicReferenceIsSupportedUnlessItsTargetIsOverridden(keyword: String, anchor: String, target: String) throws {
        let draft = "'$schema':'https://json-schema.org/draft/2020-12/schema'"
        let tree = "{\(draft),\(anchor),'items':{'\(keyword)':'\(target)'}}"
        #expect(try parsed(.json, tree, ["other.json": tree]).unsupportedPart == nil)
        #expect(try parsed(.json, "{\(draft),'$ref':'tree.json'}", ["tree.json": tree]).unsupportedPart == nil)
        let siblings = "{\(draft),'properties':{'a':{'$ref':'tree.json'},'b':{'$ref':'list.json'}}}"
        #expect(try parsed(.json, siblings, ["tree.json": tree, "list.json": tree]).unsupportedPart == nil)
        let extended = try parsed(.json, "{\(draft),\(anchor),'$ref':'tree.json'}", ["tree.json": tree])
        #expect(extended.unsupportedPart?.description.contains(keyword) == true)
    }

    @Test(arguments: invalid) func aFlawRejectsANewSchemaButNotAnImportedOne(type: SchemaType, text: String, reason: String) throws {
        let error = try #require(failure { try parsed(type, text) })
        #expect(error.description.contains(reason) && !error.isOverLimit)
        _ = try ParsedSchema(type: type, text: quoted(text), strict: false)
    }

    @Test(arguments: [
        "N n=1;", "enum A { X=0; } enum B { X=0; }", "enum A { X=1; Y=1; }", "reserved 1; int32 a=1;", "int32 a=19000;",
        "oneof a { int32 a=1; }",
    ])
    func protobufThatConfluentAcceptsNeedNotSatisfyProtoc(body: String) throws {
        let schema = try parsed(.protobuf, message(body) + "import 'b.proto';", ["a.proto": "message N {}"])
        #expect(try schema.incompatibilities(with: schema, .backward) == [])
    }

    private static let changes: [(SchemaType, String, String, String)] = [
        (.avro, record(""), record("{'name':'a','type':'int'}"), "R.a: the field is added without a default"),
        (.avro, "'long'", "'int'", "from long to int, so the new schema cannot read values of type long; use long, float, double"),
        (
            .protobuf, message("sint32 a=1;"), message("int32 b=1;"),
            "M.b: the type of field 1 changes from sint32 to int32; use sint32, sint64"
        ),
        (.protobuf, message("optional int32 a=1;"), message("repeated int32 a=1;"), "FIELD_NUMERIC_LABEL_CHANGED"),
        (.protobuf, message("bool a=1; oneof o {bool b=2;}"), message("oneof o {bool a=1; bool b=2;}"), "FIELD_MOVED_TO_EXISTING_ONEOF"),
        (.protobuf, message("oneof o {bool a=1;} oneof p {bool b=2;}"), message("oneof o {bool a=1; bool b=2;}"), "ONEOFS_MERGED"),
        (.protobuf, message("oneof o {bool a=1;} oneof p {bool b=2;}"), message("oneof q {bool a=1; bool b=2;}"), "ONEOFS_MERGED"),
        (
            .json, closed("'a':{'maxLength':9}"), closed("'a':{'maxLength':5}"),
            "$.a: the new schema requires maxLength 5, but the old schema has 9"
        ),
        (.json, closed("'b':{}"), "{'propertyNames':{'pattern':'^a'}}", "PATTERN_ADDED"),
        (.json, "{'enum':['a','b']}", "{'enum':['a']}", "rejects \"b\""),
    ]

    @Test(arguments: changes) func anIncompatibilityNamesTheFieldAndTheReason(type: SchemaType, old: String, new: String, text: String)
        throws
    {
        let found = try parsed(type, new).incompatibilities(with: parsed(type, old), .backward, lenient: true)
        #expect(found.count == 1 && found[0].description.contains(text), "\(found)")
    }

    private static func event(_ name: String) -> String { "{'type':'object','required':['k'],'properties':{'k':{'const':'\(name)'}}}" }
    private static func extended(_ properties: String) -> String {
        "{'$schema':'https://json-schema.org/draft/2020-12/schema','unevaluatedProperties':false,'allOf':[{'properties':{\(properties)}}]}"
    }

    private static let loosened: [(String, String)] = [
        ("{'type':'integer','minimum':1,'multipleOf':4}", "{'type':['number','null'],'exclusiveMinimum':0,'multipleOf':2}"),
        (closed("'a':{'$ref':'#'}"), closed("'a':{'$ref':'#'},'b':{'type':'string'}")), (closed(""), "{'type':'object'}"),
        ("{'properties':{'a':{'type':'string'}},'required':['a']}", "{'properties':{'b':{'title':'any'}}}"),
        ("{'type':['string','null']}", "{'oneOf':[{'type':'null'},{'type':'string'},{'type':'array'}]}"),
        ("{'oneOf':[\(event("a")),\(event("b"))]}", "{'oneOf':[\(event("c")),\(event("b")),\(event("a"))]}"),
        ("{'oneOf':[{'type':'null'},\(closed(""))]}", "{'oneOf':[{'type':'null'},\(closed("'a':{}"))]}"),
        ("{'not':{'type':'number'}}", "{'not':{'type':'integer'}}"), (extended("'a':{}"), extended("'a':{},'b':{'type':'null'}")),
        (closed("'ab':{}"), "{'propertyNames':{'pattern':'^a'}}"),
        ("{'items':[{}],'additionalItems':false}", "{'items':[{},{'type':'string'}],'additionalItems':false}"),
    ]

    @Test(arguments: loosened) func aLoosenedJSONSchemaIsCompatibleOnlyBackward(old: String, new: String) throws {
        let (old, new) = try (parsed(.json, old), parsed(.json, new))
        #expect(try new.incompatibilities(with: old, .backward) == [])
        #expect(try new.incompatibilities(with: old, .forward) != [])
    }

    @Test(arguments: [
        ("{}", "{'properties':{'a':{'type':'string'}}}"), (closed("'a':{}"), closed("")),
        ("{'oneOf':[{'required':['a']}]}", "{'oneOf':[{'required':['a']},{'required':['b']}]}"),
    ])
    func theLenientPolicyAllowsWhatItsAdviceNames(old: String, new: String) throws {
        let (old, new) = try (parsed(.json, old), parsed(.json, new))
        #expect(try new.incompatibilities(with: old, .backward).first?.remedy.contains("LENIENT") == true)
        #expect(try new.incompatibilities(with: old, .backward, lenient: true) == [])
    }

    @Test func closedAlternativesMayOverlapOnlyWhereTheyAlreadyDid() throws {
        func choice(_ branches: [String]) throws -> ParsedSchema {
            let list: String = branches.map { closed("'id':{},\($0)") }.joined(separator: ",")
            return try parsed(.json, "{'oneOf':[\(list)]}")
        }
        let old = try choice(["'a':{}", "'b':{}"])
        #expect(try choice(["'a':{},'x':{}", "'b':{}", "'c':{}"]).incompatibilities(with: old, .backward) == [])
        #expect(try choice(["'a':{},'b':{}", "'b':{}"]).incompatibilities(with: old, .backward) != [])
        #expect(try old.incompatibilities(with: choice(["'a':{}"]), .backward) != [])
    }

    /// A comparison of all pairs would take ten times these steps.
    @Test(arguments: ["oneOf", "anyOf"]) func theWorkForEventsWithADiscriminatorGrowsLinearly(keyword: String) throws {
        let versions = try [200, 201].map {
            try parsed(.json, "{'\(keyword)':[\((0..<$0).map { Self.event("e\($0)") }.joined(separator: ","))]}")
        }
        let budget = BatchBudget(steps: 100_000)
        #expect(try versions[1].incompatibilities(with: versions[0], .backward, charging: budget) == [])
        #expect(!budget.isExceeded)
    }

    /// In the last two shapes, the property `k` does not tell the alternatives apart for every document.
    @Test(arguments: [
        "'type':'object','required':['k']", "'required':['k']", "'type':'object','additionalProperties':false",
        "'type':'object','additionalProperties':false,'required':['id']",
    ])
    func anAlternativeMayGainAnEnumValueThatNoOtherHas(shape: String) throws {
        func choice(_ values: String) throws -> ParsedSchema {
            let branches = [values, "'b'"].map { "{\(shape),'properties':{'id':{},'k':{'enum':[\($0)]}}}" }
            return try parsed(.json, "{'oneOf':[\(branches.joined(separator: ","))]}")
        }
        #expect(try choice("'a','c'").incompatibilities(with: choice("'a'"), .backward) == [])
        #expect(try choice("'a','b'").incompatibilities(with: choice("'a'"), .backward) != [])
    }

    private static let payloads: [(SchemaType, String, [UInt8], String)] = [
        (.avro, record("{'name':'a','type':{'type':'array','items':'boolean'}}"), [4, 1, 7, 0], "field a[1]: a boolean is 7"),
        (.protobuf, message("M m=1; string s=2;"), [0, 0x0A, 3, 0x12, 1, 0xFF], "field m.s: a string is not UTF-8"),
        (.protobuf, message("string s=1;"), [0, 8, 1, 0x0A, 0], "field s: wire type 0 is not valid for string"),
        (.protobuf, "message M { required bool b=1; }", [0, 0x10, 1], "field b: it is required, but missing"),
        (.json, closed("'a':{'items':{'type':'string'}}"), Array(#"{"a":[1]}"#.utf8), "field a[0]: expected string, but found 1"),
    ]

    @Test(arguments: payloads) func anInvalidPayloadNamesItsField(type: SchemaType, text: String, bytes: [UInt8], reason: String) {
        #expect(failure { try parsed(type, text).validate(after: bytes[...]) }?.description == reason)
    }

    @Test func encodingFillsInDefaultsAndRejectsWhatWouldBeLost() throws {
        let schema = try parsed(.avro, record("{'name':'a','type':['null','int','long'],'default':null}"))
        func encode(_ json: String) throws -> [UInt8] { try schema.encode(json: ArraySlice(quoted(json).utf8)) }
        #expect(try ["{}", "{'a':1}", "{'a':{'long':1}}"].map(encode) == [[0], [2, 2], [4, 2]])
        #expect(failure { try encode("{'b':1}") }?.description == "field b: the schema has no such field")
        #expect(failure { try encode("{'a':1.5}") }?.description == "field a: expected one of [null, int, long], but found 1.5")
    }

    @Test func aNestedMessageIsNamedByItsIndexes() throws {
        let schema = try parsed(.protobuf, "package p; message A {} message B { message C {} }")
        #expect(try schema.encode(json: ArraySlice("{}".utf8), message: "B.C") == [4, 2, 0])
        #expect(try schema.recordName(after: [4, 2, 0]) == "p.B.C")
    }
}

import Environment
import Foundation
import RecordFormats
import TestTraits
import Testing

@Suite struct UntrustedSchemaTests {
    private func nested(_ open: String, _ core: String, _ close: String, _ count: Int) -> String {
        String(repeating: open, count: count) + core + String(repeating: close, count: count)
    }

    /// A JSON Schema of numbered definitions. `link` makes one from a reference to the next.
    private func chain(_ count: Int, end: String, link: (String) -> String) -> String {
        let links = (0..<count).map { "'\($0)':" + link("{'$ref':'#/d/\($0 + 1)'}") }
        return "{'$ref':'#/d/0','d':{\(links.joined(separator: ",")),'\(count)':\(end)}}"
    }

    @Test func sizeAndReferencesAreLimitedBeforeParsing() {
        var limits = SchemaLimits()
        (limits.textBytesMax, limits.importsMax) = (10, 0)
        #expect(failure { try ParsedSchema(type: .avro, text: "not a schema", limits: limits) }?.isOverLimit == true)
        let imports = [SchemaImport(name: "a", text: "?")]
        #expect(failure { try ParsedSchema(type: .json, text: "?", imports: imports, limits: limits) }?.isOverLimit == true)
    }

    @Test(.slow) func exponentialWorkIsGivenUp() throws {
        var limits = SchemaLimits()
        limits.stepsMax = 100_000
        func json(_ text: String) throws -> ParsedSchema { try ParsedSchema(type: .json, text: quoted(text), limits: limits) }
        // Only the last of 40 choices proves the reader's type.
        let choices = try json(
            chain(40, end: "{'anyOf':[{'type':'string'}]}") { "{'anyOf':[{'minLength':1},{'maxLength':9}],'allOf':[\($0)]}" })
        let doubling = try json(chain(60, end: "true") { "{'allOf':[\($0),\($0)]}" })
        let defaults = (0..<40).reduce("{'type':'record','name':'T0','fields':[]}") {
            "{'type':'record','name':'T\($1 + 1)','fields':[{'name':'a','type':\($0),'default':{}},{'name':'b','type':'T\($1)','default':{}}]}"
        }
        let errors = [
            failure { try json("{'type':'string'}").incompatibilities(with: choices, .backward) },
            failure { try doubling.validate(after: [0x31]) },
            failure { try json("{'pattern':'^(a+)+$'}").validate(after: ArraySlice(quoted("'\(nested("a", "!", "", 60))'").utf8)) },
            failure { try ParsedSchema(type: .avro, text: quoted(defaults), limits: limits).checkDefaults() },
        ]
        for error in errors { #expect(error?.isOverLimit == true && error?.description.contains("too much work") == true, "\(errors)") }
    }

    @Test func longRunsOfCombiningMarksAreRejectedInEverySpelling() throws {
        let (plain, escaped) = (nested("\u{301}", "", "\u{323}", 50), nested("\\u0301", "", "\\u0323", 50))
        let schemas: [(SchemaType, String)] = [
            (.json, "{'a\(plain)':1}"), (.json, "{'$ref':'#/a\(nested("%CC%81", "", "", 100))'}"), (.avro, "'a\(escaped)'"),
            (.protobuf, "import 'a\(plain)';"), (.protobuf, "import 'a\(escaped)';"),
        ]
        for (type, text) in schemas { #expect(failure { try parsed(type, text) }?.isOverLimit == true) }
        let schema = try parsed(.json, "{'title':'\(nested("e\u{323}\u{302}", "", "", 100))'}")
        let (inName, inValue) = (ArraySlice(quoted("{'a\(plain)':1}").utf8), ArraySlice(quoted("{'a':'a\(plain)'}").utf8))
        #expect(failure { try schema.validate(after: inName) }?.isOverLimit == true)
        try schema.validate(after: inValue)
    }

    @Test(arguments: samples.indices) func theRecordsOfABatchShareABudget(index: Int) throws {
        let (schema, batch) = (try parsed(samples[index].type, samples[index].text), BatchBudget(steps: 2000))
        let bytes = try schema.encode(json: ArraySlice(quoted(samples[index].json).utf8))
        var accepted = 0
        while accepted < 2000, failure({ try schema.validate(after: bytes[...], within: batch) }) == nil { accepted += 1 }
        #expect(accepted > 0 && accepted < 2000)
    }

    @Test func findingAMessageAmongManyMapsIsCharged() throws {
        let maps = (1...100).map { "map<int32,int32> m\($0)=\($0);" }.joined()
        let schema = try parsed(.protobuf, "message A { \(maps) message B {} }")
        let batch = BatchBudget(steps: 40)
        #expect(try schema.recordName(after: [4, 0, 0], within: batch) == "A.B")
        let error = failure { try schema.validate(after: [4, 0, 0], within: batch) }
        #expect(error?.isOverLimit == true && batch.isExceeded)
    }

    @Test func aSyntaxErrorNamesItsLine() {
        let error = failure { try parsed(.avro, "{\r\n'type':'int',\r\n}") }
        #expect(error?.description == "line 3: invalid JSON at byte 18")
    }

    @Test(.slow) func workThatGrowsFasterThanTheTextIsCharged() throws {
        var limits = SchemaLimits()
        limits.stepsMax = 20_000
        let (ranges, zeros) = (nested("1,", "1", "", 200), nested("0", "", "", 4000))
        let references = (0..<40).map { "{'$ref':'#\(nested("/properties/const", "/properties", "", $0))'}" }.joined(separator: ",")
        let constants = nested("'properties':{'const':{", "'title':'\(zeros)'", "}}", 40)
        let schemas: [(SchemaType, String)] = [
            (.json, "{'pattern':'(?i)\(nested("[a-\u{10FFFF}]", "", "", 10))'}"), (.json, "{'allOf':[\(references)],\(constants)}"),
            (.protobuf, "message M { extensions \(ranges) [declaration={number:\(zeros)}]; }"),
        ]
        for (type, text) in schemas {
            #expect(failure { try ParsedSchema(type: type, text: quoted(text), limits: limits) }?.isOverLimit == true)
        }
        try parsed(.json, "{'pattern':'(?i)^[a-zа-я-]+$'}").validate(after: ArraySlice(quoted("'A-Я'").utf8))
    }

    @Test func namesThatOnlyConfluentsParserAcceptsWork() throws {
        let text = """
            syntax='proto3'; package my-db.2024_t; option (x)={200:a-b, c-d:1e-3};
            message M { .my-db.2024_t.E e=1; } enum E { A=0; B=1; reserved-5 to-1; }
            """
        let schema = try parsed(.protobuf, text)
        for form in try [text, schema.canonicalText, schema.normalizedText(), schema.text(format: "serialized")] {
            let name = try parsed(.protobuf, form).recordName(after: [0])
            let json = try decode([0, 8, 1], RecordSchema(type: "PROTOBUF", texts: [quoted(form)]))
            #expect(name == "my-db.2024_t.M" && json == quoted("{'e':'B'}"))
        }
        #expect(failure { try parsed(.protobuf, "message M { optional int32 a-b=1; }") } != nil)
    }

    /// glibc gives a thread 8 MiB, or 2 MiB if the stack limit is unlimited.
    @Test func theDeepestSchemasFitInTheSmallestUsualStack() {
        let done = DispatchSemaphore(value: 0)
        let thread = Thread {
            #expect(failure { try useDeepSchemas() } == nil)
            done.signal()
        }
        #if DEBUG || MARTLET_UNOPTIMISED
            // Unoptimised code has much larger frames.
            thread.stackSize = 4 << 20
        #else
            thread.stackSize = 2 << 20
        #endif
        thread.start()
        done.wait()
    }

    private func useDeepSchemas() throws {
        let shapes: [(type: SchemaType, deepest: Int, text: (Int) -> String)] = [
            (.avro, 100, { (0..<$0).reduce("'int'") { "{'type':'record','name':'T\($1)','fields':[{'name':'a','type':\($0)}]}" } }),
            (.protobuf, 32, { nested("message M {", "", "}", $0) }), (.protobuf, 49, { "option (x)=\(nested("{a:[", "1", "]}", $0));" }),
            (.json, 400, { nested("{'not':", "true", "}", $0) }),
        ]
        for (type, deepest, text) in shapes {
            let schema = try parsed(type, text(deepest))
            for form in try [schema.normalizedText(), schema.text(format: "serialized")] { _ = try parsed(type, form) }
            for depth in [deepest + 1, 500] { #expect(failure { try parsed(type, text(depth)) }?.isOverLimit == true) }
        }
        let versions = try ["{'enum':[\(nested("[", "", "]", 390))]}", "{'const':1}"].map { end in
            try [98, 300].map { try parsed(.json, chain($0, end: end) { "{'properties':{'a':\($0)}}" }) }
        }
        #expect(try versions[1][0].incompatibilities(with: versions[0][0], .backward).count == 1)
        #expect(failure { try versions[1][1].incompatibilities(with: versions[0][1], .backward) }?.isOverLimit == true)
        let recursive: [(SchemaType, String)] = [
            (.json, "{'anyOf':[{'$ref':'#'}]}"), (.json, "{'properties':{'a':{'$ref':'#'}}}"), (.protobuf, "message M { optional M a=1; }"),
            (.avro, "{'type':'record','name':'R','fields':[{'name':'a','type':'R'}]}"),
        ]
        let document = ArraySlice(quoted(nested("{'a':", "{}", "}", 399)).utf8)
        for (type, text) in recursive { #expect(failure { try parsed(type, text).encode(json: document) }?.isOverLimit == true) }
    }

    /// `MARTLET_SEEDS=A..B` runs other seeds.
    @Test(.slow, arguments: samples.indices) func aDamagedSchemaIsRejectedOrWorksInEveryOperation(index: Int) throws {
        let bounds = (ProcessInfo.processInfo.environment["MARTLET_SEEDS"] ?? "1..400").split(separator: ".").compactMap { UInt64($0) }
        let (type, text, json) = (samples[index].type, Array(quoted(samples[index].text).utf8), Array(quoted(samples[index].json).utf8))
        let intact = try parsed(type, samples[index].text)
        let (record, descriptor) = try (intact.encode(json: json[...]), Data(base64Encoded: intact.text(format: "serialized")))
        var accepted = 0
        for seed in try #require(bounds.first)...#require(bounds.last) {
            var random = SeededRandom(seed: seed)
            var source = String(decoding: Self.damaged(text, &random), as: UTF8.self)
            if let descriptor, seed % 3 == 0 { source = Data(Self.damaged([UInt8](descriptor), &random)).base64EncodedString() }
            let isStrict = seed % 2 == 0
            guard case .success(let schema) = Result(catching: { try ParsedSchema(type: type, text: source, strict: isStrict) }) else {
                continue
            }
            accepted += 1
            // These may fail, but must end.
            _ = failure { try [.backward, .forward].map { try schema.incompatibilities(with: intact, $0) } }
            _ = failure { try schema.validate(after: Self.damaged(record, &random)[...]) }
            _ = failure { try schema.text(format: "serialized") }
            let rerun: Comment = "MARTLET_SEEDS=\(seed)..\(seed) scripts/test-module RecordFormats: \([source])"
            #expect(throws: Never.self, rerun) {
                let (stored, normalized) = try (
                    ParsedSchema(type: type, text: schema.canonicalText, strict: isStrict), schema.normalizedText()
                )
                guard isStrict, failure({ try schema.checkDefaults() }) == nil else { return }
                #expect(stored.canonicalText == schema.canonicalText, rerun)
                let (again, found) = try (
                    ParsedSchema(type: type, text: normalized).normalizedText(), stored.incompatibilities(with: schema, .backward)
                )
                #expect(again == normalized && found.isEmpty, rerun)
                let input = Self.damaged(json, &random)
                if case .success(let bytes) = Result(catching: { try schema.encode(json: input[...]) }) {
                    try stored.validate(after: bytes[...])
                }
            }
        }
        #expect(accepted > 0)
    }

    /// Replacing a word keeps the syntax valid more often than changing bytes.
    private static func damaged(_ original: [UInt8], _ random: inout SeededRandom) -> [UInt8] {
        var bytes = original
        let words = original.split { $0 < 0x30 || $0 > 0x39 && !(0x61...0x7A).contains($0 | 0x20) }
        let extremes = ["", "-1", "0", "2147483647", "9223372036854775807", "-9223372036854775808", "1e2147483647", ".", "_"]
        let at = Int.random(in: bytes.indices, using: &random)
        let word = words.randomElement(using: &random)?.indices ?? at..<at
        switch Int.random(in: 0..<6, using: &random) {
        case 0: bytes[at] = UInt8.random(in: 0...255, using: &random)
        case 1: bytes[at] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        case 2: bytes.remove(at: at)
        case 3: bytes.replaceSubrange(word, with: (extremes.randomElement(using: &random) ?? "").utf8)
        default: bytes.replaceSubrange(word, with: words.randomElement(using: &random) ?? [])
        }
        return bytes
    }
}

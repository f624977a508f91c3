import Environment
import RecordFormats
import Testing

/// A random Avro schema, with a way to draw its binary values. The few names and values make the branches of unions collide.
private struct AvroSample {
    var label: String
    var schema: String
    var value: (inout SeededRandom) -> [UInt8]

    private static let texts = [
        "A", "B", "", "NaN", "AAAA", "1.5", "2026-01-01", "1970-01-01T00:00:00Z", "caf\u{E9}", "cafe\u{301}", "\"\n",
    ]
    private static let keys = ["x", "string", "long", "map", "null", "T1", "T2"]

    private static func zigzag(_ number: Int) -> [UInt8] { varint(UInt64(truncatingIfNeeded: (number << 1) ^ (number >> 63))) }
    private static func sized(_ bytes: some Collection<UInt8>) -> [UInt8] { zigzag(bytes.count) + bytes }

    private static func scalar(_ label: String, _ schema: String, _ values: [[UInt8]]) -> AvroSample {
        AvroSample(label: label, schema: schema) { $0.pick(values) }
    }

    static func draw(_ random: inout SeededRandom, names: inout Int, depth: Int, inUnion: Bool = false) -> AvroSample {
        names += 1
        let name = "T\(names)"
        let doubles: [Double] = [0, -0.0, 1, 0.1, .nan, .infinity]
        let numbers: [[UInt8]] = [0, 1, -1, 20454, 1 << 30].map(zigzag)
        switch depth == 0 ? 14 : Int.random(in: 0..<(depth > 3 ? 11 : inUnion ? 14 : 18), using: &random) {
        case 0: return scalar("null", "'null'", [[]])
        case 1: return scalar("boolean", "'boolean'", [[0], [1]])
        case 2: return scalar("int", random.pick(["'int'", "{'type':'int','logicalType':'date'}"]), numbers)
        case 3:
            return scalar("long", random.pick(["'long'", "{'type':'long','logicalType':'timestamp-millis'}"]), numbers + [zigzag(.max)])
        case 4: return scalar("float", "'float'", doubles.map { littleEndian(Float($0).bitPattern) })
        case 5: return scalar("double", "'double'", doubles.map { littleEndian($0.bitPattern) })
        case 6: return scalar("string", "'string'", texts.map { sized($0.utf8) })
        case 7: return scalar("bytes", "'bytes'", [[0], [6, 0, 0, 0], [2, 0xFF]])
        case 8: return scalar("bytes", "{'type':'bytes','logicalType':'decimal','precision':4,'scale':1}", [[2, 15], [2, 0xFF]])
        case 9: return scalar(name, "{'type':'fixed','name':'\(name)','size':3}", [[0, 0, 0], [1, 2, 3]])
        case 10: return scalar(name, "{'type':'enum','name':'\(name)','symbols':['A','NaN','AAAA']}", [[0], [2], [4]])
        case 11, 12:
            let isMap = random.chance(0.6)
            let item = draw(&random, names: &names, depth: depth + 1)
            let schema = isMap ? "{'type':'map','values':\(item.schema)}" : "{'type':'array','items':\(item.schema)}"
            return AvroSample(label: isMap ? "map" : "array", schema: schema) { random in
                let chosen = keys.shuffled(using: &random).prefix(random.pick([0, 1, 1, 2]))
                var bytes = chosen.isEmpty ? [] : zigzag(chosen.count)
                for key in chosen { bytes += (isMap ? sized(key.utf8) : []) + item.value(&random) }
                return bytes + [0]
            }
        case 13:
            let fields = [random.pick(["x", "x", "x", "string", "map"]), "y"].prefix(random.pick([0, 1, 1, 2])).map {
                (name: $0, type: draw(&random, names: &names, depth: depth + 1))
            }
            let list = fields.map { "{'name':'\($0.name)','type':\($0.type.schema)}" }.joined(separator: ",")
            return AvroSample(label: name, schema: "{'type':'record','name':'\(name)','fields':[\(list)]}") { random in
                fields.flatMap { $0.type.value(&random) }
            }
        default:
            var labels: Set<String> = []
            let branches = (0..<8).map { _ in draw(&random, names: &names, depth: depth + 1, inUnion: true) }
                .filter { labels.insert($0.label).inserted }
            return AvroSample(label: "union", schema: "[\(branches.map(\.schema).joined(separator: ","))]") { random in
                let index = Int.random(in: branches.indices, using: &random)
                return zigzag(index) + branches[index].value(&random)
            }
        }
    }
}

private func varint(_ value: UInt64) -> [UInt8] { value < 0x80 ? [UInt8(value)] : [UInt8(value & 0x7F) | 0x80] + varint(value >> 7) }
private func littleEndian(_ value: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: value.littleEndian) { Array($0) } }

extension SeededRandom {
    fileprivate mutating func pick<Value>(_ values: [Value]) -> Value { values[Int.random(in: values.indices, using: &self)] }
}

/// What decoding prints, encoding turns into the same bytes.
@Suite struct RoundTripTests {
    private static let texts = ["a", "caf\u{E9}", "cafe\u{301}", "\"\u{301}\\", "\r\n\u{1B}\u{2028}", "\u{FEFF}x", "NaN", "\u{1F600}"]

    /// - Returns: the JSON.
    @discardableResult private func check(_ payload: [UInt8], _ schema: ParsedSchema, _ note: String) throws -> String {
        let json = try decode(payload, RecordSchema(type: schema.type.rawValue, texts: [schema.canonicalText]))
        let encoded = Result { try schema.encode(json: ArraySlice(json.utf8)) }
        #expect(try encoded.get() == payload, "\(note): \(json) of \(schema.canonicalText)")
        return json
    }

    @Test func avroKeepsEveryValueAndItsBranch() throws {
        var named = 0
        for seed in 0..<400 as Range<UInt64> {
            var random = SeededRandom(seed: seed)
            var names = 0
            let sample = AvroSample.draw(&random, names: &names, depth: 0)
            let schema = try parsed(.avro, sample.schema)
            for _ in 0..<12 where try check(sample.value(&random), schema, "seed \(seed)").hasPrefix("{\"T") { named += 1 }
        }
        #expect(named > 20, "the samples hardly need names")
    }

    @Test func protobufKeepsEveryValue() throws {
        let schema = try parsed(
            .protobuf,
            """
            syntax='proto3'; import 'google/protobuf/field_mask.proto'; import 'google/protobuf/timestamp.proto';
            message M { int64 a=1; sint64 b=2; double c=3; string d=4; bytes e=5; E f=6; repeated uint64 g=7; map<string,string> h=8;
              oneof o { string i=9; bytes j=10; M k=11; } google.protobuf.FieldMask l=12; google.protobuf.Timestamp m=13; enum E { X=0; Y=1; } }
            """)
        func delimited(_ number: UInt8, _ bytes: [UInt8]) -> [UInt8] {
            [number << 3 | 2] + varint(UInt64(bytes.count)) + bytes
        }
        func message(_ random: inout SeededRandom) -> [UInt8] {
            func number() -> [UInt8] { varint(max(1, random.next() >> UInt64.random(in: 0..<64, using: &random))) }
            func text() -> [UInt8] { Array(random.pick(Self.texts).utf8) }
            let real: Double = random.pick([-0.0, 0.1, 1e300, .leastNonzeroMagnitude, .nan, -.infinity])
            let entries: [[UInt8]] = Self.texts.shuffled(using: &random).prefix(3).map { key in
                delimited(8, delimited(1, Array(key.utf8)) + delimited(2, text()))
            }
            let paths: [[UInt8]] = (0..<2).map { _ in delimited(1, Array(random.pick(["a.b", "user_id", "userId", "a,b", ""]).utf8)) }
            var fields: [[UInt8]] = [[8] + number(), [16] + number(), [25] + littleEndian(real.bitPattern)]
            fields += [delimited(4, text()), delimited(5, number()), [48, random.pick([1, 7])], delimited(7, number() + number())]
            fields.append(Array(entries.joined()))
            fields.append(random.chance(0.3) ? delimited(11, message(&random)) : delimited(random.pick([9, 10]), random.pick([[], [65]])))
            fields += [delimited(12, Array(paths.joined())), delimited(13, [8] + number())]
            return fields.flatMap { random.chance(0.6) ? $0 : [] }
        }
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededRandom(seed: seed)
            try check([0] + message(&random), schema, "seed \(seed)")
        }
    }

    @Test func jsonKeepsEveryValue() throws {
        func value(_ random: inout SeededRandom, depth: Int) -> JSONValue {
            switch Int.random(in: 0..<(depth < 3 ? 4 : 2), using: &random) {
            case 0: .literal(random.pick(["null", "true", "-0", "1.50", "1e400", "18446744073709551617"]))
            case 1: .string(random.pick(Self.texts))
            case 2: .array((0..<3).map { _ in value(&random, depth: depth + 1) })
            default: .object(Self.texts.shuffled(using: &random).prefix(3).map { .init(name: $0, value: value(&random, depth: depth + 1)) })
            }
        }
        let schema = try parsed(.json, "{}")
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededRandom(seed: seed)
            try check(Array(value(&random, depth: 0).compactText.utf8), schema, "seed \(seed)")
        }
    }

    private static let events = ["Placed", "Cancelled"].map {
        "{'type':'record','name':'shop.\($0)','fields':[{'name':'order','type':'long'}]}"
    }

    @Test(
        arguments: [
            ("[\(events[0]),\(events[1])]", [2, 14], "{'shop.Cancelled':{'order':7}}"),
            ("['null',\(events[1])]", [2, 14], "{'order':7}"),
            ("['string',{'type':'enum','name':'E','symbols':['A']}]", [2, 0], "{'E':'A'}"),
            ("['string',{'type':'enum','name':'E','symbols':['A']}]", [0, 2, 0x42], "'B'"),
            ("['int','long']", [0, 2], "1"),
            ("['int','long']", [2, 2], "{'long':1}"),
            ("['string',{'type':'map','values':'string'}]", [2, 2, 12] + Array("string".utf8) + [0, 0], "{'map':{'string':''}}"),
        ] as [(String, [UInt8], String)])
    func aBranchIsNamedOnlyIfItsValueDoesNotTellIt(schema: String, payload: [UInt8], json: String) throws {
        #expect(try check(payload, parsed(.avro, schema), "") == quoted(json))
    }

    @Test func anAmbiguousValueIsRejectedEvenIfAMapCouldHoldIt() throws {
        let union = "[\(Self.events[0]),\(Self.events[1])]"
        let outer =
            "[{'type':'record','name':'R','fields':[{'name':'e','type':\(union)}]},{'type':'map','values':{'type':'map','values':'long'}}]"
        let error = failure { try parsed(.avro, outer).encode(json: ArraySlice(quoted("{'e':{'order':7}}").utf8)) }
        #expect(
            error?.description
                == #"field e: an object fits both shop.Placed and shop.Cancelled: name the branch, as in {"shop.Cancelled": ...}"#)
    }

    @Test func anAmbiguityInABranchThatDoesNotFitIsIgnored() throws {
        let doubtful = "['string',{'type':'enum','name':'E','symbols':['RED']}]"
        let first = "{'type':'record','name':'A','fields':[{'name':'x','type':\(doubtful)},{'name':'id','type':'int'}]}"
        let second = "{'type':'record','name':'B','fields':[{'name':'x','type':'string'},{'name':'id','type':'string'}]}"
        let schema = try parsed(.avro, "[\(first),\(second)]")
        let payload: [UInt8] = [2, 6, 0x52, 0x45, 0x44, 2, 0x73]
        #expect(try check(payload, schema, "") == quoted("{'x':'RED','id':'s'}"))
        let error = failure { try schema.encode(json: ArraySlice(quoted("{'x':'RED','id':1}").utf8)) }
        #expect(error?.description.contains("fits both string and E") == true)
    }

    @Test(arguments: ["\n", "\r\n", "\r"]) func aCommentEndsWithAnyLineEnd(end: String) throws {
        let lines = ["syntax='proto3';", "message A {} // first", "message B {}"]
        #expect(try parsed(.protobuf, lines.joined(separator: end)).canonicalText.contains("message B"))
        #expect(failure { try parsed(.protobuf, (lines + ["}"]).joined(separator: end)) }?.description.hasPrefix("line 4:") == true)
    }
}

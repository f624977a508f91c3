import Environment
import RecordFormats
import NIOCore
import TestTraits
import Testing

@testable import SchemaRegistry

@Suite struct RegistryLogTests {
    private let registry = TestRegistry()

    @Test(.slow, arguments: 1...5 as ClosedRange<UInt64>) func compactionChangesNoResponseAndFreesNoID(seed: UInt64) throws {
        var (random, meanings) = (SeededRandom(seed: seed), [Int: String]())
        func pick(_ count: Int) -> Int { Int.random(in: 1...count, using: &random) }
        func state() throws -> [String] {
            try ["/schemas?deleted=true", "/mode/s1", "/config/s1"].map { try registry.call("GET \($0)").text } + [
                "\(registry.image.byteCount)"
            ]
        }
        for _ in 1...300 {
            let (subject, schema) = ("s\(pick(3))", TestRegistry.avro("f\(pick(8))"))
            switch pick(9) {
            case 1, 2: try registry.call("DELETE /subjects/\(subject)?permanent=\(pick(2) == 1)")
            case 3, 4: try registry.call("DELETE /subjects/\(subject)/versions/\(pick(4))?permanent=\(pick(2) == 1)")
            case 5: try registry.call("PUT /mode/\(subject)?force=true", #"{"mode":"\#(pick(3) == 1 ? "IMPORT" : "READWRITE")"}"#)
            case 6:
                let before = try state()
                try registry.compact()
                #expect(try state() == before)
            default:
                guard let id = try registry.register(subject, schema, pick(3) == 1 ? #""id":\#(pick(12)),"version":\#(pick(4)),"# : "").id
                else { break }
                #expect(meanings.updateValue(schema, forKey: id) ?? schema == schema)
            }
        }
        #expect(registry.image.retired.count > 0)
    }

    @Test func onlyAnImportUsesReservedIDs() throws {
        try registry.register("s", TestRegistry.avro("a"))
        for id in [9, 5] { try registry.call("PUT /mode/t", #"{"mode":"IMPORT","maxId":\#(id)}"#) }
        try registry.compact()
        #expect(try registry.register("s", TestRegistry.avro("b")).id == 10)
        #expect(try registry.register("t", TestRegistry.avro("c"), #""id":9,"#).id == 9)
    }

    @Test func theNextLeaderSkipsTheIDOfASchemaThatWasNotCommitted() throws {
        for field in ["a", "b"] { try registry.register("s", TestRegistry.avro(field)) }
        try registry.reload(from: Array(registry.log.dropLast()))
        registry.epoch += 1
        #expect(try registry.register("s", TestRegistry.avro("c")).id == 3)
    }

    @Test func anOrdinaryElectionSkipsNoID() throws {
        try registry.register("s", TestRegistry.avro("a"))
        registry.epoch += 3
        #expect(try registry.register("s", TestRegistry.avro("b")).id == 2)
    }

    /// Each loss also takes the marker of the previous one.
    @Test(.slow, arguments: [0, 3], [true, false]) func repeatedLossesNeverGiveAnIDTwice(kept: Int, isRestore: Bool) throws {
        var ids: [Int] = []
        for round in 1...4 {
            for number in 1...30 { ids.append(try #require(registry.register("s\(number)", TestRegistry.avro("f\(round)_\(number)")).id)) }
            try registry.reload(from: Array(registry.log.prefix(kept)))
            registry.epoch = isRestore ? 1002 : max(registry.epoch, Int32(registry.clock.wallTime.milliseconds / 60_000)) + 2
        }
        #expect(ids == Set(ids).sorted())
    }

    @Test func aLossSkipsIDsAboveImportedOnesThatAreAheadOfTheClock() throws {
        try registry.call("PUT /mode/s", #"{"mode":"IMPORT"}"#)
        try registry.register("s", TestRegistry.avro("a"), #""id":1000000000,"#)
        registry.epoch += 1000
        #expect(try registry.register("t", TestRegistry.avro("b")).id == 1_000_100_000)
    }

    @Test func damagedRequestsAndRecordsAreRejectedWithoutATrap() throws {
        var random = SeededRandom(seed: 1)
        func damaged(_ text: String) -> String {
            var bytes = Array(text.utf8)
            let place = Int.random(in: bytes.indices, using: &random)
            bytes[place] = #"%:./?"\{}[,-09é"#.utf8.randomElement(using: &random) ?? 0
            return String(decoding: random.chance(0.1) ? bytes[...place] : bytes[...], as: UTF8.self)
        }
        let body =
            #"{"schema":"\"int\"","version":-1,"metadata":{"tags":{"a":["b"]}},"references":[{"name":"R","subject":":.:s","version":1}]}"#
        try registry.register("s", TestRegistry.avro("a"))
        var codes: Set<Int> = []
        for _ in 1...500 {
            codes.insert(try registry.call("POST /subjects/t/versions", damaged(body)).code)
            codes.insert(try registry.call("POST " + damaged("/contexts/.c/subjects/:.d:name/versions?format=x"), body).code)
        }
        #expect(codes.isSuperset(of: [200, 400, 404, 42201]) && codes.allSatisfy { $0 < 50000 })
        let decoded = registry.log.map { key, value in
            Result { try RegistryRecord(key: Array(key.utf8), value: value.map { Array(damaged($0).utf8) }) }
        }
        #expect(decoded.contains { if case .failure = $0 { true } else { false } })
    }

    @Test func aContextCountsTowardsItsLimitAlsoAfterItsSchemasAreDeleted() throws {
        let body = #"{"schema":"\"int\""}"#
        for context in ["a", "b"] { #expect(try registry.call("POST /subjects/:.\(context):s/versions", body).code == 200) }
        for isPermanent in [false, true] { #expect(try registry.call("DELETE /subjects/:.a:s?permanent=\(isPermanent)").code == 200) }
        #expect(registry.image.contextUsage == (2, 1000))
    }

    @Test func aPieceWithAnUndecodableRecordChangesNothing() throws {
        let record = RegistryRecord.mode(.defaults, .readOnly)
        let good: (key: ByteBuffer?, value: ByteBuffer?) = (ByteBuffer(string: record.key), record.value.map { ByteBuffer(string: $0) })
        var image = RegistryImage()
        #expect(throws: (any Error).self) { try image.replay(encoded: [good, (ByteBuffer(string: "{"), nil)]) }
        #expect(image.mode(of: .defaults) == .readWrite)
        try image.replay(encoded: [good])
        #expect(image.mode(of: .defaults) == .readOnly)
    }

    @Test func thePlainReaderAcceptsOnlyWhatTheParserReadsTheSameWay() throws {
        try registry.register("orders-value", TestRegistry.avro("a"))
        let written = try #require(registry.log.last?.1)
        let value = Array(written.utf8)
        try #require(PlainVersionReader.read(value) != nil)
        var variants = [value]
        for place in value.indices {
            variants.append(Array(value[..<place]))
            for text in ["", "\"", "\\", "\\n", "0", "01", "F", "-", "é", "\n", "2147483647", "2147483648", "99999999999999999999"] {
                var changed = value
                changed.replaceSubrange(place...place, with: text.utf8)
                variants.append(changed)
            }
        }
        for variant in variants {
            guard let (name, version) = PlainVersionReader.read(variant) else { continue }
            let key = VersionKey(subject: try Subject(parsing: name), number: version.number)
            #expect(try RegistryRecord.parseVersion(variant).value == RegistryRecord.version(key, version).value)
        }
    }

    @Test func aGUIDHas32HexadecimalDigitsOfEitherCase() {
        let text = "01234567-89ab-cdef-0f1e-2d3c4b5a6978"
        #expect(SchemaGUID(text)?.description == text)
        #expect(SchemaGUID(text.uppercased())?.description == text)
        for wrong in ["", text + "0", String(text.dropLast()), "g\(text.dropFirst())"] { #expect(SchemaGUID(wrong) == nil) }
    }
}

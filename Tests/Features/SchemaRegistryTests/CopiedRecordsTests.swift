import RecordFormats
import Testing

@testable import SchemaRegistry

@Suite struct CopiedRecordsTests {
    private let source = TestRegistry()
    private let standby = TestRegistry()

    private func register(_ field: String, in registry: TestRegistry) throws -> Int {
        let id = try #require(registry.register(field, TestRegistry.avro(field)).id)
        for each in [source, standby] { each.clock = registry.clock }
        return id
    }

    private func pass(seconds: Int64) { for each in [source, standby] { each.pass(milliseconds: seconds * 1000) } }

    private func importSchema(_ field: String, as id: Int, into subject: String) throws {
        try standby.call("PUT /mode/\(subject)", #"{"mode":"IMPORT"}"#)
        #expect(try standby.register(subject, TestRegistry.avro(field), #""id":\#(id),"#).id == id)
    }

    @Test(arguments: [CopiedRecords.arriving, .complete(adoptions: 1)], [false, true])
    func aClusterWithCopiesSkipsTheIDsOfAnOrdinarySource(copies: CopiedRecords, hasSchemas: Bool) throws {
        if hasSchemas { #expect(try register("own", in: standby) == 1) }
        standby.copies = copies
        #expect(try register("person", in: standby) > 10_000_000)
    }

    /// The source's ids derive from the clock too, and pass the number to which the standby has skipped at first.
    @Test(arguments: [CopiedRecords.arriving, .complete(adoptions: 1)])
    func aClusterWithCopiesSkipsTheIDsOfARestoredSource(later: CopiedRecords) throws {
        source.epoch = 1002
        standby.copies = .arriving
        try standby.call("PUT /config", #"{"compatibility":"NONE"}"#)
        let carried = try (1...10).map { try register("f\($0)", in: source) }
        pass(seconds: 1)
        standby.copies = later
        #expect(try register("person", in: standby) > #require(carried.max()))
    }

    @Test func aPromotedSourceNeverReachesAnIDOfItsMirror() throws {
        source.copies = .complete(adoptions: 1)
        standby.copies = .arriving
        let first = try register("a", in: source)
        pass(seconds: 3)
        let own = try register("person", in: standby)
        let later = try (1...10).map { try register("f\($0)", in: source) }
        #expect(first < own && later.contains { $0 > own })
        #expect(!later.contains(own))
    }

    @Test func aNewLeaderSkipsForCopiesThatItsPredecessorHasIgnored() throws {
        standby.copies = .complete(adoptions: 1)
        let first = try register("a", in: standby)
        pass(seconds: 100)
        standby.epoch += 1
        #expect(try register("b", in: standby) >= first + 200)
    }

    @Test func unusedIDsAccumulateAfterThePromotion() throws {
        standby.copies = .complete(adoptions: 1)
        let first = try register("a", in: standby)
        pass(seconds: 100)
        #expect(try register("b", in: standby) == first + 2)
    }

    @Test func aStandbyLeavesAGapAfterImportedIDsThatAreAheadOfTheClock() throws {
        standby.copies = .arriving
        try importSchema("a", as: 1_000_000_000, into: "a")
        #expect(try ["b", "c"].map { try register($0, in: standby) } == [1_000_100_001, 1_000_100_003])
    }

    @Test func aSourceSchemaIsPresentOnlyWithItsIDAndItsSubject() throws {
        let guid = try #require(source.register("s", TestRegistry.avro("cents")).json["guid"]?.string)
        func standing(subject: String = "s", id: Int32 = 1) throws -> [Bool] {
            let found = try #require(ForeignSchema(subject: subject, id: id, guid: guid, in: standby.image))
            return [found.isPresent, found.isIDTaken]
        }
        #expect(try standing() == [false, false])
        #expect(try register("age", in: standby) == 1)
        #expect(try standing() == [false, true])
        for isPermanent in [false, true] { try standby.call("DELETE /subjects/age?permanent=\(isPermanent)") }
        #expect(try standing() == [false, true])
        try importSchema("cents", as: 1, into: ":.east:s")
        #expect(try standing() == [true, true])
        #expect(try standing(subject: "t") == [false, true])
        #expect(try standing(id: 2) == [false, false])
    }
}

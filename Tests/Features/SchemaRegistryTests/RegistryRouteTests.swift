import Environment
import RecordFormats
import Testing

@testable import SchemaRegistry

@Suite struct RegistryRouteTests {
    private let registry = TestRegistry()
    private let first = TestRegistry.avro("a")
    private let second = TestRegistry.avro("a", "b")
    private let user = #"{"type":"record","name":"U","fields":[{"name":"r","type":"R"}]}"#
    private let reference = #""references":[{"name":"R","subject":"s","version":-1}],"#

    private func codes(_ lines: String...) throws -> [Int] { try lines.map { try registry.call($0).code } }

    @Test func equalSchemasShareAnIDAndAGUIDAcrossSubjects() throws {
        let registered = try registry.register("a%2Fb", #"{ "type": "string" }"#)
        #expect(registered.json["guid"]?.string == "095d71cf-1255-6b9d-5e33-0ad575b3df5d")
        #expect(try registry.register("c", #""string""#).id == 1)
        #expect(try registry.register("c", #""string""#).version == 1)
        #expect(try registry.call("GET /schemas/ids/1/subjects").text == #"["a/b","c"]"#)
        #expect(try registry.call("GET /schemas/guids/095d71cf-1255-6b9d-5e33-0ad575b3df5d/ids").text == #"[{"context":".","id":1}]"#)
        #expect(try registry.call("GET /subjects?offset=1&limit=1").text == #"["c"]"#)
    }

    @Test func errorsHaveConfluentsCodes() throws {
        try registry.register("s", first)
        #expect(try codes("GET /subjects/x/versions", "GET /subjects/s/versions/2", "GET /schemas/ids/2") == [40401, 40402, 40403])
        #expect(
            try codes("GET /config/s", "GET /mode/s", "GET /subjects/s/versions/0", "GET /subjects/%00/versions") == [
                40408, 40409, 42202, 42208,
            ])
        #expect(try codes("GET /nothing", "PUT /subjects", "POST /subjects/s") == [404, 405, 400])
        #expect(try registry.register("s", "{").code == 42201)
        #expect(try registry.register("s", #""int""#).code == 409)
        #expect(try registry.register("s", first, #""id":7,"#).code == 42207)
        #expect(try registry.call("PUT /config", #"{"compatibility":"x"}"#).code == 42203)
        #expect(try registry.call("PUT /mode", #"{"mode":"x"}"#).code == 42204)
    }

    /// The first version has `a` as an integer, and the second lacks it.
    @Test(arguments: CompatibilityLevel.allCases) func eachLevelChecksItsDirectionsAndVersions(level: CompatibilityLevel) throws {
        for schema in [first, TestRegistry.avro("b")] { try registry.register("s", schema) }
        try registry.call("PUT /config/s", #"{"compatibility":"\#(level.rawValue)"}"#)
        func accepts(_ field: String) throws -> Bool {
            let schema = #"{"type":"record","name":"R","fields":[\#(field)]}"#
            return try registry.post("/compatibility/subjects/s/versions", schema).json["is_compatible"]?.boolean == true
        }
        let name = level.rawValue
        #expect(try accepts(#"{"name":"a","type":"string","default":""}"#) == !name.hasSuffix("TRANSITIVE"))
        #expect(try accepts(#"{"name":"new","type":"int"}"#) == (name == "NONE" || name.hasPrefix("FORWARD")))
        #expect(try accepts(#"{"name":"b","type":"long","default":0}"#) == (name == "NONE" || name.hasPrefix("BACKWARD")))
    }

    @Test func aSoftDeletionKeepsTheIDAndMustPrecedeAPermanentOne() throws {
        for schema in [first, second] { try registry.register("s", schema) }
        #expect(try codes("DELETE /subjects/s?permanent=true", "DELETE /subjects/s/versions/2?permanent=true") == [40405, 40407])
        #expect(
            try codes("DELETE /subjects/s/versions/latest", "DELETE /subjects/s/versions/2", "GET /schemas/ids/2") == [200, 40406, 200])
        let again = try registry.register("s", second)
        #expect([again.id, again.version] == [2, 3])
        #expect(try codes("DELETE /subjects/s", "DELETE /subjects/s", "GET /subjects/s/versions") == [200, 40404, 40401])
        #expect(try registry.call("DELETE /subjects/s?permanent=true").text == "[1,2,3]")
        #expect(try codes("GET /schemas/ids/1") == [40403])
    }

    @Test func versionMinusOneMakesAnOlderSchemaTheLatestAgain() throws {
        for schema in [first, second] { try registry.register("s", schema) }
        #expect(try registry.register("s", first).version == 1)
        for _ in 1...2 { #expect(try registry.register("s", first, #""version":-1,"#).version == 3) }
        #expect(try registry.call("GET /subjects/s/versions/latest").json["schema"]?.string == first)
    }

    @Test func aReferenceIsPinnedAndKeepsItsTarget() throws {
        #expect(try registry.register("u", user, reference).code == 42201)
        try registry.register("s", first)
        #expect(try registry.register("u", user, reference).json["references"]?.items?.first?["version"]?.integer == 1)
        #expect(try registry.call("GET /subjects/s/versions/1/referencedby").text == "[2]")
        #expect(try registry.post("/subjects/u", user.replacing(#""R""#, with: first)).id == 2)
        #expect(
            try codes("DELETE /subjects/s", "DELETE /subjects/u", "DELETE /subjects/s", "DELETE /subjects/s?permanent=true") == [
                42206, 200, 200, 42206,
            ])
    }

    @Test func eachContextCountsItsIDsAndALookUpFindsTheOneOfItsSubject() throws {
        try registry.register("s", first)
        #expect(try registry.post("/contexts/.eu/subjects/t/versions", second).id == 1)
        #expect(try registry.call("GET /schemas/ids/1").json["schema"]?.string == first)
        #expect(try registry.call("GET /schemas/ids/1?subject=t").json["schema"]?.string == second)
        #expect(try registry.call("GET /subjects").text == #"["s",":.eu:t"]"#)
        #expect(try registry.call("GET /contexts").text == #"[".",".eu"]"#)
    }

    @Test func aDeserializerFindsTheVersionAndTheReferencesOfASchemaInAnotherContext() throws {
        try registry.register(":.eu:s", first)
        try registry.register(":.eu:u", user, reference)
        #expect(try registry.post("/subjects/u", user, reference).version == 1)
        #expect(try registry.call("GET /subjects/s/versions/1").json["subject"]?.string == ":.eu:s")
        #expect(try codes("GET /subjects/:.us:s/versions/1", "DELETE /subjects/u/versions/1") == [40401, 40401])
        registry.restrict(to: [(.read, "s")])
        #expect(try codes("GET /subjects/s/versions/1") == [40401])
    }

    @Test func anImportKeepsIDsVersionsAndTextAndCanBeRepeated() throws {
        try registry.register("other", second)
        #expect(try registry.register("s", first, #""id":50,"#).code == 42205)
        #expect(try registry.call("PUT /mode", #"{"mode":"IMPORT"}"#).code == 42205)
        try registry.call("PUT /mode?force=true", #"{"mode":"IMPORT"}"#)
        for _ in 1...2 { #expect(try registry.register("s", " " + first, #""id":50,"version":4,"#).json["schema"]?.string == " " + first) }
        #expect(try registry.register("s", first, #""id":1,"#).code == 42205)
        try registry.call("DELETE /mode")
        #expect(try registry.register("s", first).id == 50)
        let next = try registry.register("s", TestRegistry.avro("c"))
        #expect([next.id, next.version] == [51, 5])
    }

    @Test func aReadOnlyRegistryStillReturnsWhatIsRegistered() throws {
        try registry.register("s", first)
        try registry.call("PUT /mode/open", #"{"mode":"READWRITE"}"#)
        try registry.call("PUT /mode", #"{"mode":"READONLY"}"#)
        #expect(try [("s", first), ("s", second), ("open", first)].map { try registry.register($0.0, $0.1).code } == [200, 42205, 200])
        try registry.call("PUT /mode", #"{"mode":"READONLY_OVERRIDE"}"#)
        #expect(try codes("DELETE /subjects/open") == [42205])
    }

    @Test func metadataIsPartOfTheIdentityAndIsInherited() throws {
        try registry.register("s", first)
        #expect(try registry.register("s", first, #""metadata":{"properties":{"owner":"x","schema":"y"}},"#).id == 2)
        #expect(try registry.register("s", second).json["metadata"]?["properties"]?["owner"]?.string == "x")
        #expect(try registry.call("GET /subjects/s/metadata?key=owner&value=x").version == 3)
    }

    @Test func normalizationMakesTheOrderOfKeysIrrelevant() throws {
        try registry.call("PUT /config", #"{"normalize":true}"#)
        let texts = [#"{"type":"object","title":"t"}"#, #"{"title":"t","type":"object"}"#]
        #expect(try texts.map { try registry.register("s", $0, #""schemaType":"JSON","#).id } == [1, 1])
    }

    @Test func limitsRejectNewSchemasUntilSomeAreDeleted() throws {
        var limits = RegistryLimits()
        (limits.schemaBytesMax, limits.versionsMax, limits.bytesMax) = (200, 1, 2000)
        let small = TestRegistry(limits: limits)
        #expect(try small.register("s", TestRegistry.avro("a", "b", "c", "d", "e")).code == 42209)
        #expect(
            try [("s", first), ("s", second), ("t", second), ("u", second)].map { try small.register($0.0, $0.1).code } == [
                200, 42205, 200, 42205,
            ])
        for query in ["", "?permanent=true"] { try small.call("DELETE /subjects/s\(query)") }
        #expect(try small.register("u", second).code == 200)
    }

    @Test func noRouteRevealsOrChangesASubjectWithoutItsACL() throws {
        let guid = try #require(registry.register("s", first).json["guid"]?.string)
        try registry.register("mine", user, reference)
        try registry.call("PUT /config/alias", #"{"alias":"s"}"#)
        registry.restrict(to: [(.all, "mine"), (.all, "alias")])
        let denied = try codes(
            "GET /schemas/ids/1", "GET /schemas/ids/1?subject=mine", "GET /schemas/ids/1/versions", "GET /schemas/guids/\(guid)",
            "GET /subjects/s/versions/1", "GET /subjects/:.:s/versions", "GET /subjects/absent/versions", "GET /subjects/alias/versions/1",
            "DELETE /subjects/alias", "GET /schemas/ids/2?format=resolved", "GET /config/s", "DELETE /config", "DELETE /mode/:.eu:",
            "POST /subjects/s", "POST /compatibility/subjects/s/versions", "POST /contexts/.eu/subjects/mine/versions")
        #expect(Set(denied) == [40301], "\(denied)")
        #expect(try registry.register("mine", user, reference).code == 40301)
        #expect(try registry.call("PUT /mode/mine?force=true", #"{"mode":"IMPORT"}"#).code == 40301)
        #expect(try registry.call("GET /subjects").text == #"["mine"]"#)
        #expect(try registry.call("GET /schemas").json.items?.count == 1)
    }

    @Test func anInvalidAvroDefaultRejectsOnlyNewSchemasAndCanBeAllowed() throws {
        let schema = #"{"type":"record","name":"R","fields":[{"name":"a","type":"string","default":null}]}"#
        #expect(try registry.register("s", schema).text.contains("set validateNewSchemas to false"))
        try registry.call("PUT /config/s", #"{"validateNewSchemas":false}"#)
        #expect(try registry.post("/subjects/s/versions?normalize=true", schema).text.contains("the default of R.a is not valid"))
        #expect(try registry.register("s", schema).id == 1)
        try registry.call("DELETE /config/s")
        #expect(try registry.register("s", schema).id == 1)
    }

    @Test(arguments: [
        #"{"pattern":"(?<=a+)b"}"#, #"{"patternProperties":{"\\p{IsAlphabetic}":{}}}"#,
        #"{"pattern":"\#(String(repeating: "a", count: 8193))"}"#,
    ])
    func aJSONSchemaThatCannotBeEvaluatedIsRejectedOnlyIfItIsNew(schema: String) throws {
        let json = #""schemaType":"JSON","#
        let rejection = try registry.register("s", schema, json)
        #expect(rejection.code == 42201 && rejection.text.contains("is not supported") && rejection.text.contains("validateNewSchemas"))

        try registry.call("PUT /mode/s", #"{"mode":"IMPORT"}"#)
        #expect(try registry.register("s", schema, json + #""id":7,"version":1,"#).id == 7)
        try registry.call("DELETE /mode/s")
        try registry.compact()
        #expect(try registry.register("s", schema, json).id == 7 && registry.call("GET /schemas/ids/7").code == 200)

        try registry.call("PUT /config/allowed", #"{"validateNewSchemas":false}"#)
        #expect(try registry.register("allowed", schema, json).code == 200)
    }

    @Test(arguments: ["/subjects/s", "/subjects/s/versions/1"]) func onlyAPermanentDeletionRemovesSettings(path: String) throws {
        try registry.register("s", first)
        try registry.call("PUT /config/s", #"{"compatibility":"FULL"}"#)
        try registry.call("PUT /mode/s", #"{"mode":"READWRITE"}"#)
        #expect(try codes("DELETE \(path)", "GET /config/s", "GET /mode/s") == [200, 200, 200])
        #expect(try codes("DELETE \(path)?permanent=true", "GET /config/s", "GET /mode/s") == [200, 40408, 40409])
    }

    @Test func theVersionInTheMetadataFollowsTheVersion() throws {
        func number(_ schema: String, _ more: String = "") throws -> String? {
            try registry.register("s", schema, more).json["metadata"]?["properties"]?["confluent:version"]?.string
        }
        func claim(_ version: Int) -> String { #""metadata":{"properties":{"confluent:version":"\#(version)"}},"# }
        #expect(try number(first) == nil)
        for more in [#""version":2,"#, #""version":2,"#, "", #""metadata":{},"#, claim(9)] { #expect(try number(second, more) == "2") }
        for version in [3, 3, 2] { #expect(try number(second, claim(version)) == String(version)) }
        #expect(try number(TestRegistry.avro("c")) == "4")
        #expect(try registry.post("/subjects/s", first, claim(1)).version == 1)
    }

    @Test func messagesBeginAsClientsExpect() throws {
        try registry.register("s", first)
        try registry.register("u", user, reference)
        func check(_ reply: TestRegistry.Reply, _ start: String) {
            let message: String = reply.json["message"]?.string ?? ""
            #expect(message.hasPrefix(start))
        }
        try check(registry.call("GET /subjects/x/versions"), "Subject 'x' not found.")
        try check(registry.call("DELETE /subjects/s"), "One or more references exist to the schema {magic=1,keytype=SCHEMA,subject=s,")
        try check(registry.register("s", #""int""#), "Schema being registered is incompatible with an earlier schema")
        try check(registry.register("s", second, #""version":5,"#), "Version is not one more than previous version")
        try check(registry.register("s", "{"), "Invalid schema")
    }

    /// The test's clock stands still.
    @Test func theLimitOfACheckCountsWork() throws {
        var limits = RegistryLimits()
        limits.checkMax = .milliseconds(1)
        let small = TestRegistry(limits: limits)
        for number in 1...30 { try small.register("s", TestRegistry.avro("f\(number)")) }
        try small.call("PUT /config", #"{"compatibility":"FULL_TRANSITIVE"}"#)
        #expect(try small.register("s", first).text.contains("check-max-ms: delete old versions"))
        for number in 1...25 { try small.call("DELETE /subjects/s/versions/\(number)") }
        #expect(try small.register("s", first).version == 31)
    }
}

import RecordFormats
import Testing

@testable import SchemaRegistry

@Suite struct RegistryParameterTests {
    private let registry = TestRegistry()
    private let first = TestRegistry.avro("a")
    private let user = #"{"type":"record","name":"U","fields":[{"name":"r","type":"R"}]}"#
    private let reference = #""references":[{"name":"R","subject":"s","version":"1"}],"#

    private func get(_ target: String) throws -> String { try registry.call("GET \(target)").text }

    @Test func aConfigurationAlwaysHasALevelAndNullRemovesASetting() throws {
        #expect(try get("/config/:.__GLOBAL:") == #"{"compatibilityLevel":"BACKWARD"}"#)
        try registry.call("PUT /config", #"{"compatibility":"FULL"}"#)
        try registry.call("PUT /config/s", #"{"compatibilityGroup":"major"}"#)
        #expect(try get("/config/s") == #"{"compatibilityGroup":"major","compatibilityLevel":"FULL"}"#)
        try registry.call("PUT /config/s", #"{"compatibility":"NONE","compatibilityGroup":null}"#)
        #expect(try get("/config/s") == #"{"compatibilityLevel":"NONE"}"#)
        try registry.call("PUT /config/s", #"{"compatibility":null}"#)
        #expect(try registry.call("GET /config/s").code == 40408)
    }

    @Test func aLookUpByIDNamesTheVersionOfItsSubject() throws {
        for schema in [first, TestRegistry.avro("b")] { try registry.register("s", schema) }
        try registry.register(":.eu:t", first)
        #expect(try get("/schemas/ids/2?subject=s").hasPrefix(#"{"subject":"s","version":2,"id":2,"#))
        #expect(try get("/schemas/ids/1?subject=t").hasPrefix(#"{"subject":":.eu:t","version":1,"id":1,"#))
        registry.restrict(to: [(.read, "s")])
        #expect(try get("/schemas/ids/1?subject=other").hasPrefix(#"{"guid":"#))
    }

    @Test func onlyAVerboseCheckGivesAVerdictOnAnInvalidSchema() throws {
        let path = "/compatibility/subjects/s/versions/latest"
        #expect(try registry.post(path, "{").code == 42201)
        #expect(try registry.post(path + "?verbose=true", "{").text.hasPrefix(#"{"is_compatible":false,"messages":["Invalid schema"#))
    }

    @Test func theListOfSchemasFiltersByRuleAndNamesAliases() throws {
        try registry.register("s", first)
        try registry.register("t", first, #""ruleSet":{"domainRules":[{"name":"r","type":"ENCRYPT"}]},"#)
        try registry.call("PUT /config/other", #"{"alias":"t"}"#)
        let listed = try registry.call("GET /schemas?ruleType=ENCRYPT&aliases=true").json.items
        #expect(listed?.map { $0["aliases"]?.compactText } == [#"["other"]"#])
        #expect(try get("/schemas?ruleType=CEL") == "[]")
    }

    @Test func deletedVersionsAreListedOnRequest() throws {
        for schema in [first, TestRegistry.avro("b")] { try registry.register("s", schema) }
        try registry.register("u", user, reference)
        for path in ["u", "s/versions/1"] { try registry.call("DELETE /subjects/\(path)") }
        #expect(try ["", "?deleted=true"].map { try get("/subjects/s/versions/1/referencedby\($0)") } == ["[]", "[3]"])
        #expect(try get("/subjects/s/versions?deletedAsNegative=true") == "[-1,2]")
    }

    @Test func aContextIsFilteredQualifiedAndDeleted() throws {
        try registry.register(":.team:s", first)
        try registry.register(":.team:u", user, reference)
        #expect(try get("/contexts?contextPrefix=.te") == #"[".team"]"#)
        #expect(try get("/subjects/:.team:u/versions/1?referenceFormat=qualified").contains(#""subject":":.team:s""#))
        #expect(try registry.call("DELETE /contexts/.team").code == 42211)
        for path in ["u", "u?permanent=true", "s", "s?permanent=true"] { try registry.call("DELETE /subjects/:.team:\(path)") }
        #expect(try registry.call("DELETE /contexts/.team").text.isEmpty)
        #expect(try registry.register(":.team:s", first).id == 3)
    }

    @Test func aRecursiveDeletionRemovesTheModesOfOneContext() throws {
        let subjects = [":.team:", ":.team:s", "s"]
        for subject in subjects { try registry.call("PUT /mode/\(subject)", #"{"mode":"READONLY"}"#) }
        try registry.call("DELETE /mode/:.team:?recursive=true")
        #expect(try subjects.map { try registry.call("GET /mode/\($0)").code } == [40409, 40409, 200])
    }

    @Test func whatIsNotImplementedIsRejected() throws {
        let tagged = #"{"type":"int","confluent:tags":["PII"]}"#
        #expect(try registry.register("s", tagged, #""schemaTagsToAdd":[{"tags":["PII"]}],"#).code == 42205)
        for _ in 1...2 { #expect(try registry.register("s", tagged, #""schemaTagsToAdd":[],"propagateSchemaTags":true,"#).id == 1) }
        #expect(try registry.register("s", #""long""#, #""propagateSchemaTags":true,"#).code == 42205)
        for target in ["/schemas/ids/1?findTags=PII", "/schemas?resourceType=topic"] {
            #expect(try registry.call("GET \(target)").code == 42205)
        }
    }

    @Test func whatConfluentsClientsSendIsAccepted() throws {
        #expect(try get("/subjects?deleted_only=False") == "[]")
        let field = #"{"name":"e","type":{"type":"enum","name":"E","symbols":["A"]},"default":"null"}"#
        #expect(try registry.register("s", #"{"type":"record","name":"R","fields":[\#(field)]}"#).id == 1)
        #expect(try get("/associations/resources/-/t?resourceType=topic&associationType=value") == "[]")
        #expect(try registry.call("GET /v1/metadata/version").json["version"]?.string == "8.3.1")
    }
}

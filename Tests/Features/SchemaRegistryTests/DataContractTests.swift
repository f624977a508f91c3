import RecordFormats
import Testing

@testable import SchemaRegistry

@Suite struct DataContractTests {
    private static let rule = #"{"name":"r","kind":"CONDITION","mode":"WRITE","type":"CEL","expr":"true"}"#
    private static let rules = #""ruleSet":{"domainRules":[\#(rule)]},"#
    private static let rulesGUID = "ff02996e-9d68-a950-4dba-4510a8ff150d"
    /// What release 0.4.0 issued for the same schema.
    private static let oldGUID = "339433db-1243-734c-1d9c-83d141d6ab8b"

    private let registry = TestRegistry()
    private let int = #""int""#

    private func loadOldVersion(_ members: String) throws {
        let key = #"{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}"#
        let head = #"{"subject":"s","version":1,"id":7,"guid":"\#(Self.oldGUID)","deleted":false,"schemaType":"AVRO","#
        try registry.reload(from: [(key: key, value: head + members + #""schema":\#(int.quoted)}"#)])
    }

    /// Confluent's server 8.3.1 has returned these.
    @Test(arguments: [
        (#""metadata":{"properties":{"owner":"billing"}},"#, "1ec76202-be59-42c3-52a2-4a6424ad66b1"), (rules, rulesGUID),
        (#""metadata":{},"#, "1d1d1f70-2ee5-5e03-8ce5-4f3b6703c50f"),
        (
            #""metadata":{"tags":{"a":["PII"]}},"ruleSet":{"domainRules":[\#(rule)],"enableAt":"CLIENT"},"#,
            "c2c4c2e8-80f1-016f-9287-08d58f3a02c0"
        ),
    ])
    func theGUIDOfMetadataAndRulesIsConfluents(contract: String, guid: String) throws {
        #expect(try registry.register("s", int, contract).json["guid"]?.string == guid)
        try registry.compact()
        #expect(try registry.call("GET /schemas/guids/\(guid)").code == 200)
    }

    @Test(arguments: ["", #""metadata":{"properties":{"owner":"billing"}},"#])
    func aProducerKeepsItsIDWhenALaterVersionAddsRules(sent: String) throws {
        try registry.register("s", int, sent)
        #expect(try registry.register("s", int, Self.rules).id == 2)
        for path in ["/subjects/s", "/subjects/s/versions"] { #expect(try registry.post(path, int, sent).id == 1) }
        try registry.call("PUT /config/s", #"{"overrideRuleSet":{"domainRules":[\#(Self.rule)]}}"#)
        #expect(try registry.post("/subjects/s", int, sent).id == 1)
        #expect(try registry.register("s", int, sent).id == 2)
    }

    @Test func aSchemaOfTheFirstReleaseHasBothGUIDsAndKeepsItsID() throws {
        try loadOldVersion(Self.rules)
        for guid in [Self.oldGUID, Self.rulesGUID] {
            #expect(try registry.call("GET /schemas/guids/\(guid)").json["guid"]?.string == Self.oldGUID)
        }
        for subject in ["s", "t"] { #expect(try registry.register(subject, int, Self.rules).id == 7) }
        try registry.call("PUT /mode/u", #"{"mode":"IMPORT"}"#)
        #expect(try registry.register("u", int, #""id":7,"guid":"\#(Self.rulesGUID)",\#(Self.rules)"#).id == 7)
    }

    @Test func aSchemaOfTheFirstReleaseKeepsItsGUIDInAnotherSubject() throws {
        try loadOldVersion(Self.rules)
        #expect(try registry.register("t", int, Self.rules).json["guid"]?.string == Self.oldGUID)
        #expect(try registry.call("GET /schemas/guids/\(Self.rulesGUID)").code == 200)
    }

    @Test func anIDThatTheFirstReleaseRetiredCanBeImportedAgain() throws {
        let key = #"{"keytype":"NOOP","subject":"retired-7","magic":0}"#
        try registry.reload(from: [(key: key, value: #"{"id":7,"guid":"\#(Self.oldGUID)"}"#)])
        try registry.call("PUT /mode", #"{"mode":"IMPORT"}"#)
        #expect(try registry.register("s", int, #""id":7,"#).code == 42205)
        #expect(try registry.register("s", int, #""id":7,"# + Self.rules).id == 7)
    }

    @Test func anImportKeepsItsGUIDButCannotTakeThatOfAnotherSchema() throws {
        let given = #""guid":"\#(Self.oldGUID)","#
        try registry.call("PUT /mode", #"{"mode":"IMPORT"}"#)
        let imported = try registry.register("s", int, #""id":1,"# + given)
        #expect(imported.json["guid"]?.string == Self.oldGUID)
        try registry.compact()
        #expect(try registry.call("GET /schemas/guids/ef524ea1-b91e-7317-3d93-8ade36c1db32").json["guid"]?.string == Self.oldGUID)
        #expect(try registry.register("t", #""long""#, #""id":2,"# + given).code == 42201)
        #expect(try registry.register("t", int, #""id":2,"# + given + Self.rules).code == 42201)
        for query in ["", "?permanent=true"] { try registry.call("DELETE /subjects/s\(query)") }
        #expect(try registry.register("s", #""long""#, #""id":1,"# + given).code == 42205)
        #expect(try registry.register("s", int, #""id":1,"# + given).id == 1)
    }

    @Test(arguments: [
        ("WRITE", "READWRITE"), ("CONDITION", "condition"), ("WRITE", "UPGRADE"), (rule, "\(rule),\(rule)"), (#""r""#, #""a b""#),
        (#""type""#, #""typo""#), (#""expr""#, #""tags""#), (#""expr":"true""#, #""onFailure":"NONE,ERROR""#),
        ("]", #"],"enableAt":"client""#), (rule, "null"),
    ])
    func aMistakeInARuleIsRejectedAndLeavesTheSubjectUsable(right: String, wrong: String) throws {
        let ruleSet = #"{"domainRules":[\#(Self.rule)]}"#.replacing(right, with: wrong)
        try registry.register("s", int)
        #expect(try registry.register("s", int, #""ruleSet":\#(ruleSet),"#).code == 42210)
        #expect(try registry.call("PUT /config/s", #"{"overrideRuleSet":\#(ruleSet)}"#).code == 42210)
        #expect(try registry.register("s", int).version == 1)
    }

    @Test(arguments: [#"{"tags":{"a":"PII"}}"#, #"{"properties":{"a":["b"]}}"#, #"{"properties":{"a":null}}"#, #"{"sensitive":{}}"#, "1"])
    func malformedMetadataIsRejected(metadata: String) throws {
        #expect(try registry.register("s", int, #""metadata":\#(metadata),"#).code == 42201)
        #expect(try registry.call("PUT /config", #"{"defaultMetadata":\#(metadata)}"#).code == 42201)
    }

    @Test func numbersBecomeStringsAndRulesGetTheirDefaults() throws {
        let contract = #""metadata":{"properties":{"major":2}},"ruleSet":{"domainRules":[{"name":"r","type":"T","doc":null}]},"#
        let json = try registry.register("s", int, contract).json
        #expect(json["metadata"]?.compactText == #"{"properties":{"major":"2"}}"#)
        #expect(json["ruleSet"]?.compactText == #"{"domainRules":[{"kind":"TRANSFORM","mode":"WRITEREAD","name":"r","type":"T"}]}"#)
    }

    @Test func aStoredMistakeIsStillFoundAndIsNotTakenForItsCorrection() throws {
        let mistake = #""metadata":{"tags":{"a":"PII"}},"#
        try loadOldVersion(mistake)
        for path in ["/subjects/s", "/subjects/s/versions"] { #expect(try registry.post(path, int, mistake).id == 7) }
        #expect(try registry.register("t", int, mistake).code == 42201)
        #expect(try registry.register("s", int, #""metadata":{"tags":{"a":["PII"]}},"#).id == 8)
    }

    @Test func aMistakeIsImportedOnlyWithTheGUIDOfItsSource() throws {
        let mistake = #""id":7,"# + Self.rules.replacing("WRITE", with: "READWRITE")
        try registry.call("PUT /mode", #"{"mode":"IMPORT"}"#)
        #expect(try registry.register("s", int, mistake).code == 42210)
        #expect(try registry.register("s", int, #""guid":"\#(Self.oldGUID)","# + mistake).id == 7)
    }

    @Test func aStoredMistakeIsNotInheritedAndANewVersionCorrectsIt() throws {
        try loadOldVersion(Self.rules.replacing("WRITE", with: "READWRITE"))
        #expect(try registry.register("s", #""long""#).text.contains("send a corrected ruleSet"))
        #expect(try registry.register("s", int, Self.rules).version == 2)
        #expect(try registry.register("s", int).version == 2)
        #expect(try registry.register("s", #""long""#).version == 3)
    }
}

import RecordFormats
import Testing

@testable import SchemaRegistry

@Suite struct RespellingTests {
    private static let options = """
        syntax = "proto3"; package acme; import "google/protobuf/descriptor.proto";
        message Rules { int32 min = 1; int32 max = 2; }
        extend google.protobuf.FieldOptions { Rules rules = 50001; bool pii = 50002; repeated Rules each = 50003; }
        """
    /// The descriptor of `order(" [(acme.pii) = true]")`.
    private static let descriptor = "CgtvcmRlci5wcm90bxIEc2hvcBoJb3B0LnByb3RvIhsKBU9yZGVyEhIKBG5hbWUYASABKAlCBJC1GAFiBnByb3RvMw=="

    private let registry = TestRegistry()
    private let json = #""schemaType":"JSON","#
    private let protobuf = #""schemaType":"PROTOBUF","references":[{"name":"opt.proto","subject":"options","version":1}],"#

    init() throws { try registry.register("options", Self.options, #""schemaType":"PROTOBUF","#) }

    private func order(_ options: String) -> String {
        #"syntax = "proto3"; package shop; import "opt.proto"; message Order { string name = 1\#(options); }"#
    }

    private func row(_ properties: String) -> String {
        #"{"type":"record","name":"V","fields":[{"name":"at","type":{"type":"long",\#(properties)}}]}"#
    }

    private func importVersions(_ texts: [String], _ more: String = "") throws {
        try registry.call("PUT /mode/s", #"{"mode":"IMPORT"}"#)
        for (index, text) in texts.enumerated() { try registry.register("s", text, #""id":\#(101 + index),"# + more) }
        try registry.call("DELETE /mode/s")
        try registry.compact()
    }

    /// Those that a look-up and a registration return.
    private func versions(_ text: String, _ more: String = "", query: String = "") throws -> [Int?] {
        try ["/subjects/s", "/subjects/s/versions"].map { try registry.post($0 + query, text, more).version }
    }

    @Test func theOrderOfAvroPropertiesNeverMatters() throws {
        try registry.register("s", row(#""z":1,"a":2,"m":3"#))
        #expect(try versions(row(#""m":3,"z":1,"a":2"#)) == [1, 1])
        #expect(try versions(row(#""z":2,"a":1,"m":3"#)) == [nil, 2])
        try registry.post("/subjects/s/versions?normalize=true", row(#""z":1,"a":2"#))
        #expect(try versions(row(#""z":1,"a":2"#)) == [3, 3])
    }

    @Test func anImportedVersionIsFoundInAnyKeyOrderHoweverOldItIs() throws {
        try importVersions((1...102).map { #"{"type":"object","title":"t\#($0)"}"# }, json)
        #expect(try versions(#"{"title":"t1","type":"object"}"#, json) == [1, 1])
    }

    @Test func theVersionWithTheSameCanonicalTextIsPreferred() throws {
        try importVersions([#"{"type": "object", "title": "t"}"#, #"{"title": "t", "type": "object"}"#], json)
        #expect(try versions(#"{"type":"object","title":"t"}"#, json) == [1, 1])
    }

    @Test func aDescriptorFindsTheImportedVersionThatLostItsCustomOptions() throws {
        try importVersions([order("")], protobuf)
        #expect(try versions(Self.descriptor, protobuf) == [1, 1])
        #expect(try versions(order(" [(acme.pii) = false]"), protobuf) == [nil, 2])
    }

    @Test func aCustomOptionThatIsAddedHereMakesANewVersion() throws {
        try registry.register("s", order(""), protobuf)
        #expect(try versions(Self.descriptor, protobuf) == [nil, 2])
    }

    @Test(arguments: [
        ("(acme.rules).min = 1, (acme.rules).max = 9", "(acme.rules) = { max: 9, min: 1 }", true),
        ("(acme.pii) = true", "(.acme.pii) = true", true), ("(acme.rules).min = 1", "(acme.rules).max = 1", false),
        ("(acme.each) = { min: 1 }, (acme.each) = { max: 9 }", "(acme.each) = { min: 1, max: 9 }", false),
    ])
    func normalizationIgnoresOnlyTheSpellingOfOptions(written: String, sent: String, isSame: Bool) throws {
        try registry.post("/subjects/s/versions?normalize=true", order(" [\(written)]"), protobuf)
        #expect(try versions(order(" [\(sent)]"), protobuf, query: "?normalize=true") == (isSame ? [1, 1] : [nil, 2]))
    }

    @Test func anImportedSchemaIsFoundThoughConfluentHasNormalizedItsEmptyNamespaceAway() throws {
        func schema(_ namespace: String) -> String {
            let inner = #"{"type":"fixed","name":"F",\#(namespace)"size":1}"#
            return #"{"type":"record","name":"R","namespace":"a","fields":[{"name":"f","type":\#(inner)}]}"#
        }
        let sent = schema(#""namespace":"","#)
        try registry.register("own", schema(""))
        #expect(try registry.post("/subjects/own?normalize=true", sent).code == 40403)
        try registry.call("PUT /mode/:.old:s", #"{"mode":"IMPORT"}"#)
        try registry.register(":.old:s", schema(""), #""id":7,"#)
        #expect(try registry.post("/subjects/:.old:s?normalize=true", sent).id == 7)
        #expect(try registry.post("/subjects/:.old:s", sent).code == 40403)
    }
}

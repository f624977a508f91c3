import Foundation
import RecordFormats
import SwiftProtobuf
import Testing

/// Compares one case of `scripts/generate/schema-oracles` after another, and counts the outcomes.
private struct OracleComparison {
    private(set) var counts: [String: Int] = [:]
    private var (line, type) = (0, SchemaType.avro)

    private mutating func count(_ outcome: String) { counts["\(type.rawValue) \(outcome)", default: 0] += 1 }

    /// Nothing is compared if the references have no result.
    private mutating func compare<Value: Equatable>(_ what: String, _ actual: Value, _ expected: Value?, _ detail: String = "") {
        guard let expected else { return }
        count(actual == expected ? what : "\(what) DIFFERS")
        if actual != expected { Issue.record("line \(line), \(what): \([actual]) instead of \([expected]) \(detail)") }
    }

    mutating func run(_ test: JSONValue) throws {
        let type = try #require(SchemaType(rawValue: test["type"]?.string ?? ""))
        (line, self.type) = (line + 1, type)
        let imports = (test["imports"]?.items ?? []).map { SchemaImport(name: $0["name"]?.string ?? "", text: $0["text"]?.string ?? "") }
        func parse(_ text: String?) throws -> ParsedSchema {
            let result = try ParsedSchema(type: type, text: text ?? "", imports: imports)
            try result.checkDefaults()
            return result
        }
        let schema: ParsedSchema
        do { schema = try parse(test["text"]?.string) } catch { return compare("rejected", false, test["valid"]?.boolean, "\(error)") }
        compare("accepted", true, test["valid"]?.boolean)
        compare("canonical text", schema.canonicalText, test["canonical"]?.string)
        compare("normalized text", try schema.normalizedText(), test["normalized"]?.string)
        if let descriptor = test["descriptor"]?.string {
            let other = try parse(descriptor)
            compare("text of a descriptor", other.canonicalText, test["fromDescriptor"]?.string)
            for source in [schema, other] {
                try compare("descriptor", Self.described(source.text(format: "serialized")), Self.described(descriptor))
            }
        }
        if let old = try (test["old"]?.string).map(parse) {
            let moved = test["moved"]?.items?.compactMap(\.string) ?? []
            let before = Self.oneofs(in: test["old"]?.string ?? "")
            let after = Self.oneofs(in: test["text"]?.string ?? "")
            let checks = [(CompatibilityDirection.backward, "backward", before, after), (.forward, "forward", after, before)]
            for (direction, key, written, read) in checks {
                let left = moved.compactMap { written[$0] }
                // 7.0 always rejects a field that leaves a remaining oneof, and never looks into a oneof whose name is gone.
                var expected = test[key]?.boolean
                let found = try schema.incompatibilities(with: old, direction)
                if expected == false, left.contains(where: read.values.contains) { expected = nil }
                if expected == true, !left.isEmpty, found.contains(where: { $0.code == "ONEOF_FIELD_REMOVED" }) { expected = nil }
                compareVerdict(found, expected, moved: moved)
            }
        }
        for document in test["documents"]?.members ?? [] {
            let problem = failure { try schema.validate(after: ArraySlice(document.name.utf8)) }
            compare("document", problem == nil, document.value.boolean, "\(document.name) \(problem?.description ?? "")")
        }
        guard let hex = test["record"]?.string.map({ Array($0) }) else { return }
        let record = stride(from: 0, to: hex.count, by: 2).compactMap { UInt8(String(hex[$0...$0 + 1]), radix: 16) }
        try schema.validate(after: record[...])
        let reader = try RecordSchema(type: type.rawValue, texts: imports.map(\.text) + [schema.canonicalText])
        for json in [try decode(record, reader), test["json"]?.string].compactMap(\.self) {
            let encoded = try schema.encode(json: ArraySlice(json.utf8))
            compare("record", encoded, record, json)
        }
    }

    private mutating func compareVerdict(_ found: [Incompatibility], _ expected: Bool?, moved: [String]) {
        if expected == nil { return count("\(found.isEmpty ? "compatible" : "incompatible") without a reference verdict") }
        if expected == true, !found.isEmpty, found.allSatisfy({ moved.contains(where: $0.path.hasSuffix) && $0.code.hasPrefix("FIELD_") }) {
            return count("incompatible, where 7.0 overlooks the new type of a field that changes its oneof")
        }
        if expected == true, !found.isEmpty, found.allSatisfy({ $0.code == "ONEOFS_MERGED" }) {
            return count("incompatible, where 7.0 overlooks that two oneofs are merged")
        }
        compare(found.isEmpty ? "compatible" : "incompatible", found.isEmpty, expected, "\(found)")
    }

    /// The oneof of each field that is in one, by the field's name.
    private static func oneofs(in text: String) -> [String: Substring] {
        var found: [String: Substring] = [:]
        for oneof in text.matches(of: #/oneof (\w+) \{(.*?);\}/#) {
            for field in oneof.output.2.matches(of: #/my_f\d+/#) { found[String(field.output)] = oneof.output.1 }
        }
        return found
    }

    private static func described(_ base64: String) throws -> String {
        var file = try Google_Protobuf_FileDescriptorProto(serializedBytes: [UInt8](#require(Data(base64Encoded: base64))))
        if file.syntax == "proto2" { file.clearSyntax() }
        return file.textFormatString()
    }
}

@Suite struct OracleTests {
    @Test func textsVerdictsDescriptorsAndRecordsMatchTheReferenceLibraries() throws {
        let recorded = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "oracle-cases.jsonl")
        let given = ProcessInfo.processInfo.environment["MARTLET_SCHEMA_CASES"].map { URL(filePath: $0) }
        var comparison = OracleComparison()
        for (index, line) in try [UInt8](Data(contentsOf: given ?? recorded)).split(separator: 0x0A).enumerated() {
            do { try comparison.run(JSONValue(parsing: line)) } catch { Issue.record("line \(index + 1): \(error)") }
        }
        guard given == nil else { return print(comparison.counts.map { "\($0): \($1)" }.sorted().joined(separator: "\n")) }
        let needed = ["AVRO compatible", "PROTOBUF compatible", "JSON compatible without a reference verdict", "PROTOBUF descriptor"]
        for outcome in needed + SchemaType.allCases.map({ "\($0.rawValue) incompatible" }) {
            #expect(comparison.counts[outcome, default: 0] >= 10, "\(outcome)")
        }
    }
}

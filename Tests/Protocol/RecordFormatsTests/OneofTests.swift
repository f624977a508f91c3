import RecordFormats
import Testing

@Suite struct OneofTests {
    /// Where a field is.
    private enum Place: String, CaseIterable {
        case absent, plain, first, second

        var isOneof: Bool { self == .first || self == .second }
    }

    private func schema(_ body: String) throws -> ParsedSchema { try parsed(.protobuf, "syntax='proto3'; message M { \(body) }") }

    private func schema(_ places: [Place]) throws -> ParsedSchema {
        let groups = [Place.plain, .first, .second].filter(places.contains).map { place -> String in
            let fields = places.indices.filter { places[$0] == place }.map { "bool f\($0)=\($0 + 1);" }.joined()
            return place.isOneof ? "oneof \(place.rawValue) { \(fields) }" : fields
        }
        return try schema(groups.joined(separator: " "))
    }

    /// Judges each pair of fields by what happens to a record.
    private func losesValues(reader: [Place], writer: [Place]) -> Bool {
        let pairs = writer.indices.flatMap { one in writer.indices.map { (one, $0) } }
        return pairs.contains { one, other in
            guard writer[one] != .absent, writer[other] != .absent else { return false }
            let wereExclusive = writer[one].isOneof && writer[one] == writer[other]
            if wereExclusive { return reader[one] == .absent && (reader[other] != .absent || reader.contains(writer[one])) }
            return one != other && reader[one].isOneof && reader[one] == reader[other]
        }
    }

    @Test func everyArrangementOfThreeFieldsIsJudgedByWhichOfThemExcludeEachOther() throws {
        let all = Place.allCases
        let arrangements: [[Place]] = all.flatMap { one in all.flatMap { two in all.map { [one, two, $0] } } }
        let schemas = try arrangements.map { (places: $0, schema: try schema($0)) }
        for old in schemas {
            for new in schemas {
                let found = try new.schema.incompatibilities(with: old.schema, .backward)
                #expect(found.isEmpty != losesValues(reader: new.places, writer: old.places), "\(old.places) to \(new.places): \(found)")
            }
        }
    }

    @Test(arguments: [
        ("oneof b { bool x=1; bool y=2; }", [String](), [String]()),
        ("oneof b { bool x=1; }", ["ONEOF_FIELD_REMOVED"], []),
        ("oneof b { bool x=1; bool y=2; bool z=3; }", [], ["ONEOF_FIELD_REMOVED"]),
        ("oneof a { bool x=1; } bool y=2;", [], ["FIELD_MOVED_TO_EXISTING_ONEOF"]),
        ("oneof a { bool x=1; } oneof b { bool y=2; }", [], ["ONEOFS_MERGED"]),
    ])
    func aOneofMayBeRenamedOrSplitButMayNotLoseAField(new: String, backward: [String], forward: [String]) throws {
        let old = try schema("oneof a { bool x=1; bool y=2; }")
        #expect(try schema(new).incompatibilities(with: old, .backward).map(\.code) == backward)
        #expect(try schema(new).incompatibilities(with: old, .forward).map(\.code) == forward)
    }
}

package import KafkaClient
package import RecordFormats

/// Applies a ``RecordFilter`` to the records that `martlet consume` reads. Unlike a page of the console, it has no limit on its work.
package struct RecordSelector {
    /// After this many unknown ids, no further id is looked up. Binary data can look like any number of ids, and each costs a request.
    private static let unknownMax = 1000

    package let filter: RecordFilter
    package var registry: (any SchemaSource)?
    package private(set) var hasMatched = false
    /// How many records were skipped because they could not be decoded, and which was the first and why.
    package private(set) var undecoded = 0
    package private(set) var firstUndecoded: String?
    private let keyFormat: FieldFormat
    private let valueFormat: FieldFormat
    private let skipsUndecoded: Bool
    private var schemas: [SchemaKey: Result<RecordSchema, FormatError>] = [:]
    private var unknownCount = 0

    /// - Parameter skipsUndecoded: false for a group, which must not commit records that might have matched.
    package init(_ filter: RecordFilter, keyFormat: FieldFormat, valueFormat: FieldFormat, skipsUndecoded: Bool) {
        self.filter = filter
        self.keyFormat = keyFormat
        self.valueFormat = valueFormat
        self.skipsUndecoded = skipsUndecoded
    }

    /// The index of the first record that matches; nil if none does.
    ///
    /// - Throws: if the registry fails, or at a record that cannot be decoded and may not be skipped.
    package mutating func firstMatch(in records: ArraySlice<ConsumerRecord>) async throws -> Int? {
        var index = records.startIndex
        while index < records.endIndex {
            let record = records[index]
            var missing: SchemaKey?
            let verdict = try verdict(on: record, missing: &missing)
            if let missing {
                try await load(missing, for: record)
                continue
            }
            switch verdict {
            case .match:
                hasMatched = true
                return index
            case .mismatch: break
            case .undecoded(let error):
                let problem = "offset \(record.offset) of \(record.partition): \(error)"
                guard skipsUndecoded else { throw FormatError("the group stops, because the filter cannot decode \(problem)") }
                undecoded += 1
                firstUndecoded = firstUndecoded ?? problem
            }
            index += 1
        }
        return nil
    }

    package mutating func matches(in records: [ConsumerRecord]) async throws -> [ConsumerRecord] {
        var found: [ConsumerRecord] = []
        var rest = records[...]
        while let index = try await firstMatch(in: rest) {
            found.append(records[index])
            rest = records[(index + 1)...]
        }
        return found
    }

    /// - Parameter missing: set to a schema that must be loaded first. The verdict is then void.
    private func verdict(on record: ConsumerRecord, missing: inout SchemaKey?) throws -> RecordFilter.Verdict {
        try BufferedFields.with(key: record.key, value: record.value, headers: record.headers) { fields in
            try filter.verdict(on: fields) { isKey in
                guard let field = try fields.encodedField(isKey: isKey, as: isKey ? keyFormat : valueFormat) else { return nil }
                var schema: Result<RecordSchema, FormatError>?
                if let key = field.schemaKey(in: record.partition.topic) {
                    schema = knownSchema(key)
                    if schema == nil {
                        missing = key
                        return nil
                    }
                }
                var work = 0
                return field.decoded(with: schema, work: &work)
            }
        }
    }

    /// Nil if the registry must be asked.
    private func knownSchema(_ key: SchemaKey) -> Result<RecordSchema, FormatError>? {
        if let known = schemas[key] { return known }
        if registry == nil { return .failure(FormatError("it seems to have schema \(key.id): pass --schema-registry")) }
        guard unknownCount >= Self.unknownMax else { return nil }
        return .failure(FormatError("schema \(key.id) was not looked up, because \(Self.unknownMax) other ids were unknown"))
    }

    private mutating func load(_ key: SchemaKey, for record: ConsumerRecord) async throws {
        let found = await registry?.schema(key)
        if case .failure(let error)? = found {
            if error.isOfRegistry { throw FormatError("the filter cannot decode offset \(record.offset) of \(record.partition): \(error)") }
            unknownCount += 1
        }
        schemas[key] = found
    }
}

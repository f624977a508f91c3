import KafkaRecords
package import RecordFormats

/// Decodes keys and values for one page of records, within limits on the schemas that it looks up and on the work that it does.
///
/// Records are scanned synchronously. A scan therefore only notes the schemas that it lacks, and is repeated after `loadMissing`.
package struct PageDecoder: Sendable {
    private static let schemasMax = 100
    /// After this time in the registry, no further schema is looked up.
    private static let lookupTimeMax: Duration = .seconds(4)
    /// In bytes of output. Searching and displaying each have this much.
    private static let workMax = 128 << 20

    package var keyFormat = FieldFormat.auto
    package var valueFormat = FieldFormat.auto
    private let topic: String
    private let registry: (any SchemaSource)?
    private var schemas: [SchemaKey: Result<RecordSchema, FormatError>] = [:]
    private var missing: [SchemaKey] = []
    private var lookupTime = Duration.zero
    private(set) var work = 0

    package init(topic: String, registry: (any SchemaSource)?) {
        self.topic = topic
        self.registry = registry
    }

    /// Nil if there is nothing to decode.
    func field(of record: RecordView, isKey: Bool) throws -> EncodedField? {
        try record.encodedField(isKey: isKey, as: isKey ? keyFormat : valueFormat)
    }

    mutating func decode(_ field: EncodedField) -> Result<DecodedField, FormatError> {
        guard work < Self.workMax else { return .failure(FormatError("one page decodes at most \(Self.workMax >> 20) MiB")) }
        let found = field.schemaKey(in: topic).map { schema($0) }
        return field.decoded(with: found, work: &work)
    }

    private mutating func schema(_ key: SchemaKey) -> Result<RecordSchema, FormatError> {
        if let known = schemas[key] { return known }
        guard registry != nil else {
            return .failure(FormatError("it seems to have schema \(key.id), but console.schema-registry.url is not set"))
        }
        if schemas.count + missing.count < Self.schemasMax, !missing.contains(key) { missing.append(key) }
        return .failure(FormatError("schema \(key.id) was not looked up: one page uses at most \(Self.schemasMax) schemas"))
    }

    /// - Parameter earlierWork: the value of `work` before the scan, which is not counted if it must be repeated.
    /// - Returns: whether any schema was missing.
    mutating func loadMissing(earlierWork: Int) async -> Bool {
        guard let registry, !missing.isEmpty else { return false }
        for key in missing {
            let began = ContinuousClock.now
            if lookupTime < Self.lookupTimeMax, !Task.isCancelled {
                schemas[key] = await registry.schema(key)
            } else {
                schemas[key] = .failure(FormatError("schema \(key.id) was not looked up: the schema registry is slow", isOfRegistry: true))
            }
            lookupTime += .now - began
        }
        missing = []
        work = earlierWork
        return true
    }

    /// Decodes the records that the page shows.
    mutating func decode(_ records: inout [BrowsedRecord], bytesMax: Int) async {
        // Values first: binary keys may look like many different schema ids.
        for field in records.map({ $0.value?.pending }) + records.map({ $0.key?.pending }) {
            if let key = field?.schemaKey(in: topic) { _ = schema(key) }
        }
        _ = await loadMissing(earlierWork: 0)
        work = 0
        for index in records.indices {
            decode(&records[index].key, bytesMax: bytesMax)
            decode(&records[index].value, bytesMax: bytesMax)
        }
    }

    private mutating func decode(_ bytes: inout BrowsedRecord.Bytes?, bytesMax: Int) {
        guard let field = bytes?.pending else { return }
        bytes?.pending = nil
        switch decode(field) {
        case .success(let decoded): bytes?.decoded = BrowsedRecord.Decoded(decoded, bytesMax: bytesMax)
        case .failure(let error): bytes?.problem = error.description
        }
    }
}

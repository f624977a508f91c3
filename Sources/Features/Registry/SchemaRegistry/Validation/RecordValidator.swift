package import ClusterMetadata
import HashTreeCollections
package import KafkaRecords
import NIOCore
import RecordFormats

/// Checks that the records of a produced batch have registered schemas.
package struct RecordValidator {
    package enum Verdict {
        case valid
        /// - Parameter mayBeOutdated: a newer image might accept the records.
        case invalid([RecordFault], mayBeOutdated: Bool)
    }

    private struct Unregistered: Error, CustomStringConvertible {
        var description: String
    }

    /// Further invalid records of a batch are not reported.
    private static let faultsMax = 100
    /// A batch's budget grows with its size as it was sent, so compression does not raise it.
    private static let batchSteps = 20_000_000
    private static let stepsPerByte = 32

    private let rules: SchemaValidation
    private let topic: String
    private let image: RegistryImage
    private let parser: ParsedSchemas
    /// The id that the previous key and value had, if the id alone decides. Most batches have only one.
    private var accepted: (key: FramedSchemaID?, value: FramedSchemaID?)
    /// Spares a batch with alternating ids the search through a subject's versions.
    private var found: [Subject: [FramedSchemaID: StoredSchema]] = [:]
    /// Nil if only ids are checked.
    private var budget: BatchBudget?

    package init(_ rules: SchemaValidation, topic: String, image: RegistryImage, parser: ParsedSchemas) {
        self.rules = rules
        self.topic = topic
        self.image = image
        self.parser = parser
    }

    /// - Parameter limit: the maximum decompressed size.
    package mutating func validate(_ batch: RecordBatch, limit: Int) throws(RecordsError) -> Verdict {
        var faults: [RecordFault] = []
        var mayBeOutdated = false
        var index = Int32(0)
        let keys = rules.key
        let values = rules.value
        if rules.parsesSchemas { budget = BatchBudget(steps: Self.batchSteps + Self.stepsPerByte * batch.bytes.readableBytes) }
        try batch.forEachRecord(limit: limit) { record in
            var isKey = true
            do {
                if let keys, let key = record.key { try check(key, of: record, isKey: true, keys) }
                isKey = false
                if let values, let value = record.value { try check(value, of: record, isKey: false, values) }
            } catch {
                mayBeOutdated = mayBeOutdated || error is Unregistered
                faults.append(RecordFault(index: index, message: "The \(isKey ? "key" : "value") of record \(index) is invalid: \(error)"))
            }
            if budget?.isExceeded == true {
                if faults.last?.index == index { faults.removeLast() }
                let advice = "lower the producer's batch.size, or simplify the schema"
                faults.append(RecordFault(index: index, message: "Validating the batch is too much work at record \(index): \(advice)"))
                return false
            }
            index += 1
            return faults.count < Self.faultsMax
        }
        return faults.isEmpty ? .valid : .invalid(faults, mayBeOutdated: mayBeOutdated)
    }

    @inline(__always)
    private mutating func check(_ data: UnsafeRawBufferPointer, of record: RecordView, isKey: Bool, _ strategy: SchemaValidation.Strategy)
        throws
    {
        let header = record.headerCount > 0 ? try Self.header(of: record, isKey: isKey) : nil
        let framed = header ?? data
        guard let id = FramedSchemaID(framed) else {
            throw FormatError("it has no schema id. Topic \(topic) needs a serializer that uses the schema registry")
        }
        guard id != (isKey ? accepted.key : accepted.value) else { return }
        try check(id, framing: framed.dropFirst(id.size), payload: header == nil ? nil : data, isKey: isKey, strategy)
    }

    private static func header(of record: RecordView, isKey: Bool) throws -> UnsafeRawBufferPointer? {
        var found: UnsafeRawBufferPointer?
        let wanted = EncodedField.schemaHeader(isKey: isKey).utf8
        try record.forEachHeader { name, value in if name.count == wanted.count, name.elementsEqual(wanted) { found = value } }
        return found
    }

    private mutating func check(
        _ id: FramedSchemaID, framing: Slice<UnsafeRawBufferPointer>, payload: UnsafeRawBufferPointer?, isKey: Bool,
        _ strategy: SchemaValidation.Strategy
    ) throws {
        let name: String
        switch strategy {
        case .topicName: name = SchemaKey.subject(of: topic, isKey: isKey)
        case .recordName: name = try recordName(of: id, framing)
        case .topicRecordName: name = "\(topic)-\(try recordName(of: id, framing))"
        }
        let subject = try image.target(of: Subject(name, in: Subject.defaultContext))
        guard let schema = schema(id, of: subject) else {
            throw Unregistered(description: "schema \(id) is not registered under subject '\(subject)' in the built-in registry")
        }
        if rules.checksPayloads {
            let parsed = try parser.parsed(schema, in: image, within: budget)
            try parsed.validate(after: ArraySlice(framing), payload: payload.map { ArraySlice($0) }, within: budget)
        } else if strategy == .topicName || schema.content.type != .protobuf {
            if isKey { accepted.key = id } else { accepted.value = id }
        }
    }

    /// A subject's first id is searched from its latest version. A second id indexes all versions.
    private mutating func schema(_ id: FramedSchemaID, of subject: Subject) -> StoredSchema? {
        if let known = found[subject]?[id] { return known }
        let isFirst = found[subject] == nil
        guard found[subject]?.count ?? 0 <= 1 else { return nil }
        var index: [FramedSchemaID: StoredSchema] = [:]
        for version in (image.subjects[subject] ?? []).reversed() where !version.isDeleted {
            let schema = version.schema
            let number = FramedSchemaID.number(schema.id)
            let guid = FramedSchemaID.guid(schema.guid)
            let other = FramedSchemaID.guid(schema.contentGUID)
            if !isFirst {
                index[number] = schema
                index[guid] = schema
                index[other] = schema
            } else if id == number || id == guid || id == other {
                index[id] = schema
                break
            }
        }
        found[subject] = index
        return index[id]
    }

    private func recordName(of id: FramedSchemaID, _ framing: Slice<UnsafeRawBufferPointer>) throws -> String {
        let places: [ContextID] =
            switch id {
            case .number(let number): [ContextID(context: Subject.defaultContext, id: number)]
            case .guid(let guid): image.ids[guid] ?? []
            }
        guard let schema = places.compactMap({ image.schemas[$0]?.schema }).first else {
            throw Unregistered(description: "schema \(id) is not registered")
        }
        guard let name = try parser.parsed(schema, in: image, within: budget).recordName(after: ArraySlice(framing), within: budget) else {
            throw FormatError("schema \(id) has no record name, which the topic's subject name strategy needs")
        }
        return name
    }
}

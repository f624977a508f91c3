import Environment
import KafkaRecords
import NIOCore
import RecordFormats

/// Converts the records of a partition to rows, in the formats `envelope` and `columns`.
struct PublishedRows: Sendable {
    /// The prefix keeps the names apart from SQL's keywords, and from most schemas' fields.
    private static let envelope = [
        PublishedColumn("kafka_partition", .long), PublishedColumn("kafka_offset", .long), PublishedColumn("kafka_timestamp", .long),
        PublishedColumn("kafka_key", .bytes), PublishedColumn("kafka_value", .bytes), PublishedColumn("kafka_headers", .string),
        // SeaweedMQ's Parquet files turn null into empty bytes.
        PublishedColumn("kafka_has_key", .boolean), PublishedColumn("kafka_has_value", .boolean),
    ]
    /// The envelope's columns, and those that SeaweedMQ adds.
    static let reservedNames = Set(envelope.map(\.name) + ["_ts", "_ts_ns", "_key", "_value", "_offset", "_source"])
    private static let schemaHeader = ByteBuffer(string: EncodedField.schemaHeader(isKey: false))

    let partition: Int32
    /// nil in the format `envelope`.
    var typed: (any ValueColumns)?

    var columns: [PublishedColumn] { Self.envelope + (typed?.columns ?? []) }

    /// - Returns: the fields, and the reason if the value cannot be decoded. The row then has only the envelope.
    func row(of record: Record) -> (fields: [PublishedField], failure: UndecodableValue?) {
        let values: [PublishedField.Value?] = [
            .long(Int64(partition)), .long(record.offset), .long(record.timestamp), record.key.map { .bytes($0) },
            record.value.map { .bytes($0) }, record.headers.isEmpty ? nil : .string(Self.json(record.headers)),
            .boolean(record.key != nil), .boolean(record.value != nil),
        ]
        let fields = zip(Self.envelope, values).compactMap { column, value in value.map { PublishedField(column.name, $0) } }
        guard let typed, let value = record.value else { return (fields, nil) }
        switch typed.fields(of: value, header: record.headers.last { $0.name == Self.schemaHeader }?.value) {
        case .success(let decoded): return (fields + decoded, nil)
        case .failure(let failure): return (fields, failure)
        }
    }

    /// A list, because names may repeat.
    private static func json(_ headers: [RecordHeader]) -> String {
        let items = headers.map { header -> JSONValue in
            .object([JSONValue.Member(name: "name", value: .string(String(buffer: header.name))), member(for: header.value)])
        }
        return JSONValue.array(items).compactText
    }

    private static func member(for value: ByteBuffer?) -> JSONValue.Member {
        guard let bytes = value?.readableBytesView else { return JSONValue.Member(name: "value", value: .literal("null")) }
        if let text = String(validating: bytes, as: UTF8.self) { return JSONValue.Member(name: "value", value: .string(text)) }
        return JSONValue.Member(name: "hex", value: .string(ValueText.hex(ArraySlice(bytes))))
    }
}

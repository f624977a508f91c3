import Environment
import NIOCore
import RecordFormats

/// Converts a topic's rows to what Kafka's consumers get.
struct ImportRows {
    /// Gets the schemas of one topic's subjects.
    typealias Lookup = (@escaping ImportDone<GatewaySchemas>) -> Void

    /// The tag of a row's first field.
    private static let firstByte: UInt8 = 0x0A

    /// Nil until it has been read.
    var layout: ImportLayout?
    /// Whether Protobuf values get Confluent's message indexes.
    var hasIndexes = false
    /// Nil if all rows become JSON.
    private let lookup: Lookup?
    private var schemas: GatewaySchemas?
    /// Repartitioning a topic removes its record type, so its rows must be recognized without one.
    private let wasRepartitioned: Bool

    init(_ lookup: Lookup?, wasRepartitioned: Bool) {
        self.lookup = lookup
        self.wasRepartitioned = wasRepartitioned
    }

    private static func isRow(_ value: ByteBuffer) -> Bool {
        value.readableBytesView.first == firstByte && GatewaySchemas.isRow([UInt8](buffer: value))
    }

    /// Adds the current schemas if a piece has rows, so that other records do not depend on the registry.
    func load(for piece: ImportPiece, done: @escaping ImportDone<ImportRows>) {
        guard let lookup, piece.entries.contains(where: { $0.value.map(Self.isRow) == true }) else { return done(.success(self)) }
        lookup { result in
            done(
                result.map { schemas in
                    var rows = self
                    rows.schemas = schemas
                    return rows
                })
        }
    }

    /// - Throws: a failure of kind `unsupported` if a row lacks its schema or has an unknown type. It must not be imported in another
    ///   form, because an imported record stays.
    func convert(key: ByteBuffer?, value: ByteBuffer?) throws(SourceFailure) -> (key: ByteBuffer?, value: ByteBuffer?) {
        guard let layout, let value, !layout.columns.isEmpty || (schemas != nil || wasRepartitioned) && Self.isRow(value) else {
            return (key, value)
        }
        let bytes = [UInt8](buffer: value)
        // The gateway does not set the record type again after a repartitioning.
        let needsSchema = layout.isTypedByGateway || layout.columns.isEmpty
        do throws(FormatError) {
            let keyBytes = key.map { [UInt8](buffer: $0) }
            if let restored = try schemas?.restore(key: keyBytes, value: bytes, needsSchema: needsSchema, hasIndexes: hasIndexes) {
                return (restored.key.map { ByteBuffer(bytes: $0) }, restored.value.map { ByteBuffer(bytes: $0) })
            }
        } catch {
            throw SourceFailure(.unsupported, "a row cannot be encoded: \(error)")
        }
        guard let json = SeaweedRow.json(of: bytes[...], columns: layout.columns, bytesMax: ImportPiece.entryBytesMax) else {
            guard SeaweedRow.hasColumn(bytes[...], among: layout.columns) else { return (key, value) }
            throw SourceFailure(.unsupported, "a row has an unknown type, or is too large as JSON")
        }
        if lookup != nil, layout.isTypedByGateway, !Self.isRow(value) {
            throw SourceFailure(.unsupported, "a row has an unknown type for a topic with schemas")
        }
        return (key, ByteBuffer(string: json))
    }
}

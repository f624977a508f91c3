import NIOCore

/// The log entry with a transaction's first batch in a partition. Since `FeatureLevel.namedMarkers`.
///
/// The number lets a marker be matched with the records that it ends. It shares the batch's entry, so that no replica has only one of them.
struct OpeningBatchCommand {
    /// The ``TransactionEnd/serial`` of the transaction's future marker.
    var number: UInt64
    var batch: ByteBuffer
}

extension OpeningBatchCommand: PartitionCommand {
    private static let kind: UInt8 = 15

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind, frame.hasPayload else { return nil }
        self.init(number: UInt64(bitPattern: frame.value), batch: frame.payload)
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind, value: Int64(bitPattern: number), payload: batch) }
}

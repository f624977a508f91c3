import NIOCore

/// How far a partition is published, and to which destination. Since `FeatureLevel.publishingPositions`.
package struct PublishingPosition: Hashable, Sendable {
    /// `NAMESPACE/NAME`
    package var destination: String
    /// See `PublishingEvent.opened`. nil until a stream has found the destination.
    package var generation: Int64?
    /// The records below it are stored in the destination, or were skipped.
    package var offset: Int64
    /// The number of offsets that were deleted before they were known to be stored. A reset clears it.
    package var skipped: Int64 = 0
    /// The id of the last `PublishingReset` that was applied; 0 if there was none.
    package var resetID: Int64
    /// Identifies the columns that the last stream was opened with; 0 for raw values.
    package var layout: Int64 = 0

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(generation ?? .min, offset, skipped, resetID, layout)
        buffer.writeInteger(UInt16(destination.utf8.count))
        buffer.writeString(destination)
    }
}

extension PublishingPosition {
    init?(reading bytes: inout ByteBuffer) {
        guard let (generation, offset, skipped, resetID, layout) = bytes.readMultipleIntegers(as: (Int64, Int64, Int64, Int64, Int64).self),
            let length = bytes.readInteger(as: UInt16.self), let destination = bytes.readString(length: Int(length))
        else { return nil }
        self.init(
            destination: destination, generation: generation == .min ? nil : generation, offset: offset, skipped: skipped, resetID: resetID,
            layout: layout)
    }
}

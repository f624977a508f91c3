import NIOCore

extension MQPublishResponse {
    /// The tags of `ack_ts_ns`, which Martlet does not use, and of `assigned_offset`.
    private static let timeTag: UInt8 = 1 << 3
    private static let offsetTag: UInt8 = 5 << 3

    /// Decodes the acknowledgement of a record. Nil for any other message, such as an error.
    ///
    /// Hand-written because the broker sends one for every record, and SwiftProtobuf is compiled without optimisation.
    init?(acknowledgement: ByteBuffer) {
        self.init()
        var rest = acknowledgement
        while let tag = rest.readInteger(as: UInt8.self) {
            guard tag == Self.timeTag || tag == Self.offsetTag, let value = Self.readVarint(from: &rest) else { return nil }
            if tag == Self.offsetTag { assignedOffset = Int64(bitPattern: value) }
        }
    }

    private static func readVarint(from buffer: inout ByteBuffer) -> UInt64? {
        var value: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            guard let byte = buffer.readInteger(as: UInt8.self) else { return nil }
            value |= UInt64(byte & 127) << shift
            if byte < 128 { return value }
        }
        return nil
    }
}

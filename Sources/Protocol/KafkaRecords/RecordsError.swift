/// An error in record data.
///
/// The gateway builds its response only from ``errorCode``, ``message`` and ``faults``, so the mapping to Kafka's errors is all here.
public enum RecordsError: Error, Hashable, Sendable {
    /// The data is shorter than it declares: it is truncated, or more must be read. `needed` is the minimum total size.
    case incomplete(needed: Int)
    /// The data is corrupt: a checksum does not match, or a length is impossible.
    case corrupt(String)
    /// The data arrived intact, but its content is not allowed.
    case invalid(String)
    /// This version of the request does not allow the message format or the number of batches, whether or not the data is valid.
    case misplaced(String)
    /// Individual records violate a rule of the topic. The array is never empty.
    case rejected([RecordFault])
    /// Individual records have a timestamp too far from the current time. The array is never empty.
    case timestampsOutOfRange([RecordFault])
    /// A batch is larger than the topic accepts, or decompresses to more than the limit.
    case tooLarge(size: Int, limit: Int)
    /// The codec is unknown, or is not allowed in this version of the request.
    case unsupportedCompression(String)
    /// The message format cannot represent the data.
    case unsupportedFormat(String)
}

/// A rejected record of a batch (KIP-467).
public struct RecordFault: Hashable, Sendable {
    /// The record's position in the batch, from 0.
    public var index: Int32
    public var message: String

    public init(index: Int32, message: String) {
        self.index = index
        self.message = message
    }
}

extension RecordsError {
    /// Kafka's error code for a produce request with this fault.
    public var errorCode: Int16 {
        switch self {
        case .corrupt: 2  // CORRUPT_MESSAGE
        case .incomplete, .invalid, .misplaced, .rejected: 87  // INVALID_RECORD
        case .timestampsOutOfRange: 32  // INVALID_TIMESTAMP
        case .tooLarge: 10  // MESSAGE_TOO_LARGE
        case .unsupportedCompression: 76  // UNSUPPORTED_COMPRESSION_TYPE
        case .unsupportedFormat: 43  // UNSUPPORTED_FOR_MESSAGE_FORMAT
        }
    }

    /// Whether the request was well formed, and only the records' content is invalid. Kafka finds such errors after it has looked up the
    /// log, so its response includes the log start offset.
    public var isOfRecords: Bool {
        switch self {
        case .invalid, .rejected, .timestampsOutOfRange: true
        case .incomplete, .corrupt, .misplaced, .tooLarge, .unsupportedCompression, .unsupportedFormat: false
        }
    }

    /// The individually rejected records (Produce v8, `RecordErrors`); empty if the error concerns the whole batch.
    public var faults: [RecordFault] {
        switch self {
        case .rejected(let faults), .timestampsOutOfRange(let faults): faults
        case .incomplete, .corrupt, .invalid, .misplaced, .tooLarge, .unsupportedCompression, .unsupportedFormat: []
        }
    }

    /// The human-readable message (Produce v8, `ErrorMessage`).
    public var message: String {
        switch self {
        case .incomplete(let needed): "The record data is truncated: at least \(needed) bytes are needed"
        case .corrupt(let why), .invalid(let why), .misplaced(let why), .unsupportedCompression(let why), .unsupportedFormat(let why): why
        case .rejected(let faults): "\(faults.count) record(s) have been rejected: \(faults.first?.message ?? "")"
        case .timestampsOutOfRange: "One or more records have been rejected due to invalid timestamp"
        case .tooLarge(let size, let limit): "The record batch has \(size) bytes, but \(limit) is the maximum"
        }
    }
}

extension RecordsError: CustomStringConvertible {
    public var description: String { message }
}

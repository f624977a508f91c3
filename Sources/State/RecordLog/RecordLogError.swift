package import Environment

/// An error of a partition's log.
package enum RecordLogError: Error, Sendable {
    /// A disk operation failed. The log is unchanged. A retry is useful only if ``isShortage``.
    case disk(DiskError)
    /// The offset is outside the log (wire: OFFSET_OUT_OF_RANGE).
    case offsetOutOfRange(Int64, start: Int64, end: Int64)
    /// A segment file does not hold a valid record batch where one was stored.
    ///
    /// `position` is the byte position in the file. `offset` is the lowest offset that a batch could have there.
    case corrupt(file: String, position: Int64, offset: Int64, reason: String)
    /// A segment file is shorter than its checkpointed size. `offset` is the segment's base offset.
    case segmentShort(file: String, size: Int64, durable: Int64, offset: Int64)
    /// A segment file that the manifest lists is missing. `offset` is the segment's base offset.
    case segmentMissing(file: String, offset: Int64)
    /// The manifest cannot be decoded.
    case manifestCorrupt(file: String, reason: String)
    /// The manifest is intact, but a newer release wrote it.
    case manifestUnsupported(file: String, reason: String)
    /// The manifest is missing or outdated, and the journal no longer has the entries needed to rebuild the log.
    case notReplayable(directory: String, needs: UInt64, journalBegins: UInt64)
    /// A search did not run, because nobody waited for its result any more.
    case abandoned

    /// See ``DiskError/isShortage``.
    package var isShortage: Bool {
        if case .disk(let error) = self { error.isShortage } else { false }
    }

    /// The disk is full. The call can be retried once space has been freed.
    package var isDiskFull: Bool {
        if case .disk(let error) = self { error.kind == .noSpace } else { false }
    }
}

extension RecordLogError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .disk(let error): "\(error)"
        case .offsetOutOfRange(let offset, let start, let end): "offset \(offset) is not between \(start) and \(end)"
        case .corrupt(let file, let position, let offset, let reason):
            "\(file) is damaged at byte \(position) (offset \(offset)): \(reason)"
        case .segmentShort(let file, let size, let durable, let offset):
            "\(file) (from offset \(offset)) has \(size) bytes instead of \(durable)"
        case .segmentMissing(let file, let offset): "\(file) (from offset \(offset)) is missing"
        case .manifestCorrupt(let file, let reason): "\(file) is damaged: \(reason)"
        case .manifestUnsupported(let file, let reason): "\(file) cannot be read: \(reason)"
        case .notReplayable(let directory, let needs, let journalBegins):
            "the log in \(directory) needs entries from index \(needs), but the journal starts at \(journalBegins)"
        case .abandoned: "the search was abandoned"
        }
    }
}

/// Runs disk operations, and wraps their errors in ``RecordLogError/disk(_:)``.
@inline(__always)
package func onDisk<Value>(_ body: () throws(DiskError) -> Value) throws(RecordLogError) -> Value {
    do { return try body() } catch { throw .disk(error) }
}

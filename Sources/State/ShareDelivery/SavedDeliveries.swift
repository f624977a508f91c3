import KafkaProtocol
package import NIOCore

/// What a recovery point keeps of a ``DeliveryState`` besides its start offset: the changes that lead from that offset to the state.
///
/// The bytes are those of a ``DeliveryCommand`` without a group.
package enum SavedDeliveries {
    /// The most ranges of one state, which is about a megabyte. The records after the last one are delivered again.
    package static let rangesMax = 100_000

    /// The ranges that the whole state needs.
    package static func rangeCount(of state: DeliveryState) -> Int {
        state.unfinished.runCount + state.failed.runCount + state.backlogs.spanCount
    }

    /// Unfinished records go before failed ones, which can still be redriven by force.
    /// - Returns: no bytes if the start offset says everything.
    package static func encode(_ state: DeliveryState, rangesMax: Int) -> ByteBuffer {
        var limit = min(rangesMax, Self.rangesMax)
        var starts = state.unfinished.runs.prefix(limit + 1).map(\.range.lowerBound)
        for backlog in state.backlogs.byKey.values { starts += backlog.spans.runs.map(\.range.lowerBound) }
        let end = starts.sorted().dropFirst(limit).first ?? state.end
        var backlogs = state.backlogs
        backlogs.remove(max(0, end)..<Int64.max)
        limit -= backlogs.spanCount
        let unfinished = state.unfinished.runs(in: 0..<max(0, end)).map { RecordChange(offsets: $0.range, status: $0.value) }
        let failed = state.failed.runs(in: 0..<max(0, end)).suffix(limit - unfinished.count)
        var changes = failed.map { RecordChange(offsets: $0.range, status: RecordStatus(phase: .failed)) }
        if state.startOffset < end {
            changes = [RecordChange(offsets: state.startOffset..<end, status: RecordStatus(phase: .finished))] + unfinished + changes
        }
        let action: DeliveryCommand.Action = backlogs.isEmpty ? .change(changes) : .restore(changes, backlogs)
        return changes.isEmpty ? ByteBuffer() : DeliveryCommand(group: Name(""), epoch: 0, action: action).encoded
    }

    /// The action that restores the state after a reset to its start offset.
    ///
    /// A record that waited for its dead letter is delivered once more. The group's settings and its dead-letter topic may not be restored,
    /// and the record would then be dropped.
    /// - Parameter log: the offsets that the partition has.
    /// - Returns: nil if the bytes are invalid.
    package static func action(restoring bytes: ByteBuffer, in log: Range<Int64>) -> DeliveryCommand.Action? {
        switch DeliveryCommand(decoding: bytes)?.action {
        case .change(let saved) where saved.count <= rangesMax + 1: return .change(changes(restoring: saved, in: log))
        case .restore(let saved, var backlogs) where saved.count + backlogs.spanCount <= rangesMax + 1:
            backlogs.remove(0..<log.lowerBound)
            backlogs.remove(log.upperBound..<Int64.max)
            return .restore(changes(restoring: saved, in: log), backlogs)
        default: return nil
        }
    }

    private static func changes(restoring saved: [RecordChange], in log: Range<Int64>) -> [RecordChange] {
        saved.compactMap { change -> RecordChange? in
            var kept = RecordChange(offsets: change.offsets.clamped(to: log), status: change.status)
            if kept.status.isArchiving { kept.status.phase = .abandoned }
            return kept.offsets.isEmpty ? nil : kept
        }
    }
}

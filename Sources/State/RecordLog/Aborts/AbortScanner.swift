package import KafkaRecords

/// Finds aborted transactions in successive batches.
package struct AbortScanner: Sendable {
    /// For each producer whose transaction has no marker yet, the offset of its first batch.
    private var open: [Int64: Int64] = [:]
    /// In the order of their markers.
    private(set) var spans: [AbortedSpan] = []

    var hasOpenTransactions: Bool { !open.isEmpty }

    /// The aborted transactions that have both records and their marker in `batches`.
    package static func spans(in batches: [RecordBatch]) throws(RecordsError) -> [AbortedSpan] {
        var scanner = AbortScanner()
        for batch in batches { try scanner.take(batch) }
        return scanner.spans
    }

    /// - Parameter markersOnly: the batch is past the range of interest, and can only end a transaction that began there.
    mutating func take(_ batch: RecordBatch, markersOnly: Bool = false) throws(RecordsError) {
        let header = batch.header
        guard header.isControl else {
            if header.isTransactional, !markersOnly, open[header.producerID] == nil { open[header.producerID] = header.baseOffset }
            return
        }
        guard let first = open.removeValue(forKey: header.producerID), case .abort = try batch.controlMarker() else { return }
        spans.append(AbortedSpan(producerID: header.producerID, firstOffset: first, markerOffset: header.baseOffset))
    }
}

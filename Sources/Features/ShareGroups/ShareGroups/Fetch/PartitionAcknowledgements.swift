import ShareDelivery

/// The acknowledgements of one request for one partition.
struct PartitionAcknowledgements {
    typealias Batch = (first: Int64, last: Int64, types: [Int8])

    var partition: SharedPartition
    /// nil if the request's batches are invalid.
    var records: [RecordAcknowledgement]?
}

extension PartitionAcknowledgements {
    /// nil if there are no batches.
    init?(_ batches: [Batch], of partition: SharedPartition, allowsRenewal: Bool, isFromNode: Bool) {
        guard !batches.isEmpty else { return nil }
        self.init(partition: partition, records: Self.parse(batches, allowsRenewal: allowsRenewal, isFromNode: isFromNode))
    }

    private static func parse(_ batches: [Batch], allowsRenewal: Bool, isFromNode: Bool) -> [RecordAcknowledgement]? {
        var records: [RecordAcknowledgement] = []
        var previous = Int64(-1)
        for (first, last, types) in batches {
            // As in Kafka, a batch may begin with the last offset of the one before. The partition rejects that offset as not acquired.
            guard previous <= first, first <= last, last < .max - 1, types.count == 1 || types.count == last - first + 1 else { return nil }
            previous = last
            for (offset, type) in zip(first..., types) {
                guard let kind = RecordAcknowledgement.Kind(rawValue: type), kind != .renew || allowsRenewal,
                    kind != .undelivered || isFromNode
                else { return nil }
                let offsets = max(0, offset)..<(types.count == 1 ? last : offset) + 1
                if let before = records.last, before.kind == kind, before.offsets.upperBound == offsets.lowerBound {
                    records[records.count - 1].offsets = before.offsets.lowerBound..<offsets.upperBound
                } else if !offsets.isEmpty {
                    records.append(RecordAcknowledgement(offsets, kind))
                }
            }
        }
        return records
    }
}

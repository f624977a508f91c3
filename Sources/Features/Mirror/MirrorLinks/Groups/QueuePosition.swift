import KafkaMessages
import KafkaProtocol

/// Where a share group that has stopped on the source continues in one partition. Only a start offset moves, so the position is exact
/// only if the group has finished all records before it, and none after it.
struct QueuePosition: Equatable {
    enum Doubt: Equatable {
        case finishedLaterRecords
        /// The source has stored no start offset, although the partition has had records.
        case notStarted
        /// The source denies the delivery state to the link's user.
        case hidden
        case unreadable(reason: String)

        /// It ends with the advice, because the controller gets only this text.
        func text(in partition: String) -> String {
            let drain = "pause the producers, and let it finish all records on the source"
            return switch self {
            case .finishedLaterRecords:
                "it would repeat records of \(partition) that it has finished out of order. Let it finish the earlier ones on the source"
            case .notStarted: "it could skip records of \(partition), for which the source reports no start offset. Set one on the source"
            case .hidden: "it could repeat records of \(partition). Allow the link's user ClusterAction on the source, or \(drain)"
            case .unreadable(let reason):
                "it could repeat records of \(partition), whose state cannot be read (\(reason)). Wait, or \(drain)"
            }
        }
    }

    /// Nil if nothing better is known than what DescribeShareGroupOffsets reports.
    var start: Int64?
    var doubt: Doubt?
}

extension QueuePosition {
    init(unstartedWithEnd end: Int64) { self = end == 0 ? Self(start: 0) : Self(doubt: .notStarted) }

    /// The share coordinator has refused the state. The reported start offset is still copied.
    init(refusal code: ErrorCode) {
        switch code {
        case .clusterAuthorizationFailed: self.init(doubt: .hidden)
        default: self.init(doubt: .unreadable(reason: "\(code)"))
        }
    }

    /// Kafka stores an acknowledgement with the start offset from before it, so its start offset is always one acknowledgement old.
    init(_ state: ReadShareGroupStateResponse) {
        var start = state.startOffset
        var doubt: Doubt?
        for batch in state.batches.filter(\.isFinished).sorted(by: { $0.firstOffset < $1.firstOffset }) {
            if batch.firstOffset > start || batch.lastOffset == .max {
                doubt = .finishedLaterRecords
            } else {
                start = max(start, batch.lastOffset + 1)
            }
        }
        self.init(start: start >= 0 ? start : nil, doubt: doubt)
    }

    /// Martlet's start offset is current, and its lag counts the unfinished records.
    /// - Parameter end: read before `state`. Newer records raise the lag, but the finished ones then show as a gap before them.
    init(_ state: DescribeShareGroupOffsetsResponse.Partition, end: Int64) {
        let hasGap = zip(state.unfinished, state.unfinished.dropFirst()).contains { $0.lastOffset &+ 1 != $1.firstOffset }
        self.init(start: state.startOffset, doubt: hasGap || end &- state.startOffset > state.lag ? .finishedLaterRecords : nil)
    }
}

import RecordLog
import Storage

/// Finds how much of a log the source shares, from its responses to OffsetForLeaderEpoch (KIP-279).
struct EpochComparison {
    private var entries: ArraySlice<EpochTable.Entry>
    /// The source shares nothing from this offset on. Final once ``epochToAsk`` is nil.
    private(set) var sharedEnd: Int64

    init(_ epochs: EpochTable, logEnd: Int64) {
        entries = epochs.entries[...]
        sharedEnd = logEnd
    }

    var epochToAsk: Int32? { entries.last?.epoch }

    mutating func take(_ response: EpochEnd) {
        guard let asked = entries.popLast() else { return }
        if response.epoch == asked.epoch, response.endOffset >= 0 {
            sharedEnd = min(sharedEnd, response.endOffset)
            if sharedEnd > asked.startOffset { entries = [] }
        } else {
            sharedEnd = min(sharedEnd, asked.startOffset)
        }
    }
}

/// Measures lag in time, from samples of the source's end. Record timestamps would not do, because producers choose them.
struct LagSamples {
    /// The log has everything that the source had at this time.
    private(set) var completeAt: Int64
    private var samples: [(time: Int64, end: Int64)] = []
    /// At the limit every second sample is dropped, which overestimates the lag.
    private static let countMax = 64
    private var spacing: Int64 = 0

    init(completeAt: Int64) { self.completeAt = completeAt }

    mutating func note(sourceEnd: Int64, at time: Int64) {
        if samples.last?.end == sourceEnd { samples.removeLast() }
        guard time - (samples.last?.time ?? 0) >= spacing else { return }
        samples.append((time, sourceEnd))
        guard samples.count >= Self.countMax else { return }
        spacing = (time - samples[0].time) / Int64(Self.countMax / 2)
        samples = stride(from: 0, to: samples.count, by: 2).map { samples[$0] }
    }

    mutating func reach(_ logEnd: Int64) {
        while let first = samples.first, first.end <= logEnd { completeAt = max(completeAt, samples.removeFirst().time) }
        if samples.isEmpty { spacing = 0 }
    }
}

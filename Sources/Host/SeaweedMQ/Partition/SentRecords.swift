import NIOCore

/// Tracks which records were sent, acknowledged ("taken") and stored. The broker's record numbers differ from the Kafka offsets.
struct SentRecords {
    /// Records with consecutive offsets and consecutive broker numbers.
    private struct Run {
        var offset: Int64
        var number: Int64
        var count: Int64
    }

    /// Not acknowledged yet, and therefore without numbers.
    private var sent = CircularBuffer<Run>()
    /// Acknowledged, but not stored yet.
    private var taken = CircularBuffer<Run>()
    /// The times of the first records that are not stored yet, as far as they are before ``RecordTimes/fresh``.
    private var earlyTimes = CircularBuffer<Int64>()
    /// The number of the last acknowledged record.
    private(set) var lastNumber: Int64 = -1

    /// All records before this offset are acknowledged. `storedBefore` is the same for stored records.
    private(set) var takenBefore: Int64?
    private(set) var storedBefore: Int64?

    /// Gets the stored records; nil unless committed offsets are copied.
    var map: MQOffsetMap?

    var isAllTaken: Bool { sent.isEmpty }
    var isAllStored: Bool { sent.isEmpty && taken.isEmpty }

    /// - Parameter earlyTime: the record's time, if it is before ``RecordTimes/fresh``.
    mutating func note(sent offset: Int64, earlyTime: Int64? = nil) {
        Self.append(Run(offset: offset, number: 0, count: 1), to: &sent, isNumbered: false)
        if let earlyTime { earlyTimes.append(earlyTime) }
    }

    /// Notes what the filer's files prove.
    mutating func note(_ mark: StoredMark) {
        note(storedUpTo: mark.number)
        for entry in mark.earlyEntries where (taken.first?.number ?? .max) <= entry.offset {
            note(storedUpTo: entry.offset, countMax: Int64(earlyTimes.prefix { $0 <= entry.timeNs }.count))
        }
    }

    /// Notes that the broker acknowledged the next record, with this number.
    mutating func note(taken number: Int64) throws(CallFailure) {
        guard let first = sent.first else { throw CallFailure("it acknowledged a record that was not sent") }
        guard number > lastNumber, number < Int64.max / 2 else {
            throw CallFailure("it assigned the invalid record number \(number) after \(lastNumber)")
        }
        lastNumber = number
        takenBefore = first.offset + 1
        Self.append(Run(offset: first.offset, number: number, count: 1), to: &taken, isNumbered: true)
        if first.count == 1 {
            sent.removeFirst()
        } else {
            sent[sent.startIndex] = Run(offset: first.offset + 1, number: 0, count: first.count - 1)
        }
    }

    /// Notes that all records up to this number are on disk. Unacknowledged records are not affected.
    mutating func note(storedUpTo number: Int64, countMax: Int64 = .max) {
        var left = countMax
        while let first = taken.first, first.number <= number, left > 0 {
            let count = min(first.count - 1, number - first.number, left - 1) + 1
            left -= count
            earlyTimes.removeFirst(min(Int(count), earlyTimes.count))
            storedBefore = first.offset + count
            map?.add(offset: first.offset, number: first.number, count: count)
            if count == first.count {
                taken.removeFirst()
            } else {
                taken[taken.startIndex] = Run(offset: first.offset + count, number: first.number + count, count: first.count - count)
            }
        }
    }

    private static func append(_ run: Run, to runs: inout CircularBuffer<Run>, isNumbered: Bool) {
        guard let last = runs.last, last.offset + last.count == run.offset, !isNumbered || last.number + last.count == run.number else {
            runs.append(run)
            return
        }
        runs[runs.index(before: runs.endIndex)].count += 1
    }
}

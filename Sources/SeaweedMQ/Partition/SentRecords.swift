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
    private var lastNumber: Int64 = -1

    /// All records before this offset are acknowledged. `storedBefore` is the same for stored records.
    private(set) var takenBefore: Int64?
    private(set) var storedBefore: Int64?

    var isAllTaken: Bool { sent.isEmpty }
    var isAllStored: Bool { sent.isEmpty && taken.isEmpty }

    mutating func note(sent offset: Int64) { Self.append(Run(offset: offset, number: 0, count: 1), to: &sent, isNumbered: false) }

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
    mutating func note(storedUpTo number: Int64) {
        while let first = taken.first, first.number <= number {
            let count = min(first.count - 1, number - first.number) + 1
            storedBefore = first.offset + count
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

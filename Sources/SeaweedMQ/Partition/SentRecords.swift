import NIOCore

/// What of a stream's records has been sent, taken and stored. The broker numbers records for itself: those numbers are not the offsets.
struct SentRecords {
    /// Records that follow each other both in our count and in the broker's.
    private struct Run {
        var offset: Int64
        var number: Int64
        var count: Int64
    }

    /// Not taken yet; they have no numbers so far.
    private var sent = CircularBuffer<Run>()
    /// Taken, and not stored.
    private var taken = CircularBuffer<Run>()
    private var lastNumber: Int64 = -1

    /// All records before it have been taken, or stored.
    private(set) var takenBefore: Int64?
    private(set) var storedBefore: Int64?

    var isAllTaken: Bool { sent.isEmpty }
    var isAllStored: Bool { sent.isEmpty && taken.isEmpty }

    mutating func note(sent offset: Int64) { Self.append(Run(offset: offset, number: 0, count: 1), to: &sent, isNumbered: false) }

    /// The next record was taken, under this number of the broker.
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

    /// All records up to this number are on disk. Those that were not taken yet are left out.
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

import Environment
import KafkaRecords
import NIOCore
import RecordLog
import SimulatedDisk

/// One random life of a compacted partition's log: records of few keys, cleanings that run while the log goes on, crashes at any step. The
/// seed decides everything.
final class CleaningRun {
    struct Entry {
        var batch: LogBatch?
        /// Where the log begins from then on.
        var start: Int64 = 0
    }

    private struct Known {
        var record: Record
        /// When the first cleaning that covers it began.
        var cleanedAt: Int64?
    }

    private var random: SeededRandom
    private var disk: SimulatedDisk
    private var configuration = LogConfiguration()
    private var log: PartitionLog
    /// Entry i has index i + 1.
    private var entries: [Entry] = []
    /// By offset; every offset that was ever given.
    private var records: [Known] = []
    private var start: Int64 = 0
    private var clock: Int64 = 1_000_000
    private let tombstoneMilliseconds: Int64
    private var tombstonesGoBelow: Int64 = 0
    private var job: (work: CleaningJob, at: Int64)?
    private var checkpointed = 0
    private(set) var saved: Int64 = 0
    private(set) var tombstonesGone = 0
    var trace: [String] = []
    private static let directory = "logs/1"

    init(seed: UInt64) throws {
        random = SeededRandom(seed: seed)
        disk = SimulatedDisk(seed: random.next())
        try disk.createDirectory("logs")
        try disk.syncDirectory("")
        configuration.segmentBytes = Int64.random(in: 200...3000, using: &random)
        configuration.limits.tailBytesMax = random.chance(0.5) ? 0 : 2000
        configuration.indexIntervalBytes = Int.random(in: 1...500, using: &random)
        configuration.limits.checkpointPageEntries = 1 + configuration.indexIntervalBytes % 4
        tombstoneMilliseconds = random.chance(0.5) ? 0 : 300
        log = try PartitionLog.open(disk, directory: Self.directory, configuration: configuration).log
    }

    func run(steps: Int) throws {
        for _ in 0..<steps {
            DelayedWrites(log).limit(to: configuration.limits.tailBytesMax)
            try step()
            var audit = InvariantAudit()
            LogInvariants.check(log, &audit)
            guard audit.violations.isEmpty else { throw Violation("\(audit.violations)") }
        }
        try endCleaning()
        try crash(kill: false)
        try check()
    }

    private func step() throws {
        clock += Int64.random(in: 0...50, using: &random)
        switch Int.random(in: 0..<100, using: &random) {
        case 0..<50: try append()
        case 50..<53:
            start = Int64.random(in: start...Int64(records.count), using: &random)
            trace.append("log start \(start)")
            entries.append(Entry(start: start))
            log.advanceLogStart(to: start)
        case 53..<62: try checkpoint()
        case 62..<72: beginCleaning()
        case 72..<82: try endCleaning()
        case 82..<92: try check()
        case 92..<96: try crashInTheMidst()
        default: try crash(kill: random.chance(0.5))
        }
    }

    // MARK: - What happens

    private func append() throws {
        var options = RecordBatchBuilder.Options()
        (options.baseOffset, options.partitionLeaderEpoch) = (Int64(records.count), 0)
        options.codec = random.chance(0.3) ? .gzip : .none
        var builder = RecordBatchBuilder(options)
        let count = Int.random(in: 1...5, using: &random)
        for _ in 0..<count {
            // Few come again and again, others nearly never.
            let key = ByteBuffer(
                string: "k\(random.chance(0.8) ? Int.random(in: 0..<8, using: &random) : Int.random(in: 8..<300, using: &random))")
            let value =
                random.chance(0.2)
                ? nil : ByteBuffer(string: "\(records.count) \(String(repeating: "x", count: Int.random(in: 0...60, using: &random)))")
            let headers = random.chance(0.2) ? [RecordHeader("h", "\(records.count)")] : []
            try builder.append(key: key, value: value, timestamp: clock, headers: headers)
            records.append(Known(record: Record(offset: Int64(records.count), timestamp: clock, key: key, value: value, headers: headers)))
        }
        let batch = LogBatch(
            bytes: try builder.finish(), baseOffset: options.baseOffset, lastOffset: Int64(records.count) - 1, maxTimestamp: clock,
            leaderEpoch: 0, applied: AppliedPosition(index: UInt64(entries.count) + 1, term: 1))
        entries.append(Entry(batch: batch, start: start))
        try log.append([batch])
    }

    private func checkpoint() throws {
        let job = try log.beginCheckpoint(applied: AppliedPosition(index: UInt64(entries.count), term: 1), usesPages: true) {
            CheckpointBytes()
        }
        if random.chance(0.3) { try endCleaning() }
        let result = job.run()
        log.finishCheckpoint(result)
        if let failure = result.failure { throw failure }
        checkpointed = entries.count
        // What no crash brings back is cleaned on all replicas: here there is one.
        tombstonesGoBelow = max(tombstonesGoBelow, log.durablyCleanedUpTo)
        trace.append("checkpoint \(checkpointed), cleaned up to \(log.durablyCleanedUpTo)")
    }

    private func beginCleaning() {
        let dirt = log.dirt(youngest: random.chance(0.3) ? clock - 100 : .max) { _ in nil }
        let rules = CleaningRules(
            now: clock, tombstoneMilliseconds: tombstoneMilliseconds, tombstonesGoBelow: tombstonesGoBelow,
            segmentBytes: configuration.segmentBytes)
        guard let begun = log.beginCleaning(upTo: dirt.end, rules) else { return }
        job = (begun, clock)
        trace.append("cleaning up to \(dirt.end)")
    }

    private func endCleaning() throws {
        guard let job else { return }
        self.job = nil
        if random.chance(0.1) { log.stopCleaning() }
        let result = job.work.run()
        if let failure = result.failure { throw failure }
        saved += log.finishCleaning(result)
        trace.append("cleaned up to \(log.cleanedUpTo)")
        for offset in 0..<Int(log.cleanedUpTo) where records[offset].cleanedAt == nil { records[offset].cleanedAt = job.at }
    }

    /// The power goes between two changes of whatever comes next.
    private func crashInTheMidst() throws {
        beginCleaning()
        disk.stop(afterChanges: Int.random(in: 0...12, using: &random))
        trace.append("power fails soon")
        do {
            for _ in 0..<3 {
                try endCleaning()
                try checkpoint()
                beginCleaning()
            }
        } catch {}
        try crash(kill: false)
    }

    private func crash(kill: Bool) throws {
        job = nil
        disk = kill ? disk.kill() : disk.crash()
        let opened = try PartitionLog.open(disk, directory: Self.directory, configuration: configuration)
        log = opened.log
        trace.append("opened at entry \(opened.applied.index), cleaned up to \(log.cleanedUpTo)")
        guard opened.applied.index >= checkpointed else { throw Violation("opened at \(opened.applied.index), not \(checkpointed)") }
        for entry in entries[Int(opened.applied.index)...] {
            if let batch = entry.batch { try log.append([batch]) } else { log.advanceLogStart(to: entry.start) }
        }
        guard log.cleanedUpTo >= tombstonesGoBelow else { throw Violation("a crash has undone the cleaning below \(tombstonesGoBelow)") }
    }

    // MARK: - What must hold

    private func check() throws {
        let seen = try readAll()
        var newest: [ByteBuffer: Int64] = [:]
        for known in records { if let key = known.record.key { newest[key] = known.record.offset } }
        for known in records where known.record.offset >= start && !seen.contains(known.record.offset) {
            let record = known.record
            guard record.offset < log.cleanedUpTo || known.cleanedAt != nil || isSuperseded(record) else {
                throw Violation("offset \(record.offset) is gone, cleaned only up to \(log.cleanedUpTo)")
            }
            guard newest[record.key ?? ByteBuffer()] == record.offset else { continue }
            guard record.value == nil, let cleanedAt = known.cleanedAt, clock > cleanedAt + tombstoneMilliseconds else {
                throw Violation("the last record of its key, at \(record.offset), is gone")
            }
            tombstonesGone += 1
        }
        var keys: Set<ByteBuffer> = []
        for offset in seen.sorted(by: >) where offset < log.cleanedUpTo {
            guard let key = records[Int(offset)].record.key, keys.insert(key).inserted else {
                throw Violation("two records of a key are left below \(log.cleanedUpTo), one at \(offset)")
            }
        }
        try checkTimes(seen)
    }

    /// Cleanings that came to no end take what has a successor.
    private func isSuperseded(_ record: Record) -> Bool { records[Int(record.offset + 1)...].contains { $0.record.key == record.key } }

    /// - Returns: the offsets of all records that a reader finds.
    private func readAll() throws -> Set<Int64> {
        var seen: Set<Int64> = []
        var next = start
        while next < log.endOffset {
            let read = try log.read(from: next, upTo: log.endOffset, maxBytes: Int.random(in: 1...2000, using: &random), minOneBatch: true)
            guard read.nextOffset > next else { throw Violation("a reader does not get beyond \(next) of \(log.endOffset)") }
            for batch in try RecordBatch.all(in: read.bytes()) {
                guard batch.hasValidChecksum else { throw Violation("the batch at \(batch.header.baseOffset) has a wrong checksum") }
                for record in try batch.records(limit: 1 << 20) where record.offset >= start {
                    guard record == records[Int(record.offset)].record else { throw Violation("\(record) is not what was written there") }
                    seen.insert(record.offset)
                }
            }
            next = read.nextOffset
        }
        return seen
    }

    private func checkTimes(_ seen: Set<Int64>) throws {
        let time = clock - Int64.random(in: 0...2000, using: &random)
        let expected = seen.sorted().first { records[Int($0)].record.timestamp >= time }
        let found = try log.firstRecord(atOrAfter: time)?.offset
        guard found == expected else {
            throw Violation("the first record from \(time) on is at \(String(describing: found)), not \(String(describing: expected))")
        }
    }
}

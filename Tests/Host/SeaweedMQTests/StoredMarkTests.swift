import Environment
import NIOCore
import Testing

@testable import SeaweedMQ

private let second: Int64 = 1_000_000_000
/// 2026-12-24 21:29:35.
private let now = WallTime(milliseconds: 1_798_147_775_000)

@Test func aRecentRecordKeepsItsTimeAndTimesNeverGoBack() {
    var times = RecordTimes(now: now, newest: nil, lastStored: 0)
    let (old, current) = (now.milliseconds - 120_000, now.milliseconds * 1_000_000)
    #expect(times.next(for: old, now: now) == old * 1_000_000)
    #expect(times.next(for: old - 1, now: now) == old * 1_000_000 + 1)
    // A time in the future would hold for all records after it, and one in the distant past would create a file for each flush since.
    #expect(times.next(for: .max, now: now) == current)
    #expect(times.next(for: .min, now: now) == current + 1)
    let later = WallTime(milliseconds: now.milliseconds + 3_600_000)
    #expect(times.next(for: later.milliseconds - 600_001, now: later) == later.milliseconds * 1_000_000)
}

@Test func timesBeginAfterTheLastRecordOnDisk() {
    let stored = (now.milliseconds - 60_000) * 1_000_000
    var times = RecordTimes(now: now, newest: RecordTimes.name(stored), lastStored: stored)
    #expect(times.next(for: now.milliseconds - 120_000, now: now) == stored + 1)
    #expect(times.next(for: now.milliseconds - 30_000, now: now) == stored + 30 * second)
    var unsure = RecordTimes(now: now, newest: nil, lastStored: nil)
    #expect(unsure.next(for: now.milliseconds - 30_000, now: now) == unsure.fresh)
    #expect(RecordTimes(now: now, newest: nil, lastStored: .max).fresh > 0)
}

@Test func aStreamBeginsBehindAllFiles() {
    #expect(RecordTimes.name(RecordTimes(now: now, newest: "2026-12-24-21-31-59", lastStored: nil).fresh) == "2026-12-24-21-32-00")
    #expect(RecordTimes.name(RecordTimes(now: now, newest: "2026-12-24-21-29-01", lastStored: nil).fresh) == "2026-12-24-21-29-36")
    for name in ["9999-99-99-99-99-99", "2000-999999-1-1-1-1", "2026", "-------------------"] {
        #expect(RecordTimes.name(RecordTimes(now: now, newest: name, lastStored: nil).fresh) == "2026-12-24-21-29-36")
    }
}

@Test func numbersFromBeforeTheStreamProveNothing() throws {
    // The broker was killed, and now gives numbers from 300 on again.
    let former = try entries([("2026-12-24-21-29-20", 100, 250), ("2026-12-24-21-29-30", 100, 500)])
    let times = RecordTimes(now: now, newest: "2026-12-24-21-29-30", lastStored: nil)
    var mark = StoredMark(first: times.fresh, files: former)
    #expect(mark.note(former).isEmpty)
    #expect(mark.number == -1)
    #expect(mark.note(try entries([("2026-12-24-21-29-30", 100, 500), ("2026-12-24-21-29-36", 80, 310)])).isEmpty)
    #expect(mark.number == 309)
    #expect(mark.listAfter == "2026-12-24-21-29-3")
}

@Test func theRecordThatCausedAFlushIsNotStoredByIt() throws {
    var mark = StoredMark(first: RecordTimes(now: now, newest: nil, lastStored: nil).fresh, files: [])
    let files = try entries([("2026-12-24-21-29-36", 163, 8)])
    #expect(mark.note(files, lastNumber: 9).isEmpty && mark.number == 7)
    let buffer = try #require(mark.note(files, lastNumber: 8).first)
    var last = MQLogEntry()
    (last.timeNs, last.offset) = (mark.first, 7)
    mark.note(buffer, last: last)
    #expect(mark.note(files, lastNumber: 8).isEmpty && mark.number == 7)
}

@Test func theFirstBufferOfATopicIsRead() throws {
    var mark = StoredMark(first: RecordTimes(now: now, newest: nil, lastStored: nil).fresh, files: [])
    let unread = mark.note(try entries([("2026-12-24-21-29-36", 163, nil)]))
    #expect(unread.map(\.size) == [163])
    #expect(mark.number == -1)
    var last = MQLogEntry()
    (last.timeNs, last.offset) = (mark.first + 4, 4)
    mark.note(unread[0], last: last)
    #expect(mark.number == 4)
    #expect(mark.note(try entries([("2026-12-24-21-29-36", 163, nil)])).isEmpty)
}

@Test func aBufferThatWasBegunBeforeCountsOnlyIfItEndsWithOurs() throws {
    var mark = StoredMark(first: RecordTimes(now: now, newest: nil, lastStored: nil).fresh, files: [])
    let unread = mark.note(try entries([("2026-12-24-21-29-33", 163, 900)]))
    #expect(unread.count == 1)
    #expect(mark.number == -1)
    var last = MQLogEntry()
    (last.timeNs, last.offset) = (mark.first - second, 900)
    mark.note(unread[0], last: last)
    #expect(mark.number == -1)
    last.timeNs = mark.first
    mark.note(unread[0], last: last)
    #expect(mark.number == 900)
}

@Test func otherFilesAreLeftAlone() throws {
    var mark = StoredMark(first: RecordTimes(now: now, newest: nil, lastStored: nil).fresh, files: [])
    #expect(mark.note(try entries([("checkpoint.offset", 8, 7), ("2026-12-24-21-29-40.parquet", 8, 7)])).isEmpty)
    #expect(mark.number == -1)
}

@Test func eachNameInAPartitionsDirectoryHasOneKind() {
    let time = "2026-12-24-21-29-40"
    let fenced = "\(time).00000000000000000100"
    let names: [(PartitionFileName, [String])] = [
        (.log, [time]), (.fencedLog, [fenced]), (.parquet, ["\(time).parquet", "\(fenced).parquet"]),
        (.bookkeeping, [".fence", "consumers", "checkpoint.offset", "0-martlet-range.offset"]),
        (.unknown, ["", "2026", "\(time).", "\(time).100", "\(fenced).1", "-------------------", ".lease"]),
    ]
    for (kind, examples) in names { #expect(examples.allSatisfy { PartitionFileName($0) == kind }, "\(examples)") }
}

@Test func aFileWithAnUnknownNameEndsPublishingInsteadOfRepeatingIt() throws {
    let unknown: (name: String, size: Int64, highest: Int64?) = ("2026-12-24-21-29-40_next", 8, 7)
    #expect(throws: CallFailure.self) { try StoredMark.checkNames(try entries([unknown, ("checkpoint.offset", 8, nil)])) }
    try StoredMark.checkNames(try entries([unknown, ("2026-12-24-21-29-41", 8, 7), ("notes", 8, nil)]))
}

@Test(arguments: 1...30) func theLastEntryOfABufferIsFoundWhereverItIsCut(seed: UInt64) throws {
    var dice = Dice(seed)
    var buffer = ByteBuffer()
    for offset in Int64(1)...30 {
        var entry = MQLogEntry()
        (entry.timeNs, entry.offset) = (offset * second, offset)
        // What we do not look at: the record's value.
        let value = [3 << 3 | 2, 100] + [UInt8](repeating: 7, count: 100)
        let bytes: [UInt8] = try entry.serializedBytes() + value
        buffer.writeInteger(UInt32(bytes.count))
        buffer.writeBytes(bytes)
    }
    var reader = LogEntryReader()
    for piece in pieces(buffer, &dice) { try reader.append(piece) }
    #expect(try reader.last()?.offset == 30)
    try reader.append(ByteBuffer(bytes: [0, 0, 0, 9, 1]))
    #expect(try reader.last() == nil)
    #expect(throws: CallFailure.self) {
        var reader = LogEntryReader()
        try reader.append(ByteBuffer(bytes: [255, 255, 255, 255]))
    }
}

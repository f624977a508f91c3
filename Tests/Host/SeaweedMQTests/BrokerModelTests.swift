import Environment
import Foundation
import Testing

@testable import SeaweedMQ

/// A partition as SeaweedMQ keeps it: numbers, a buffer, files. When the broker is killed the buffer is lost, and numbers are given again.
private struct BrokerModel {
    struct Record {
        var time: Int64
        var number: Int64
        var id: Int
    }

    /// Since SeaweedFS 4.57, a former broker can write no file, and the next one continues after the files.
    var isFenced = false
    var next: Int64 = 0
    var lastTime: Int64 = 0
    var buffer: [Record] = []
    /// That of a former broker, which was taken for dead and is not.
    var lateBuffer: [Record] = []
    var files: [String: MQListing.Entry] = [:]
    /// By id of the buffer that was written.
    var written: [String: Record] = [:]
    var onDisk: Set<Int> = []

    /// - Parameter flushes: whether the record makes the broker flush the others. It then counts the record in their file.
    mutating func publish(time: Int64, id: Int, flushes: Bool) -> Int64 {
        if flushes { write(\.buffer, counting: next) }
        lastTime = max(time, lastTime + 1)
        buffer.append(Record(time: lastTime, number: next, id: id))
        next += 1
        return next - 1
    }

    mutating func write() {
        write(\.lateBuffer)
        write(\.buffer)
    }

    mutating func write(_ keyPath: WritableKeyPath<Self, [Record]>, counting following: Int64? = nil) {
        let buffer = self[keyPath: keyPath]
        guard let first = buffer.first, let last = buffer.last else { return }
        let name = RecordTimes.name(first.time) + (isFenced ? ".\(String(repeating: "0", count: 14))\(100_000 + first.number)" : "")
        var file = files[name] ?? MQListing.Entry()
        file.path = "/topics/a/b/v/0000-2520/\(name)"
        var chunk = MQListing.Chunk()
        (chunk.id, chunk.size) = ("1,\(written.count)", Int64(buffer.count))
        file.chunks.append(chunk)
        if isFenced {
            file.attributes = ["offset_max": last.number, "ts_max": last.time].mapValues { withUnsafeBytes(of: $0.bigEndian) { Data($0) } }
        } else if first.number > 0 {
            let former = file.attributes["offset_max"].map { $0.reduce(Int64(0)) { $0 << 8 | Int64($1) } } ?? 0
            file.attributes["offset_max"] = withUnsafeBytes(of: max(former, following ?? last.number).bigEndian) { Data($0) }
        }
        files[name] = file
        written[chunk.id] = last
        onDisk.formUnion(buffer.map(\.id))
        self[keyPath: keyPath] = []
    }

    mutating func kill(_ dice: inout Dice) {
        guard !isFenced else {
            buffer = []
            next = written.values.map { $0.number + 1 }.max() ?? 0
            lastTime = written.values.map(\.time).max() ?? 0
            return
        }
        if Bool.random(using: &dice) { lateBuffer = buffer }
        buffer = []
        lastTime = 0
        // What it had noted of its numbers is some seconds old.
        next = max(0, next - Int64.random(in: 0...30, using: &dice))
    }

    func list(after name: String) -> [MQListing.Entry] { files.filter { $0.key > name }.sorted { $0.key < $1.key }.map(\.value) }
}

/// Each stream resends the partition's log from the offset that its predecessor reported as stored.
@Test(arguments: 1...150, [false, true]) func nothingCountsAsStoredThatIsNotOnDisk(seed: UInt64, isFenced: Bool) throws {
    var dice = Dice(seed)
    var broker = BrokerModel()
    broker.isFenced = isFenced
    var now = WallTime(milliseconds: 1_798_147_775_000)
    var timestamps: [Int64] = []
    var stored = 0
    var earlyCount = 0

    for _ in 0..<8 {
        // A new stream, behind a broker that was killed or one that still has some records of the stream before.
        if Bool.random(using: &dice) {
            broker.kill(&dice)
            now.milliseconds += 1000
        }
        let former = broker.list(after: StoredMark.oldest(now.milliseconds * 1_000_000))
        let lastStored = former.last?.chunks.last.flatMap { broker.written[$0.id]?.time } ?? 0
        var times = RecordTimes(now: now, newest: former.last?.name, lastStored: lastStored)
        var mark = StoredMark(first: times.fresh, files: former)
        var records = SentRecords()
        var next = stored

        func look() {
            for chunk in mark.note(broker.list(after: mark.listAfter), lastNumber: records.lastNumber) {
                #expect(!isFenced, "such a chunk may be encrypted")
                var last = MQLogEntry()
                (last.timeNs, last.offset) = (broker.written[chunk.id]!.time, broker.written[chunk.id]!.number)
                mark.note(chunk, last: last)
            }
            records.note(mark)
            stored = records.storedBefore.map { Int($0) } ?? stored
            #expect((0..<stored).allSatisfy(broker.onDisk.contains), "seed \(seed)")
        }

        for _ in 0..<Int.random(in: 1...40, using: &dice) {
            switch Int.random(in: 0..<5, using: &dice) {
            case 0: now.milliseconds += Int64.random(in: 0...3000, using: &dice)
            case 1: if Bool.random(using: &dice) { broker.write() } else { broker.write(\.lateBuffer) }
            case 2: look()
            default:
                for _ in 0..<Int.random(in: 1...9, using: &dice) {
                    if next == timestamps.count { timestamps.append(now.milliseconds + Int64.random(in: -20_000...500, using: &dice)) }
                    let time = times.next(for: timestamps[next], now: now)
                    if time < times.fresh { earlyCount += 1 }
                    records.note(sent: Int64(next), earlyTime: time < times.fresh ? time : nil)
                    try records.note(taken: broker.publish(time: time, id: next, flushes: next % 11 == 10))
                    next += 1
                }
            }
        }
        if Bool.random(using: &dice) {
            broker.write()
            look()
            #expect(stored == next, "all is on disk, and not known to be: seed \(seed)")
        }
    }
    #expect(earlyCount > 0, "no record had a time from before its stream: seed \(seed)")
}

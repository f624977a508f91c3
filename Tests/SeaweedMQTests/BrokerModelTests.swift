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

    var next: Int64 = 0
    var lastTime: Int64 = 0
    var buffer: [Record] = []
    /// That of a former broker, which was taken for dead and is not.
    var lateBuffer: [Record] = []
    var files: [String: MQListing.Entry] = [:]
    /// By id of the buffer that was written.
    var written: [String: Record] = [:]
    var onDisk: Set<Int> = []

    mutating func publish(time: Int64, id: Int) -> Int64 {
        lastTime = max(time, lastTime + 1)
        buffer.append(Record(time: lastTime, number: next, id: id))
        next += 1
        return next - 1
    }

    mutating func write() {
        write(\.lateBuffer)
        write(\.buffer)
    }

    private mutating func write(_ keyPath: WritableKeyPath<Self, [Record]>) {
        let buffer = self[keyPath: keyPath]
        guard let first = buffer.first, let last = buffer.last else { return }
        let name = RecordTimes.name(first.time)
        var file = files[name] ?? MQListing.Entry()
        file.path = "/topics/a/b/v/0000-2520/\(name)"
        var chunk = MQListing.Chunk()
        (chunk.id, chunk.size) = ("1,\(written.count)", Int64(buffer.count))
        file.chunks.append(chunk)
        if first.number > 0 {
            let former = file.attributes["offset_max"].map { $0.reduce(Int64(0)) { $0 << 8 | Int64($1) } } ?? 0
            file.attributes["offset_max"] = withUnsafeBytes(of: max(former, last.number).bigEndian) { Data($0) }
        }
        files[name] = file
        written[chunk.id] = last
        onDisk.formUnion(buffer.map(\.id))
        self[keyPath: keyPath] = []
    }

    mutating func kill(_ dice: inout Dice) {
        if Bool.random(using: &dice) { lateBuffer = buffer }
        buffer = []
        lastTime = 0
        // What it had noted of its numbers is some seconds old.
        next = max(0, next - Int64.random(in: 0...30, using: &dice))
    }

    func list(after name: String) -> [MQListing.Entry] { files.filter { $0.key > name }.sorted { $0.key < $1.key }.map(\.value) }
}

@Test(arguments: 1...150) func nothingCountsAsStoredThatIsNotOnDisk(seed: UInt64) {
    var dice = Dice(seed)
    var broker = BrokerModel()
    var now = WallTime(milliseconds: 1_798_147_775_000)
    var ids = 0

    for _ in 0..<8 {
        // A new stream, behind a broker that was killed or one that still has some records of the stream before.
        if Bool.random(using: &dice) {
            broker.kill(&dice)
            now.milliseconds += 1000
        }
        let former = broker.list(after: StoredMark.oldest(now.milliseconds * 1_000_000))
        var times = RecordTimes(now: now, newest: former.map(\.name).max())
        var mark = StoredMark(first: times.first, files: former)
        var sent: [(number: Int64, id: Int)] = []

        func look() {
            for chunk in mark.note(broker.list(after: mark.listAfter)) {
                var last = MQLogEntry()
                (last.timeNs, last.offset) = (broker.written[chunk.id]!.time, broker.written[chunk.id]!.number)
                mark.note(chunk, last: last)
            }
            let early = sent.filter { $0.number <= mark.number && !broker.onDisk.contains($0.id) }
            #expect(early.isEmpty, "seed \(seed)")
        }

        for _ in 0..<Int.random(in: 1...40, using: &dice) {
            switch Int.random(in: 0..<4, using: &dice) {
            case 0: now.milliseconds += Int64.random(in: 0...3000, using: &dice)
            case 1: broker.write()
            case 2: look()
            default:
                for _ in 0..<Int.random(in: 1...9, using: &dice) {
                    let timestamp = now.milliseconds + Int64.random(in: -5000...5000, using: &dice)
                    sent.append((broker.publish(time: times.next(for: timestamp, now: now), id: ids), ids))
                    ids += 1
                }
            }
        }
        if Bool.random(using: &dice) {
            broker.write()
            look()
            #expect(sent.allSatisfy { $0.number <= mark.number }, "all is on disk, and not known to be: seed \(seed)")
        }
    }
}

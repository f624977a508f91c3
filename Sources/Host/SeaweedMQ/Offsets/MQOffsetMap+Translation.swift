/// Translates a partition's Kafka offsets into the numbers that SeaweedMQ gave its records, which are the offsets of its Kafka gateway.
/// They differ by transaction markers, aborted, deleted and resent records. The runs rise in both offsets and numbers.
extension MQOffsetMap {
    /// Beyond this, every second run of the older half is dropped. A group that is in a dropped run repeats it.
    static let runsMax = 1000

    /// Whether a map from the filer is safe to compute with.
    var isValid: Bool {
        let allowed: Range<Int64> = 0..<Int64.max / 2
        return runs.allSatisfy { allowed.contains($0.offset) && allowed.contains($0.number) && allowed.contains($0.count) }
    }

    /// Where a consumer must start to get all records from this offset on. If that is not known exactly, it is an earlier number.
    func number(for offset: Int64) -> Int64 {
        runs.last { $0.offset <= offset }.map { $0.number + min(offset - $0.offset, $0.count) } ?? 0
    }

    /// The offset from which a consumer gets all records from this number on. If that is not known exactly, it is an earlier offset.
    /// Nil if the number is before all runs.
    func offset(for number: Int64) -> Int64? {
        runs.last { $0.number <= number }.map { $0.offset + min(number - $0.number, $0.count) }
    }

    /// The number of the last stored record.
    var lastNumber: Int64? { runs.last.map { $0.number + $0.count - 1 } }

    /// Whether the map has the offsets of this Kafka topic. The maps of release 0.5.0 do not name their topic.
    func isOf(_ topic: String) -> Bool { source.isEmpty || source == topic }

    /// Adds stored records. They replace earlier copies, and records whose numbers a crashed broker has used again.
    mutating func add(offset: Int64, number: Int64, count: Int64) {
        while var last = runs.popLast() {
            last.count = min(last.count, offset - last.offset, number - last.number)
            guard last.count > 0 else { continue }
            let isContinued = last.offset + last.count == offset && last.number + last.count == number
            if isContinued { last.count += count }
            runs.append(last)
            if isContinued { return }
            break
        }
        var run = Run()
        run.offset = offset
        run.number = number
        run.count = count
        runs.append(run)
        guard runs.count > Self.runsMax else { return }
        runs = runs.enumerated().filter { $0.offset.isMultiple(of: 2) || $0.offset > Self.runsMax / 2 }.map(\.element)
    }
}

/// Maps offsets to values, as sorted runs. Adjacent runs with equal values are merged.
///
/// The runs are kept in chunks, so that a change in the middle of a million runs moves only a few kilobytes.
struct RangeMap<Value: Hashable & Sendable>: Sendable {
    struct Run: Hashable, Sendable {
        var range: Range<Int64>
        var value: Value
    }

    private typealias Position = (chunk: Int, index: Int)

    /// No chunk is empty.
    private var chunks: [[Run]] = []
    private(set) var runCount = 0
    private(set) var offsetCount: Int64 = 0

    private static var chunkMax: Int { 120 }

    var isEmpty: Bool { chunks.isEmpty }
    var first: Run? { chunks.first?.first }
    var runs: FlattenSequence<[[Run]]> { chunks.joined() }
    var byteCount: Int { runCount * MemoryLayout<Run>.stride }

    subscript(offset: Int64) -> Value? { first(from: offset).flatMap { $0.range.lowerBound == offset ? $0.value : nil } }

    /// The first run at or after an offset, without its part below the offset.
    func first(from offset: Int64) -> Run? {
        guard let (chunk, index) = position(endingAfter: offset) else { return nil }
        let run = chunks[chunk][index]
        return Run(range: max(offset, run.range.lowerBound)..<run.range.upperBound, value: run.value)
    }

    /// The parts of the runs that lie in a range.
    func runs(in range: Range<Int64>) -> [Run] {
        var found: [Run] = []
        var next = range.lowerBound
        while next < range.upperBound, let run = first(from: next), run.range.lowerBound < range.upperBound {
            found.append(Run(range: run.range.clamped(to: range), value: run.value))
            next = run.range.upperBound
        }
        return found
    }

    /// The value at an offset, and the offset at which it changes.
    func span(at offset: Int64) -> (value: Value?, end: Int64) {
        guard let run = first(from: offset) else { return (nil, .max) }
        return run.range.lowerBound == offset ? (run.value, run.range.upperBound) : (nil, run.range.lowerBound)
    }

    mutating func set(_ range: Range<Int64>, to value: Value) {
        guard !range.isEmpty else { return }
        // Decoding and most changes add at the end.
        if let last = chunks.last?.last, last.range.upperBound < range.lowerBound {
            return insert(Run(range: range, value: value), before: nil)
        }
        remove(range)
        var merged = range
        for neighbour in [range.lowerBound - 1, range.upperBound] {
            guard let place = position(endingAfter: neighbour) else { continue }
            let run = chunks[place.chunk][place.index]
            guard run.range.contains(neighbour), run.value == value else { continue }
            merged = min(merged.lowerBound, run.range.lowerBound)..<max(merged.upperBound, run.range.upperBound)
            delete(at: place)
        }
        insert(Run(range: merged, value: value), before: position(endingAfter: merged.lowerBound))
    }

    mutating func remove(_ range: Range<Int64>) {
        while !range.isEmpty, let place = position(endingAfter: range.lowerBound) {
            let run = chunks[place.chunk][place.index]
            let cut = run.range.clamped(to: range)
            guard !cut.isEmpty else { return }
            let before = run.range.lowerBound..<cut.lowerBound
            let after = cut.upperBound..<run.range.upperBound
            if before.isEmpty, after.isEmpty {
                delete(at: place)
            } else {
                let kept = after.isEmpty ? before : after
                chunks[place.chunk][place.index].range = kept
                offsetCount -= run.range.length - kept.length
                if !before.isEmpty, !after.isEmpty { insert(Run(range: before, value: run.value), before: place) }
            }
            if cut.upperBound == range.upperBound { return }
        }
    }

    private func position(endingAfter offset: Int64) -> Position? {
        let chunk = firstIndex(below: chunks.count) { chunks[$0][chunks[$0].count - 1].range.upperBound > offset }
        guard chunk < chunks.count else { return nil }
        return (chunk, firstIndex(below: chunks[chunk].count) { chunks[chunk][$0].range.upperBound > offset })
    }

    /// - Parameter place: nil for the end.
    private mutating func insert(_ run: Run, before place: Position?) {
        runCount += 1
        offsetCount += run.range.length
        guard let (chunk, index) = place else {
            if chunks.last?.count ?? .max >= Self.chunkMax { chunks.append([run]) } else { chunks[chunks.count - 1].append(run) }
            return
        }
        chunks[chunk].insert(run, at: index)
        guard chunks[chunk].count > Self.chunkMax else { return }
        let whole = chunks[chunk]
        let half = Self.chunkMax / 2
        chunks.replaceSubrange(chunk...chunk, with: [Array(whole[..<half]), Array(whole[half...])])
    }

    private mutating func delete(at place: Position) {
        runCount -= 1
        offsetCount -= chunks[place.chunk].remove(at: place.index).range.length
        if chunks[place.chunk].isEmpty {
            chunks.remove(at: place.chunk)
        } else if chunks[place.chunk].capacity > 4 * chunks[place.chunk].count + 8 {
            // A copy has no spare capacity.
            chunks[place.chunk] = chunks[place.chunk].map { $0 }
        }
    }
}

/// Equal maps may differ in their chunks.
extension RangeMap: Hashable {
    static func == (one: Self, other: Self) -> Bool { one.runs.elementsEqual(other.runs) }
    func hash(into hasher: inout Hasher) { for run in runs { hasher.combine(run) } }
}

/// The value of an ``OffsetSet``. It takes no memory.
struct Included: Hashable, Sendable {}

typealias OffsetSet = RangeMap<Included>

extension RangeMap<Included> {
    mutating func insert(_ range: Range<Int64>) { set(range, to: Included()) }
    func contains(_ offset: Int64) -> Bool { self[offset] != nil }
}

extension Range<Int64> {
    var length: Int64 { upperBound - lowerBound }
}

/// A binary search for the first index from which a condition holds; `count` if there is none.
func firstIndex(below count: Int, where holds: (Int) -> Bool) -> Int {
    var low = 0
    var high = count
    while low < high {
        let middle = (low + high) / 2
        if holds(middle) { high = middle } else { low = middle + 1 }
    }
    return low
}

/// Puts the chunks of a partition into the order in which they were written.
///
/// Offsets cannot decide that alone, because a broker assigns them again after a crash. The brokers' clocks decide, except where one was
/// set back: a chunk always follows the one whose offsets and timestamps it continues.
enum ImportOrder {
    static func sorted(_ spans: [ImportIndex.Span]) -> [ImportIndex.Span] {
        let byClock = spans.sorted {
            ($0.chunk.writtenAt, $0.offsets.lowerBound, $0.chunk.id) < ($1.chunk.writtenAt, $1.offsets.lowerBound, $1.chunk.id)
        }
        let byEnd = Dictionary(grouping: byClock.indices) { byClock[$0].offsets.upperBound + 1 }
        var isPlaced = [Bool](repeating: false, count: byClock.count)
        var followers: [Int: [Int]] = [:]
        var ordered: [ImportIndex.Span] = []
        for (position, span) in byClock.enumerated() {
            let leavesGap = span.offsets.lowerBound > (ordered.last?.offsets.upperBound ?? -1) + 1
            let candidates: [Int] = leavesGap ? byEnd[span.offsets.lowerBound] ?? [] : []
            if let awaited = candidates.first(where: { !isPlaced[$0] && byClock[$0].times.upperBound < span.times.lowerBound }) {
                followers[awaited, default: []].append(position)
                continue
            }
            var ready = [position]
            while let next = ready.popLast() {
                isPlaced[next] = true
                ordered.append(byClock[next])
                ready += (followers.removeValue(forKey: next) ?? []).reversed()
            }
        }
        return ordered
    }
}

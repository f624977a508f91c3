import Environment
import NIOCore
import ShareDelivery

/// The parts of a log that a share group has read lately. One read then serves the fetches of many workers.
struct WindowCache {
    /// By first offset.
    private(set) var inOrder: [RecordWindow] = []
    /// One for each window.
    private var uses: [(at: Instant, bytes: Int)] = []

    private static let countMax = 8
    private static let idleMax: Duration = .seconds(2)

    var byteCount: Int { uses.reduce(0) { $0 + $1.bytes } }
    var nextEviction: Instant? { uses.lazy.map(\.at).min().map { $0 + Self.idleMax } }

    func has(_ offset: Int64) -> Bool { inOrder.contains { $0.offsets.contains(offset) } }

    mutating func insert(_ window: RecordWindow, at now: Instant) {
        shrink(to: Self.countMax - 1)
        let index = inOrder.firstIndex { $0.offsets.lowerBound > window.offsets.lowerBound } ?? inOrder.count
        inOrder.insert(window, at: index)
        uses.insert((now, window.batches.reduce(0) { $0 + $1.bytes.readableBytes }), at: index)
    }

    mutating func noteUse(of taken: Acquisition, at now: Instant) {
        for index in inOrder.indices where taken.ranges.contains(where: { $0.offsets.overlaps(inOrder[index].offsets) }) {
            uses[index].at = now
        }
    }

    /// Drops the windows that are idle or spent.
    mutating func evict(at now: Instant, isSpent: (Range<Int64>) -> Bool) {
        for index in inOrder.indices.reversed() where uses[index].at + Self.idleMax <= now || isSpent(inOrder[index].offsets) {
            remove(at: index)
        }
    }

    /// Drops the least recently used windows.
    mutating func shrink(to count: Int) {
        while uses.count > count, let oldest = uses.indices.min(by: { uses[$0].at < uses[$1].at }) { remove(at: oldest) }
    }

    private mutating func remove(at index: Int) {
        inOrder.remove(at: index)
        uses.remove(at: index)
    }
}

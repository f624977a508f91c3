/// How far a partition's records have come on their way to another system.
struct PublishedLog {
    /// Records that were sent together, and are not acknowledged.
    private struct Piece {
        var end: Int64
        var bytes: Int
    }

    /// The offset to be read next.
    private(set) var next: Int64
    private var pieces: [Piece] = []
    private var bytes = 0
    /// Behind the last record that was sent; nil: none was.
    private var sentEnd: Int64?
    private var storedEnd: Int64
    var isReading = false

    /// What is on its way at most: enough for a quick network.
    private static let bytesMax = 4 << 20

    init(from offset: Int64) { (next, storedEnd) = (offset, offset) }

    /// - Parameter share: what this partition may have of the node's memory.
    func hasRoom(within share: Int) -> Bool { bytes < min(share, Self.bytesMax) }

    /// All before it need not be sent again. What follows the last record that was sent is nothing that is published: markers, and what was aborted.
    var stored: Int64 { storedEnd >= sentEnd ?? storedEnd ? next : storedEnd }

    /// All before `next` has been read, and the records in it were sent.
    /// - Parameter end: behind the last of them; nil: there were none.
    mutating func advance(to next: Int64, sent end: Int64?, bytes: Int) {
        self.next = next
        guard let end else { return }
        sentEnd = end
        pieces.append(Piece(end: end, bytes: bytes))
        self.bytes += bytes
    }

    mutating func take(before offset: Int64) {
        let count = pieces.prefix { $0.end <= offset }.count
        bytes -= pieces.prefix(count).reduce(0) { $0 + $1.bytes }
        pieces.removeFirst(count)
    }

    mutating func store(before offset: Int64) { storedEnd = max(storedEnd, offset) }
}

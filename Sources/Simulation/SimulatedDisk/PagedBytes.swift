/// The bytes of a file, in copy-on-write pages. The visible, durable and post-crash contents are mostly equal, so they share pages.
struct PagedBytes: Sendable {
    private static let pageBytes = 16384
    private static let zeros = [UInt8](repeating: 0, count: pageBytes)

    /// All pages but the last are full.
    private var pages: [[UInt8]] = []
    private(set) var count = 0

    init() {}

    /// A gap between the end of the file and `offset` reads as zeros.
    mutating func write(_ piece: [UInt8], at offset: Int) {
        guard !piece.isEmpty else { return }
        if count < offset + piece.count { resize(to: offset + piece.count) }
        var done = 0
        while done < piece.count {
            let (page, start) = (offset + done).quotientAndRemainder(dividingBy: Self.pageBytes)
            let part = min(pages[page].count - start, piece.count - done)
            pages[page].withUnsafeMutableBytes { target in
                piece.withUnsafeBytes { source in
                    UnsafeMutableRawBufferPointer(rebasing: target[start..<start + part])
                        .copyMemory(from: UnsafeRawBufferPointer(rebasing: source[done..<done + part]))
                }
            }
            done += part
        }
    }

    mutating func resize(to size: Int) {
        let (full, rest) = size.quotientAndRemainder(dividingBy: Self.pageBytes)
        let needed = full + (rest > 0 ? 1 : 0)
        if pages.count > needed { pages.removeLast(pages.count - needed) }
        if let last = pages.indices.last {
            let wanted = last < full ? Self.pageBytes : rest
            let have = pages[last].count
            if have > wanted { pages[last].removeLast(have - wanted) }
            if have < wanted { pages[last].append(contentsOf: repeatElement(0, count: wanted - have)) }
        }
        while pages.count < full { pages.append(Self.zeros) }
        if pages.count < needed { pages.append([UInt8](repeating: 0, count: rest)) }
        count = size
    }

    /// Fills `target` with the bytes from `offset`. The range must lie within the file.
    func copy(from offset: Int, into target: UnsafeMutableRawBufferPointer) {
        var done = 0
        while done < target.count {
            let (page, start) = (offset + done).quotientAndRemainder(dividingBy: Self.pageBytes)
            pages[page].withUnsafeBytes { bytes in
                let part = min(bytes.count - start, target.count - done)
                UnsafeMutableRawBufferPointer(rebasing: target[done..<done + part])
                    .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[start..<start + part]))
                done += part
            }
        }
    }

    subscript(position: Int) -> UInt8 {
        get { pages[position / Self.pageBytes][position % Self.pageBytes] }
        set { pages[position / Self.pageBytes][position % Self.pageBytes] = newValue }
    }
}

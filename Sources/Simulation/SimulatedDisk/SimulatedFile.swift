import Environment
import Synchronization

/// An open file of a ``SimulatedDisk``. Its calls fail once the disk's incarnation has ended.
final class SimulatedFile: DiskFile {
    let path: String
    private let disk: SimulatedDisk
    private let node: Int
    private let writable: Bool
    /// For a ``cached`` file: how many of the disk's flipped bits it shows.
    private let flipsShown: Int?

    init(disk: SimulatedDisk, node: Int, path: String, writable: Bool, flipsShown: Int? = nil) {
        self.disk = disk
        self.node = node
        self.path = path
        self.writable = writable
        self.flipsShown = flipsShown
    }

    deinit { disk.close(node) }

    var descriptor: Int32? { nil }

    var cached: any DiskFile {
        let flips = disk.image.withLock { image in
            image.files[node]?.handles += 1
            return image.flips.count
        }
        return SimulatedFile(disk: disk, node: node, path: path, writable: false, flipsShown: flips)
    }

    func size() throws(DiskError) -> Int64 {
        try disk.image.withLock { image throws(DiskError) in try image.size(node, path) }
    }

    func read(at offset: Int64, into target: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int {
        try disk.image.withLock { image throws(DiskError) in
            let count = try image.read(node, path, at: offset, into: target)
            if flipsShown == nil, image.badSectors.failsRead(of: offset..<offset + Int64(count), in: node) {
                throw image.failure("read", path)
            }
            for flip in image.flips.dropFirst(flipsShown ?? .max) where flip.node == node {
                let index = flip.position - Int(offset)
                if (0..<count).contains(index) { target[index] ^= flip.mask }
            }
            return count
        }
    }

    func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError) {
        try requireWritable("write")
        try disk.image.withLock { image throws(DiskError) in
            try image.write(node, path, at: offset, pieces)
            image.badSectors.replace(offset..<pieces.reduce(offset) { $0 + Int64($1.count) }, in: node)
        }
    }

    func allocate(_ range: Range<Int64>) -> Bool { writable && disk.image.withLock { $0.allocate(node, upTo: range.upperBound) } }

    func truncate(to size: Int64) throws(DiskError) {
        try requireWritable("truncate")
        try disk.image.withLock { image throws(DiskError) in
            try image.truncate(node, path, to: size)
            image.badSectors.replace(size..<Int64.max, in: node)
        }
    }

    func sync() throws(DiskError) {
        try disk.image.withLock { image throws(DiskError) in try image.sync(node, path) }
    }

    /// Writes nothing: the seed decides which unsynced bytes survive a crash either way.
    func writeOut(from offset: Int64, count: Int) throws(DiskError) { try requireWritable("write out") }

    func isInMemory(from offset: Int64, count: Int) -> Bool { false }

    private static let badDescriptor: Int32 = 9

    private func requireWritable(_ operation: String) throws(DiskError) {
        if !writable { throw DiskError(.io(Self.badDescriptor), operation: operation, path: path) }
    }
}

import Environment

extension DiskImage {
    /// The disk after a power loss. It keeps a prefix of each directory's pending changes, and any part of each file's pending writes.
    mutating func afterPowerLoss() -> DiskImage {
        dead = true
        // Sorted: a seed must give the same disk in every process.
        for directory in directories.keys.sorted() {
            let count = directories[directory]?.pending.count ?? 0
            guard count > 0 else { continue }
            switch Int.random(in: 0..<3, using: &random) {
            case 0: break
            case 1: settle(directory, count: count)
            default: settle(directory, count: Int.random(in: 0...count, using: &random))
            }
        }
        var next = DiskImage(faults: faults, random: random.fork())
        next.faults.changesUntilKill = nil
        next.nextNode = nextNode
        next.nextMove = nextMove
        next.badSectors = badSectors
        next.inodes = inodes
        var waiting = [0]
        while let node = waiting.popLast() {
            let names = directories[node]?.durable ?? [:]
            next.directories[node] = DirectoryContents(recovered: names)
            for (_, child) in names.sorted(by: { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }) {
                if directories[child] != nil {
                    waiting.append(child)
                } else if next.files[child] != nil {
                    next.files[child]?.names += 1
                } else if let contents = files[child] {
                    let bytes = contents.survivors(flipChance: faults.flipChance, using: &random)
                    next.files[child] = FileContents(recovered: bytes)
                    next.usedBytes += Int64(bytes.count)
                }
            }
        }
        end()
        return next
    }

    /// The disk after the process was killed while the machine stayed up. Visible data stays visible, and pending changes stay pending.
    mutating func afterKill() -> DiskImage {
        var next = self
        dead = true
        next.dead = false
        next.refused = []
        next.changesLeft = nil
        next.faults.changesUntilKill = nil
        next.killedAt = nil
        next.syncsLeft = nil
        next.statistics = DiskStatistics()
        next.random = random.fork()
        for node in files.keys { next.files[node]?.handles = 0 }
        end()
        return next
    }

    /// Frees the contents, since all later calls fail.
    private mutating func end() {
        dead = true
        files = [:]
        directories = [0: DirectoryContents()]
        usedBytes = 0
    }
}

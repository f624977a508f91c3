// Release 0.2.0 wrote no manifest and no owner, so only the names of its objects describe its archive.

extension ArchivedName {
    /// Selects the objects that form the partition's log, in offset order. The store may also hold objects that a deposed leader uploaded
    /// but never logged, objects of deleted records, and objects that compaction has replaced.
    package static func history(_ names: [ArchivedName]) -> [ArchivedName] {
        // Even an object that was never logged holds committed records, and its leader knew every object logged before it. So the later of
        // two overlapping objects wins. Each run of overlapping objects is resolved separately, because most objects overlap no other.
        var history: [ArchivedName] = []
        var rest = names.sorted { $0.baseOffset < $1.baseOffset }[...]
        // An object of generation 0 was the end of the archive when it was uploaded. Objects of earlier leaders that lie past it belong to
        // an abandoned history.
        if let last = names.filter({ $0.generation == 0 }).max(by: { $0.rank < $1.rank }) {
            rest.removeAll { $0.epoch < last.epoch && $0.baseOffset >= last.endOffset }
        }
        while var end = rest.first?.endOffset {
            let run = rest.prefix { name in
                guard name.baseOffset < end else { return false }
                end = max(end, name.endOffset)
                return true
            }
            rest = rest[run.endIndex...]
            for name in latest(of: run) {
                if name.baseOffset != history.last?.endOffset { history = [] }
                history.append(name)
            }
        }
        return history
    }

    /// The objects that no later object supersedes, in offset order.
    private static func latest(of names: ArraySlice<ArchivedName>) -> [ArchivedName] {
        var kept: [ArchivedName] = []
        for name in names.sorted(by: { $0.rank > $1.rank })
        where !kept.contains(where: { $0.baseOffset < name.endOffset && name.baseOffset < $0.endOffset }) {
            kept.append(name)
        }
        return kept.sorted { $0.baseOffset < $1.baseOffset }
    }

    /// Of two overlapping objects, the one that was created later has the higher rank.
    private var rank: (Int32, UInt32, Int64, Int64) { (epoch, generation, endOffset, baseOffset) }
}

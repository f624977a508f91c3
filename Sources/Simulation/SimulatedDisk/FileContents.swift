import Environment

/// The bytes of one simulated file: those in the page cache, those that are durable, and the pending changes between the two.
struct FileContents: Sendable {
    enum Change: Sendable {
        case write(offset: Int, bytes: [UInt8])
        case truncate(size: Int)
    }

    /// What reads see.
    private(set) var visible = PagedBytes()
    /// What survives any crash.
    private(set) var durable = PagedBytes()
    /// Whether applying `pending` to `durable` yields `visible`. False after a failed sync or damage.
    private var follows = true
    /// The changes since the last sync, oldest first. A failed sync clears them, so empty does not imply that `visible` is durable.
    private(set) var pending: [Change] = []
    /// The number of open handles. A removed file keeps its contents until all are closed.
    var handles = 0
    /// The number of directory entries.
    var names = 1

    /// The file has disk space up to here, even if it is shorter. A power loss frees it.
    var allocatedSize = 0

    var linked: Bool { names > 0 }
    /// The disk space that the file takes.
    var usedBytes: Int64 { Int64(max(visible.count, allocatedSize)) }

    init() {}

    /// A file after a crash: its visible and durable contents are the same.
    init(recovered bytes: PagedBytes) {
        visible = bytes
        durable = bytes
    }

    mutating func write(at offset: Int, _ bytes: [UInt8]) {
        visible.write(bytes, at: offset)
        pending.append(.write(offset: offset, bytes: bytes))
    }

    mutating func truncate(to size: Int) {
        if size <= visible.count { allocatedSize = 0 }
        visible.resize(to: size)
        pending.append(.truncate(size: size))
    }

    mutating func sync() {
        if follows {
            durable = visible
        } else {
            for change in pending {
                switch change {
                case .write(let offset, let bytes): durable.write(bytes, at: offset)
                case .truncate(let size): durable.resize(to: size)
                }
            }
        }
        pending.removeAll()
    }

    /// Simulates a failed sync: part of the pending data persists. The OS marks all pages clean, so the rest stays visible but is never
    /// written, even if later syncs succeed.
    mutating func failSync(using random: inout SeededRandom) {
        durable = survivors(flipChance: 0, using: &random)
        follows = false
        pending.removeAll()
    }

    /// The contents after a crash: everything that was synced, and any part of the rest.
    func survivors(flipChance: Double, using random: inout SeededRandom) -> PagedBytes {
        guard !pending.isEmpty else { return durable }
        var bytes = durable
        let pending = changesAtWriteback(using: &random)
        switch Int.random(in: 0..<6, using: &random) {
        case 0:  // Nothing was written back.
            break
        case 1:  // Everything was written back.
            for change in pending { Self.apply(change, to: &bytes, flipChance: flipChance, using: &random) }
        case 2, 3:  // In order, up to some byte of some write.
            let whole = Int.random(in: 0..<pending.count, using: &random)
            for change in pending[..<whole] { Self.apply(change, to: &bytes, flipChance: flipChance, using: &random) }
            if case .write(let offset, let piece) = pending[whole], !piece.isEmpty {
                let cut = Int.random(in: 0...piece.count, using: &random)
                Self.apply(.write(offset: offset, bytes: Array(piece[..<cut])), to: &bytes, flipChance: flipChance, using: &random)
            }
        default:  // In any order.
            for change in pending { Self.tear(change, onto: &bytes, flipChance: flipChance, using: &random) }
        }
        // The new size may become durable before the data. The end of the file then reads as zeros.
        if bytes.count < visible.count, random.chance(0.25) {
            bytes.resize(to: Int.random(in: bytes.count...visible.count, using: &random))
        }
        return bytes
    }

    /// The pending changes. A write to a part of the previous one usually reaches the page cache before any writeback, and merges with it.
    private func changesAtWriteback(using random: inout SeededRandom) -> [Change] {
        var changes: [Change] = []
        for change in pending {
            guard case .write(let offset, let part) = change, case .write(let start, var whole)? = changes.last,
                part.count < whole.count, offset >= start, offset + part.count <= start + whole.count, random.chance(0.75)
            else {
                changes.append(change)
                continue
            }
            whole.replaceSubrange(offset - start..<offset - start + part.count, with: part)
            changes[changes.count - 1] = .write(offset: start, bytes: whole)
        }
        return changes
    }

    private static let sectorBytes = 512

    /// At random, applies all of a change, none of it, a prefix, or a subset of its sectors.
    private static func tear(_ change: Change, onto bytes: inout PagedBytes, flipChance: Double, using random: inout SeededRandom) {
        guard case .write(let offset, let piece) = change, !piece.isEmpty else {
            if Bool.random(using: &random) { apply(change, to: &bytes, flipChance: 0, using: &random) }
            return
        }
        switch Int.random(in: 0..<4, using: &random) {
        case 0: break
        case 1: apply(change, to: &bytes, flipChance: flipChance, using: &random)
        case 2:
            let cut = Int.random(in: 0...piece.count, using: &random)
            apply(.write(offset: offset, bytes: Array(piece[..<cut])), to: &bytes, flipChance: flipChance, using: &random)
        default:
            var position = 0
            while position < piece.count {
                let sectorEnd = ((offset + position) / sectorBytes + 1) * sectorBytes - offset
                let end = min(sectorEnd, piece.count)
                if Bool.random(using: &random) {
                    apply(
                        .write(offset: offset + position, bytes: Array(piece[position..<end])), to: &bytes, flipChance: flipChance,
                        using: &random)
                }
                position = end
            }
        }
    }

    private static func apply(_ change: Change, to bytes: inout PagedBytes, flipChance: Double, using random: inout SeededRandom) {
        switch change {
        case .truncate(let size): bytes.resize(to: size)
        case .write(let offset, let piece):
            guard !piece.isEmpty else { return }
            // Never flip a byte that was rewritten with the value that it already had.
            let flipped = Int.random(in: 0..<piece.count, using: &random)
            let position = offset + flipped
            let isNew = position >= bytes.count || bytes[position] != piece[flipped]
            bytes.write(piece, at: offset)
            if flipChance > 0, isNew, random.chance(flipChance) { bytes[position] ^= 1 << UInt8.random(in: 0..<8, using: &random) }
        }
    }

    /// Corrupts a byte on the medium, as a failing disk would. For tests of damage to synced data.
    mutating func damage(at offset: Int, xor mask: UInt8) {
        if offset >= 0, offset < visible.count { visible[offset] ^= mask }
        if offset >= 0, offset < durable.count { durable[offset] ^= mask }
        follows = false
    }
}

package import Environment

/// The faults of a ``SimulatedDisk``. They are drawn from a seed, so that a run can be reproduced.
///
/// A crash can always lose or tear unsynced writes. That is normal disk behavior, so it has no setting here.
package struct DiskFaults: Sendable, Equatable {
    /// The probability that a surviving piece of an unsynced write has a flipped bit after a crash (0...1, per piece).
    package var flipChance = 0.0
    /// Chance that a `sync()` or `syncDirectory(_:)` fails (0...1, per call). Part of the data persists; the rest never will.
    package var syncFailureChance = 0.0
    /// Chance that a `write` fails half-way with an input/output error (0...1, per call).
    package var writeFailureChance = 0.0
    /// The total size limit of all files, in bytes. At the limit a write stores what fits and fails with `.noSpace`.
    package var capacity: Int64 = .max
    /// Whether an overwrite temporarily needs free space of its own size, and so fails on a full disk.
    package var copiesOnWrite = false
    /// Creating a file or a directory fails with `.noSpace`, although bytes are free.
    package var lacksInodes = false
    /// Opening a file or listing a directory fails with `.tooManyFiles`. Files that are open keep working.
    package var lacksDescriptors = false
    /// These files cannot be opened for writing, renamed, replaced or removed, and the entries of these directories cannot be changed.
    package var unwritable: Set<String> = []
    /// These paths, and all below them, cannot be opened, listed or changed for lack of permission.
    package var inaccessible: Set<String> = []
    /// No file can be opened for writing, and no name can be changed. Files that are open keep working.
    package var isReadOnly = false
    /// How many more changes (writes, syncs, name changes) succeed before the process is killed during one. Of a write, any prefix stays.
    /// Every later call fails, and ``SimulatedDisk/kill()`` returns the disk for the next process.
    package var changesUntilKill: Int?
    /// The bytes per second that a busy disk leaves for background work.
    package var backgroundRate: Int64?

    package init() {}

    /// No faults, apart from losing unsynced writes in a crash.
    package static let none = DiskFaults()

    /// Draws random faults: about half of the disks flip bits, and a few fail syncs or writes. The capacity stays unlimited, because tests
    /// that need a full disk set it themselves.
    package static func drawn(using random: inout SeededRandom) -> DiskFaults {
        var faults = DiskFaults()
        if random.chance(0.5) { faults.flipChance = Double.random(in: 0...0.5, using: &random) }
        if random.chance(0.2) { faults.syncFailureChance = Double.random(in: 0...0.02, using: &random) }
        if random.chance(0.1) { faults.writeFailureChance = Double.random(in: 0...0.01, using: &random) }
        return faults
    }
}

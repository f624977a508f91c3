import CCrashNote
package import Environment
import Glibc
package import Logging

/// The ``Environment/ReplayWitness`` of a real process. A signal handler appends the crashing thread's entries to a file.
package struct CrashNotes: ReplayWitness {
    package let crashes: [EntrySpan]
    package var path: String { Self.path }

    private static let path = "replay.crashes"

    /// Create only one in a process. Nil for data that ends with the process, or if a full disk has no room for the file.
    package init?(ifPossibleOn disk: any Disk, logger: Logger) {
        guard let disk = disk as? PosixDisk else { return nil }
        do throws(DiskError) {
            self = try CrashNotes(on: disk)
        } catch {
            logger.warning("this process cannot record which entry crashes it: \(error)")
            return nil
        }
    }

    private init(on disk: PosixDisk) throws(DiskError) {
        let path = Self.path
        // The descriptor stays open until the process ends.
        let file = try PosixDescriptor.openNumber(path, below: disk.root.number, O_WRONLY | O_CREAT | O_APPEND, operation: "open")
        let bytes: [UInt8] = try disk.contents(path, max: .max) ?? []
        let size = MemoryLayout<martlet_crash_note>.size
        crashes = (0..<bytes.count / size).compactMap { number -> EntrySpan? in
            let note = bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: number * size, as: martlet_crash_note.self) }
            guard note.first <= note.last else { return nil }
            return EntrySpan(group: RaftGroupID(note.group), indexes: note.first...note.last, term: note.term)
        }
        let failure = martlet_record_crashes(file)
        if failure != 0 { throw DiskError(errno: failure, operation: "record crashes in", path: path) }
    }

    package func begin(_ entries: EntrySpan) {
        martlet_set_crash_note(
            martlet_crash_note(
                group: entries.group.rawValue, first: entries.indexes.lowerBound, last: entries.indexes.upperBound, term: entries.term))
    }

    package func end() { martlet_set_crash_note(martlet_crash_note()) }
}

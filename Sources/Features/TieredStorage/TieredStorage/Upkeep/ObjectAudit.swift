package import ArchiveFormat
package import Environment
import Storage

/// What a partition's leader knows about logged objects that the store lacks. Node's `ArchiveAuditor` looks for them.
package final class ObjectAudit {
    private let partition: ArchiveSource
    /// Objects that a read has not found, until the next audit.
    private var missedByReads: [ArchivedName] = []
    /// Objects that are known not to exist.
    private var absent: [ArchivedName] = []
    private var last: (at: Instant, isComplete: Bool)?
    /// What the partition's status says about the absent objects.
    private(set) var trouble: String?

    init(_ partition: ArchiveSource) { self.partition = partition }

    /// The objects that must exist; empty if the partition only reads those of another topic, whose owner may delete them.
    package var objects: ObjectList { partition.mayChangeArchive ? partition.archive.segments : ObjectList() }

    /// When the last audit ended, and whether it reached the store. The first call of a leadership counts as one that did not.
    package func lastAudit(at now: Instant) -> (at: Instant, isComplete: Bool) {
        let known = last ?? (now, false)
        last = known
        return known
    }

    package var hasAbsentObjects: Bool { !absent.isEmpty }

    /// Whether a read has missed an object since the last audit.
    package var hasMissedReads: Bool { !missedByReads.isEmpty }

    /// The objects that an audit must request by name, even if the store lists them.
    package func takeSuspects() -> Set<ArchivedName> {
        defer { missedByReads = [] }
        return Set(missedByReads + absent)
    }

    /// - Parameter absent: nil if the audit could not reach the store.
    package func noteAudit(absent: [ArchivedName]?, at now: Instant) {
        last = (now, absent != nil)
        if let absent { self.absent = absent }
        if absent?.isEmpty == true { trouble = nil }
    }

    func noteMissedByRead(_ object: ArchivedName) {
        if !missedByReads.contains(object) { missedByReads.append(object) }
    }

    /// Brings the partition's status up to date with its absent objects.
    /// - Returns: what it says about them; nil if there is none.
    package func reportAbsentObjects() -> String? {
        // Retention or compaction may have removed an object since.
        absent = partition.lookUp { archive in try absent.filter { try archive.segment(holding: $0.baseOffset)?.name == $0 } } ?? absent
        trouble = absent.first.map { first in
            "\(partition.name) lacks \(absent.count) of its archived objects, beginning with " + partition.settings.place.name(of: first)
        }
        return trouble
    }
}

package import ArchiveFormat
package import ClusterMetadata
import DisplayText
package import Environment

package struct ArchiveProblem: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension ArchiveInventory {
    /// Reads an archive that must not be empty.
    package static func existing(in store: any ObjectStore, at address: String, ownerEpoch: UInt32? = nil) throws -> ArchiveInventory {
        let inventory = try ArchiveInventory(reading: store, ownerEpoch: ownerEpoch)
        guard !inventory.isEmpty else { throw ArchiveProblem("there is no archive at \(address): check the bucket and the prefix") }
        return inventory
    }

    /// The topics with the given names or ids, each once; all if none is given.
    package func select(_ names: [String], for target: String = "") throws -> [Entry] {
        guard !names.isEmpty else { return current(for: target) }
        var seen: Set<String> = []
        let found = try names.map { name in
            guard let entry = entry(name, for: target) else {
                let deleted = entries.filter { $0.topic.name == name }.map(\.topic.id).sorted().joined(separator: " or ")
                throw ArchiveProblem(
                    deleted.isEmpty
                        ? "the archive has no topic \(name): `martlet archive list` shows its topics"
                        : "the topic \(name) was deleted, but the archive still has objects of it: name it by its id: \(deleted)")
            }
            return entry
        }
        return found.filter { seen.insert($0.topic.id).inserted }
    }
}

extension ArchiveInventory.Entry {
    package func histories(ownerEpoch: UInt32, in store: any ObjectStore) throws -> [ArchivedPartition] {
        try store.mapConcurrently(Array(0..<topic.partitions)) { partition in
            try ArchivedPartition(place(partition), ownerEpoch: ownerEpoch, listed: listed[partition] ?? [], in: store)
        }
    }
}

extension ArchivedPartition {
    package func describe(missing offsets: Range<Int64>, of entry: ArchiveInventory.Entry) -> String {
        "\(entry.topic.name.plain())-\(place.partition): offsets \(offsets.lowerBound) to \(offsets.upperBound - 1) are missing from the archive"
            + " (\(place.prefix))"
    }
}

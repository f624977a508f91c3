import Environment
import KafkaProtocol
import Storage

extension RecordData {
    private var regions: [DiskRegion] {
        guard case .pieces(let pieces) = self else { return [] }
        return pieces.compactMap { piece in
            guard case .file(let region) = piece else { return nil }
            guard let region = region as? DiskRegion else { violated("a file region in a response must be a DiskRegion") }
            return region
        }
    }

    /// Whether sending the records would block on the disk.
    var isOutsidePageCache: Bool { regions.contains { !$0.file.isInMemory(from: $0.offset, count: $0.count) } }

    /// Loads the file regions into the page cache. Blocks.
    /// - Returns: false if a read fails. The error is logged.
    func loadIntoPageCache(_ environment: any NodeEnvironment) -> Bool {
        do throws(DiskError) {
            for region in regions { try region.load() }
            return true
        } catch {
            environment.log(.error, "cannot read records for a client: \(error)")
            return false
        }
    }
}

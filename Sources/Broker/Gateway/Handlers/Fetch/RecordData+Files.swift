package import Environment
package import KafkaProtocol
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

    package var isInFile: Bool { !regions.isEmpty }

    /// Whether the node had no descriptor to spare for the records, so that they must be copied.
    var isInClosedFile: Bool { regions.contains(where: \.isClosed) }

    /// Whether sending the records would block on the disk.
    var isOutsidePageCache: Bool { regions.contains { !$0.file.isInMemory(from: $0.offset, count: $0.count) } }

    /// Loads the file regions into the page cache. Blocks.
    /// - Parameter copies: whether to replace the regions by their bytes, for a response that goes to another node.
    /// - Returns: nil if a read fails. The error is logged.
    package func loaded(copies: Bool, _ environment: any NodeEnvironment) -> RecordData? {
        do throws(DiskError) {
            guard copies || isInClosedFile, case .pieces(var pieces) = self else {
                for region in regions { try region.load() }
                return self
            }
            for index in pieces.indices {
                if case .file(let region as DiskRegion) = pieces[index] { pieces[index] = .bytes(try region.read()) }
            }
            return .pieces(pieces)
        } catch {
            environment.log(.error, "cannot read records for a client: \(error)")
            return nil
        }
    }
}

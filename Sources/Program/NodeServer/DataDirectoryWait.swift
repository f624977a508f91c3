import Logging
import Platform

/// Opens the data directory, and waits briefly if it is locked.
///
/// `kill` returns before the process has ended. The process keeps its lock until its last sync has finished and its memory is freed.
enum DataDirectoryWait {
    private static let waitMax: Duration = .seconds(5)
    private static let retry: Duration = .milliseconds(50)

    static func open(_ directory: String, logger: Logger) async throws -> PosixDisk {
        if let disk = try openUnlessLocked(directory) { return disk }
        logger.warning("the data directory \(directory) is locked: waiting up to \(waitMax.components.seconds) s for its process to end")
        let end = ContinuousClock.now + waitMax
        while true {
            try await Task.sleep(for: retry)
            guard ContinuousClock.now < end else { return try PosixDisk(directory: directory) }
            if let disk = try openUnlessLocked(directory) { return disk }
        }
    }

    private static func openUnlessLocked(_ directory: String) throws(DataDirectoryError) -> PosixDisk? {
        do throws(DataDirectoryError) {
            return try PosixDisk(directory: directory)
        } catch {
            guard case .locked = error else { throw error }
            return nil
        }
    }
}
